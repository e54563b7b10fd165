/*
 * The claims on one task (docs/internals/cluster.md): every schedule of two workers with stale plans, an assigner that lists and removes
 * them, and writes that land late, twice or never. lanes.pml checks that the plan has one history, and tenure.pml that a lease ends by
 * its holder's clock before anyone else acts on it. Each mutant (-DVARIANT_472, listed in spec/mutants.ts) omits one rule.
 */
#ifndef CLAIMS
#define CLAIMS 3        /* how many are sent */
#endif

/* ---- The plan's claimants, the task, and an item that handlers stamp ---- */
bit listed[2];
byte poolToken = 1;
bit done = 0;
byte due = 0, token = 0, attempt = 0, takeovers = 0, attempts = 0;
bit claimant = 0;
byte stampToken = 0, stampTakeovers = 0;

typedef Worker {
  bit isMember;         /* by its own clock */
  bit hasConfirmed;     /* its last acknowledgement says that it runs no tasks */
  bit seenListed[2];    /* its plan */
  byte seenToken;
  bit hasRead;          /* it has read the task, ... */
  byte readDue, readAttempt;
  bit readClaimant;
  bit isFresh;          /* ... and the plan after that */
  byte running;         /* the attempt of its handler; 0: none */
  byte runToken, runTakeovers;
  /* Its writes in flight */
  byte claim, claimDue, claimToken, claimReplaces;
  byte stamp, stampAfter;
}
Worker w[2];

#define RUNS(n) (w[n].running > 0 && w[n].isMember)
#ifdef VARIANT_471
#define IS_GONE(n) true
#else
#ifdef VARIANT_472
#define IS_GONE(n) (!w[n].seenListed[w[n].readClaimant])
#else
#define IS_GONE(n) (w[n].isFresh && !w[n].seenListed[w[n].readClaimant])
#endif
#endif
#ifdef VARIANT_180
#define MAY_END(n) (attempt > 0)
#else
#define MAY_END(n) (attempt == w[n].running)
#endif

inline forget(n) {
  w[n].hasRead = 0; w[n].readDue = 0; w[n].readAttempt = 0; w[n].readClaimant = 0; w[n].isFresh = 0
}

inline stop(n) {
  w[n].running = 0; w[n].runToken = 0; w[n].runTakeovers = 0
}

active proctype world() {
  byte n;
  w[0].isMember = 1; w[1].isMember = 1;
  do
  :: atomic { select(n : 0 .. 1);
    if
    /* the assigner */
    :: !listed[n] && w[n].isMember && !w[n].hasConfirmed -> listed[n] = 1
    :: listed[n] && w[n].hasConfirmed -> listed[n] = 0
#ifdef VARIANT_475
    :: listed[n] && !w[n].hasConfirmed && poolToken < 3 ->
#else
    :: listed[n] && !w[n].hasConfirmed && !w[n].isMember ->
#endif
      listed[n] = 0;
#ifndef VARIANT_473
      poolToken++
#endif
    /* a worker */
    :: w[n].isMember -> w[n].isMember = 0
    :: w[n].running == 0 && w[n].stamp == 0 && !w[n].hasConfirmed -> w[n].hasConfirmed = 1
    :: w[n].seenListed[0] = listed[0]; w[n].seenListed[1] = listed[1]; w[n].seenToken = poolToken; w[n].isFresh = w[n].hasRead
    :: w[n].running == 0 && !done ->
      w[n].hasRead = 1; w[n].readDue = due; w[n].readAttempt = attempt; w[n].readClaimant = claimant; w[n].isFresh = 0
    :: w[n].hasRead && w[n].running == 0 && !w[n].hasConfirmed && w[n].seenListed[n] && attempts < CLAIMS &&
      (w[n].readAttempt == 0 || (w[n].readClaimant != n && IS_GONE(n))) ->
      attempts++;
      w[n].claim = attempts; w[n].claimDue = w[n].readDue; w[n].claimToken = w[n].seenToken; w[n].claimReplaces = w[n].readAttempt;
      forget(n)
    /* It starts a task that it has read as its own, however long ago. */
    :: w[n].hasRead && w[n].running == 0 && !w[n].hasConfirmed && w[n].isMember && w[n].readAttempt > 0 && w[n].readClaimant == n ->
      w[n].running = w[n].readAttempt; w[n].runToken = w[n].claimToken; w[n].runTakeovers = takeovers; forget(n)
    /* It adopts the pool's token after a read has shown that the claim is still its own. */
    :: w[n].running > 0 && w[n].seenListed[n] && attempt == w[n].running && w[n].seenToken > w[n].runToken -> w[n].runToken = w[n].seenToken
#ifdef VARIANT_482
    :: w[n].running > 0 && w[n].seenToken > w[n].runToken -> w[n].runToken = w[n].seenToken
#endif
    :: w[n].running > 0 && w[n].stamp == 0 -> w[n].stamp = w[n].runToken; w[n].stampAfter = w[n].runTakeovers
    :: w[n].running > 0 && !done && MAY_END(n) -> assert(attempt == w[n].running); done = 1; stop(n)               /* S16 */
    :: w[n].running > 0 && !done && attempt == w[n].running && w[n].stamp == 0 -> attempt = 0; claimant = 0; due++; stop(n)
    :: w[n].running > 0 -> stop(n)
    /* its writes land; a claim may do so again */
    :: w[n].claim > 0 && !done && due == w[n].claimDue && attempt == w[n].claimReplaces && token <= w[n].claimToken ->
      if :: attempt > 0 -> takeovers++ :: else fi;
      attempt = w[n].claim; claimant = n; token = w[n].claimToken
    :: w[n].stamp > 0 ->
      if
      :: w[n].stamp >= stampToken ->
        assert(w[n].stampAfter >= stampTakeovers);                                                                  /* S22 */
        stampToken = w[n].stamp; stampTakeovers = w[n].stampAfter
      :: else
      fi;
      w[n].stamp = 0; w[n].stampAfter = 0
    fi;
    n = 0;
    assert(!(RUNS(0) && RUNS(1)))                                                                                   /* S25 */
  }
  od
}
