/*
 * The movement of a lane between workers (docs/internals/cluster.md): every schedule of two workers that read the plan, two assigners
 * that write it, late or lost replies, and late writes. Time advances in ticks; clock error is modelled in
 * tenure.pml. Each mutant (-DVARIANT_170, listed in spec/mutants.ts) omits one rule.
 */
#ifndef LEASE
#define LEASE 2         /* ticks: drainMs */
#endif
#ifndef REVISIONS
#define REVISIONS 4     /* the last one that is written */
#endif
#ifndef WRITES
#define WRITES 0        /* 1: workers also write something that is fenced */
#endif

/* ---- The plan of one lane, and the workers' acknowledgements ---- */
byte rev = 1, term = 1, token = 1, drain = 0;
bit owner = 0;
byte said[2];           /* the last revision that it acknowledged */
byte stamp = 0;         /* the token of the last write to something that is fenced */

typedef Worker {
  byte token;           /* of the lane that it has; 0: none */
  byte left;            /* for how many ticks */
  byte asked;           /* the revision that revoked its lane; 0: none */
  byte reading;         /* 0: no, 1: sent, 2: served */
  byte age;             /* ticks since it was sent */
  byte seenToken, seenDrain;
  bit seenMine;
  byte writing;         /* the token of a fenced write in flight */
}
Worker w[2];

typedef Leader {
  byte term;            /* 0: not yet elected. One that leads no more may not know it */
  byte waitsFor, waited;
}
Leader l[2];

/* Each assigner's plan in flight, which is applied at any time or never. */
typedef Write { byte seen, term, token, drain; bit owner }
Write writes[2];

#define HAS(n) (w[n].token > 0 && w[n].left > 0)
#define OLDER(a) (a < LEASE -> a + 1 : LEASE)

inline tick() {
  for (i : 0 .. 1) {
    if :: w[i].left > 0 -> w[i].left-- :: else fi;
    if :: w[i].left == 0 -> w[i].token = 0 :: else fi;
    if :: w[i].reading > 0 -> w[i].age = OLDER(w[i].age) :: else fi;
    if :: l[i].waitsFor > 0 -> l[i].waited = OLDER(l[i].waited) :: else fi;
  }
}

inline extend(n) {
#ifdef VARIANT_194
  w[n].left = LEASE;                      /* it counts from the answer */
  w[n].token = w[n].seenToken;
#else
  if
  :: w[n].age < LEASE ->
    if :: w[n].left < LEASE - w[n].age -> w[n].left = LEASE - w[n].age :: else fi;
    w[n].token = w[n].seenToken
  :: else
  fi;
#endif
}

/* A read shows the lane as mine, revoked, or not mine. */
inline follow(n) {
  if
  :: !w[n].seenMine -> w[n].token = 0; w[n].left = 0; w[n].asked = 0
  :: w[n].seenMine && w[n].seenDrain == 0 -> w[n].asked = 0; extend(n)
  :: w[n].seenMine && w[n].seenDrain > 0 ->
    w[n].asked = w[n].seenDrain;
#ifdef VARIANT_176
    if :: w[n].token > 0 -> extend(n) :: else fi;
#endif
  fi;
  w[n].reading = 0; w[n].age = 0; w[n].seenMine = 0; w[n].seenToken = 0; w[n].seenDrain = 0;
}

/* It counts each wait from its own first read. */
inline look(n) {
  if
  :: l[n].waitsFor != drain ->
    l[n].waitsFor = drain;
#ifdef VARIANT_177
    l[n].waited = (l[n].term > 1 -> LEASE : 0)    /* a new assigner assumes that its predecessor has waited */
#else
    l[n].waited = 0
#endif
  :: else
  fi
}

#ifdef VARIANT_175
#define TOKEN(n) l[n].term
#else
#define TOKEN(n) (rev + 1)
#endif

/* The next plan gives the lane to the other worker, ... */
inline give(n) {
  writes[n].seen = rev; writes[n].term = l[n].term; writes[n].owner = 1 - owner; writes[n].token = TOKEN(n); writes[n].drain = 0
}

/* ... or revokes it. */
inline ask(n) {
  writes[n].seen = rev; writes[n].term = l[n].term; writes[n].owner = owner; writes[n].token = token; writes[n].drain = rev + 1
}

#ifdef VARIANT_178
#define FITS(k) (rev < REVISIONS)
#else
#define FITS(k) (rev == writes[k].seen)
#endif

inline drop(k) {
  writes[k].seen = 0; writes[k].term = 0; writes[k].owner = 0; writes[k].token = 0; writes[k].drain = 0;
}

inline land(k) {
  if
  :: FITS(k) && term <= writes[k].term ->
    if
    :: writes[k].owner != owner -> assert(writes[k].token > token)      /* S15 */
    :: else
    fi;
    rev++; term = writes[k].term; owner = writes[k].owner; token = writes[k].token; drain = writes[k].drain
  :: else
  fi;
  drop(k);
}

active proctype world() {
  byte i, n;
  l[0].term = 1;
  do
  :: atomic { tick() }
  :: atomic { l[1].term == 0 -> l[1].term = 2 }
  :: atomic { select(n : 0 .. 1);
    if
    /* a worker */
    :: w[n].reading == 0 -> w[n].reading = 1
    :: w[n].reading == 1 ->
      w[n].reading = 2; w[n].seenMine = (owner == n); w[n].seenToken = token; w[n].seenDrain = drain
    :: w[n].reading == 2 -> follow(n)
    :: w[n].asked > 0 && w[n].token > 0 -> w[n].token = 0; w[n].left = 0        /* its work has ended */
#ifdef VARIANT_171
    :: w[n].asked > said[n] -> said[n] = w[n].asked
#else
    :: w[n].asked > said[n] && w[n].token == 0 -> said[n] = w[n].asked
#endif
#if WRITES
    :: HAS(n) && w[n].writing == 0 -> w[n].writing = w[n].token
#ifdef VARIANT_189
    :: w[n].writing > 0 -> assert(w[n].writing >= stamp); stamp = w[n].writing; w[n].writing = 0    /* S22 */
#else
    :: w[n].writing > 0 -> stamp = (w[n].writing >= stamp -> w[n].writing : stamp); w[n].writing = 0
#endif
#endif
    /* a leader */
    :: l[n].term > 0 && writes[n].seen == 0 && rev < REVISIONS ->
      look(n);
      if
#ifdef VARIANT_170
      :: drain == 0 -> give(n)
#else
      :: drain == 0 -> ask(n)
#endif
      :: drain > 0 && (said[owner] >= drain || l[n].waited == LEASE) -> give(n)
      :: else
      fi
    :: writes[n].seen > 0 -> land(n)
    :: writes[n].seen > 0 -> drop(n)                                            /* it is lost */
    fi;
    n = 0;
    assert(!(HAS(0) && HAS(1)))                                                 /* S14 */
  }
  od
}
