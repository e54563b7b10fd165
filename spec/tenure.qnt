// -*- mode: Bluespec; -*-
// An executable model of the protocol in docs/internals/election.md. Read it from top to bottom: the record, the writes, the
// candidates, the network, the faults, and finally the invariants.
//
// A write is a message that is delivered once, twice, late or never. Its reply can be late or lost.
// Clocks are never compared with each other, and each errs by at most DRIFT over any interval.
// A process can be cloned with its memory: "c" does not exist until it becomes a clone of "a" or "b".
module tenure {
  // Selects the protocol: 0 is the correct one. Any other number is a mutant (spec/mutants.ts) that omits
  // one rule, and must violate an invariant.
  const VARIANTS: Set[int]
  var omitted: int

  pure val LEASES = Map("a" -> 3, "b" -> 4)   // each candidate's lease in ticks, deliberately unequal
  pure val DRIFT = 1                          // the maximum error of a clock
  pure val RANKS = Map("a" -> 1, "b" -> 2, "operator" -> 9)
  pure val CANDIDATES = Set("a", "b", "c")                                // processes: the third is a clone
  pure val RENAMED = Map("a" -> "a2", "b" -> "b2", "c" -> "c2")           // the id that each takes once it detects its clone
  pure val NEVER = -99                        // the start of a lease that has not begun yet

  def hold(lease: int): int = if (omitted == 3) lease else lease - DRIFT     // how long a leader may lead
  def wait(lease: int): int = if (omitted == 3) lease else lease + DRIFT     // how long a standby must wait

  // ------------------------------------------------------------------------------------------------------------------
  // The record and the fence. No holder is "", no owner token is 0, and no record is term 0.

  type Challenger = { id: str, attempt: int, rank: int }
  type Record = {
    term: int, beat: int, holder: str, attempt: int, lease: int, challenger: Challenger,
    previous: str, reason: str, dead: bool, successor: str, mark: int, value: int
  }
  type Fence = { term: int, attempt: int, mark: int }
  type Office = { term: int, attempt: int, holder: str }
  type Version = { term: int, beat: int, attempt: int, holder: str }   // and the holder that was seen with it

  pure val NOBODY: Challenger = { id: "", attempt: 0, rank: 0 }
  pure val NO_RECORD: Record = {
    term: 0, beat: 0, holder: "", attempt: 0, lease: 0, challenger: NOBODY,
    previous: "", reason: "", dead: false, successor: "", mark: 0, value: 0
  }
  pure val NO_FENCE: Fence = { term: 0, attempt: 0, mark: 0 }
  pure val NO_OFFICE: Office = { term: 0, attempt: 0, holder: "" }

  pure def versionOf(r: Record): Version = { term: r.term, beat: r.beat, attempt: r.attempt, holder: r.holder }
  pure def isOlder(a: Record, b: Record): bool = a.term < b.term or (a.term == b.term and a.beat < b.beat)

  // A paused record, and no other, has format 2.
  pure def isPaused(r: Record): bool = r.holder == "" and r.reason == "paused"

  // A released lease that can be taken without waiting.
  def isFree(r: Record): bool = and {
    r.holder == "",
    Set("resigned", "expired").contains(r.reason) or (r.reason == "revoked" and (r.dead or omitted == 36))
  }

  // ------------------------------------------------------------------------------------------------------------------
  // The writes: each one's condition and effect.

  type Message = {
    id: int, kind: str, from: str,
    office: Office,      // the writer's term; for create and acquire, the term that it wants
    beat: int,           // renew, resign and pause: the holder's heartbeat counter; extend: its clock when it was sent
    seen: Version,       // acquire, expire, revoke, challenge, resume: the version that the writer read
    lease: int,          // set by create, acquire, and the first renewal after a hand-over; otherwise 0
    to: Challenger,      // hand over: the successor; challenge and withdraw: the challenger
    dead: bool, successor: str,
    mark: int,           // the write nonce of a holder's write or a raise, new for each send
    known: Set[int],     // the writer's own nonces: the last one it saw, and those in flight
    value: int           // renew: the proclaimed value, until it is known to be stored; otherwise 0
  }
  pure val NO_MESSAGE: Message = {
    id: 0, kind: "none", from: "", office: NO_OFFICE, beat: 0, seen: { term: 0, beat: 0, attempt: 0, holder: "" }, lease: 0,
    to: NOBODY, dead: false, successor: "", mark: 0, known: Set(), value: 0
  }

  pure def isMine(r: Record, o: Office): bool = r.term == o.term and r.attempt == o.attempt and r.holder == o.holder
  pure def isSame(r: Record, v: Version): bool = r.term == v.term and r.beat == v.beat and r.attempt == v.attempt

  // Every write but a resume requires format 1.
  def fitsFormat(r: Record, m: Message): bool = not(isPaused(r)) or m.kind == "resume" or omitted == 1870

  def applies(r: Record, m: Message): bool = r.term > 0 and fitsFormat(r, m) and or {
    and { m.kind == "acquire", if (omitted == 4) r.term == m.seen.term else isSame(r, m.seen) },
    and {
      m.kind == "renew",
      omitted == 1 or and {
        isMine(r, m.office), omitted == 2 or r.beat < m.beat, m.known.contains(r.mark) or omitted == 2 or omitted == 104
      }
    },
    and {
      m.kind == "resign" or m.kind == "pause",
      if (omitted == 12) r.holder == m.office.holder else and { isMine(r, m.office), r.beat < m.beat, m.known.contains(r.mark) }
    },
    and { m.kind == "resume", isPaused(r), r.term == m.seen.term or omitted == 1871 },
    and { m.kind == "handOver", isMine(r, m.office), m.known.contains(r.mark), r.challenger.attempt == m.to.attempt, m.to.attempt > 0 },
    and { m.kind == "extend", isMine(r, m.office) or omitted == 1750 },
    and { m.kind == "expire", isSame(r, m.seen), r.holder != "" },
    and { m.kind == "revoke", m.seen.holder != "", r.term == m.seen.term, r.holder == m.seen.holder },
    and { m.kind == "revoke", m.seen.holder == "", isSame(r, m.seen), r.holder == "", r.reason == "revoked" },
    and {
      m.kind == "challenge", r.term == m.seen.term, r.holder == m.seen.holder, r.holder != "",
      // An operator replaces an earlier operator's challenge, but a candidate does not replace an equal one.
      r.challenger == NOBODY or r.challenger.rank < m.to.rank
        or (r.challenger.rank == m.to.rank and (m.from == "operator" or omitted == 112))
    },
    and { m.kind == "withdraw", r.challenger.attempt == m.to.attempt or omitted == 108, r.challenger != NOBODY }
  } or and { m.kind == "create", r.term == 0 }

  pure def vacated(r: Record, reason: str, beat: int): Record =
    { ...r, holder: "", beat: beat, challenger: NOBODY, previous: r.holder, reason: reason, dead: false, successor: "",
      value: 0 }

  pure def taken(r: Record, m: Message): Record = {
    ...r, term: m.office.term, beat: 0, holder: m.office.holder, attempt: m.office.attempt, lease: m.lease,
    challenger: NOBODY, dead: false, successor: "", mark: m.mark, value: 0
  }

  // The record after an applied write.
  def after(r: Record, m: Message): Record =
    if (m.kind == "create") taken(r, m)
    else if (m.kind == "acquire" and m.seen.holder == "") taken(r, m)
    else if (m.kind == "acquire") { ...taken(r, m), previous: m.seen.holder, reason: "expired" }
    else if (m.kind == "renew") {
      ...r, beat: m.beat, lease: if (m.lease > 0) m.lease else r.lease, mark: m.mark,
      value: if (m.value > 0) m.value else r.value
    }
    else if (m.kind == "extend") { ...r, beat: if (omitted == 1751) r.beat else r.beat + 1 }
    else if (m.kind == "resign" and omitted == 5) NO_RECORD
    else if (m.kind == "resign") { ...vacated(r, "resigned", m.beat), successor: m.successor, mark: m.mark }
    else if (m.kind == "pause") { ...vacated(r, "paused", m.beat), mark: m.mark }
    else if (m.kind == "resume") { ...r, reason: "resigned", beat: if (omitted == 1872) r.beat else r.beat + 1 }
    else if (m.kind == "handOver") {
      ...r, term: m.office.term + 1, beat: 0, holder: m.to.id, attempt: m.to.attempt, challenger: NOBODY,
      previous: m.office.holder, reason: "yielded", dead: false, successor: "", mark: m.mark, value: 0
    }
    else if (m.kind == "expire") vacated(r, "expired", m.seen.beat + 1)
    else if (m.kind == "revoke" and m.seen.holder == "") { ...r, beat: r.beat + 1, dead: m.dead or r.dead }
    else if (m.kind == "revoke") { ...vacated(r, "revoked", r.beat + 1), dead: m.dead }
    else if (m.kind == "withdraw") { ...r, challenger: NOBODY }
    else { ...r, challenger: m.to }

  pure def raises(f: Fence, o: Office): bool = f.term < o.term

  // ------------------------------------------------------------------------------------------------------------------
  // The writer's verdict on a reply. A rejection can be of its own retry.

  type Answer = { applied: bool, record: Record, fence: Fence }
  pure val NO_ANSWER: Answer = { applied: false, record: NO_RECORD, fence: NO_FENCE }

  // Why the term is over, if the record shows that it is.
  pure def endOf(o: Office, r: Record): str =
    if (r.term != o.term or r.attempt != o.attempt) "superseded"
    else if (r.holder == o.holder) ""
    else if (r.holder != "") "superseded"
    else if (Set("revoked", "expired", "resigned").contains(r.reason)) r.reason
    else if (isPaused(r)) "resigned"
    else "superseded"

  // My term, owner token and id, with a nonce that I did not draw: I have a clone.
  pure def isForeign(mark: int, m: Message): bool = mark != m.mark and not(m.known.contains(mark))

  // Only the nonce shows that a duplicate was applied: an extend can have written the same counter.
  def showsRenewal(r: Record, m: Message): bool = if (Set(104, 107, 1753).contains(omitted)) r.beat == m.beat else r.mark == m.mark

  def fateOf(m: Message, a: Answer): str =
    if (m.kind == "raise") (
      if (a.applied) "landed"
      else if (a.fence.term != m.office.term or a.fence.attempt != m.office.attempt) "over"
      else if (isForeign(a.fence.mark, m) and omitted != 105) "cloned"
      else "landed"
    )
    else if (m.kind == "challenge") (if (a.applied or a.record.challenger.attempt == m.to.attempt) "landed" else "over")
    else if (m.kind == "withdraw")
      (if (a.record.attempt == m.to.attempt and a.record.holder == m.to.id and omitted != 114) "won" else "landed")
    else if (a.applied) "landed"
    else if (m.kind == "create" or m.kind == "acquire") (
      if (a.record.attempt != m.office.attempt or a.record.holder != m.office.holder) "over"
      else if (a.record.beat > 0 and omitted != 115) "cloned"
      else "landed"
    )
    else if (m.kind == "renew" and omitted == 35 and a.record.attempt == m.office.attempt and a.record.beat == m.beat) "landed"
    else if (endOf(m.office, a.record) != "") (if (m.kind == "renew") "over" else "landed")
    else if (isForeign(a.record.mark, m) and not(Set(104, 107).contains(omitted))) "cloned"
    else if (m.kind == "renew" and showsRenewal(a.record, m)) "landed"
    else "unclear"

  // ------------------------------------------------------------------------------------------------------------------
  // A candidate's local state.

  // A claim with an unknown outcome: an acquisition or a challenge. A later term settles it.
  type Claim = { attempt: int, isBid: bool, seen: Version, stamp: int }
  type Candidate = {
    name: str, origin: str,  // origin: whose lease and rank it has; "" before it is made
    office: Office,          // term 0: a standby
    beat: int,               // the highest that it ever sent in this term
    stamp: int,              // when its lease started
    handed: bool,            // it was handed the lease, and no renewal has been applied yet
    known: Set[int],         // its own nonces that the record may have
    raises: Set[int],        // the same for the fence
    fenced: bool,            // the fence is known to be raised
    begun: bool,             // the work has begun
    releasing: bool,         // set just before the release is first sent
    heir: Challenger,        // the challenger seen in a reply
    wanted: int, landed: int,           // its proclaimed value, and the last one known to be stored
    unanswered: int,                        // for a mutant: a proclamation whose reply was lost
    watching: bool, watch: Record, since: int,
    claims: Set[Claim],
    leaving: bool,           // it withdraws its challenges, and releases any lease that they won
    request: Message, at: int,          // the request in flight, and when it was first sent
    isAnswered: bool, answer: Answer,   // its reply, in flight
    // Only for the invariants:
    drawn: Set[int],         // all owner tokens that it drew
    clonedAt: int,           // tokens drawn before this are shared with its clone
    proved: bool             // a renewal sent since the clone has been applied
  }
  pure val NEWBORN: Candidate = {
    name: "", origin: "",
    office: NO_OFFICE, beat: 0, stamp: NEVER, handed: false, known: Set(), raises: Set(), fenced: false, begun: false,
    releasing: false, heir: NOBODY, wanted: 0, landed: 0, unanswered: 0,
    watching: false, watch: NO_RECORD, since: NEVER, claims: Set(), leaving: false,
    request: NO_MESSAGE, at: NEVER, isAnswered: false, answer: NO_ANSWER, drawn: Set(), clonedAt: 0, proved: false
  }

  // A holder forgets a term that has ended, whatever the record shows.
  pure def forgotten(me: Candidate): Candidate = { ...NEWBORN, name: me.name, origin: me.origin, clonedAt: me.clonedAt }

  // It has detected a clone, so it stops writing in this term and takes a new id.
  pure def foundOut(proc: str, me: Candidate): Candidate = { ...forgotten(me), name: RENAMED.get(proc) }

  // It holds the term. Only an acknowledged write of its own starts a lease; a hand-over or an unacknowledged write does
  // not. A candidate that was leaving releases the term.
  pure def inOffice(me: Candidate, r: Record, stamp: int, handed: bool): Candidate = {
    ...forgotten(me), office: { term: r.term, attempt: r.attempt, holder: r.holder }, beat: r.beat, stamp: stamp,
    handed: handed, known: Set(r.mark), releasing: me.leaving
  }

  pure def isUnproved(me: Candidate): bool = me.office.attempt < me.clonedAt and not(me.proved)
  pure def challengesOf(me: Candidate): Set[Claim] = me.claims.filter(c => not(c.isBid))

  // `assertHeld()` passes. This depends only on the local clock.
  def hasLease(me: Candidate, now: int): bool = me.office.term > 0 and now - me.stamp < hold(LEASES.get(me.origin))
  def mayAct(me: Candidate, now: int): bool = and {
    me.begun, not(me.releasing) or omitted == 47, hasLease(me, now)
  }

  // Processes a strongly consistent read. The clock is read after the reply.
  def afterLook(proc: str, me: Candidate, r: Record, now: int): Candidate = {
    val won = me.claims.filter(c => c.attempt == r.attempt and r.holder == me.name)
    if (won != Set() and r.beat > 0 and omitted != 115) foundOut(proc, me)     // renewed, and not by this process
    else if (won.exists(c => c.isBid)) inOffice(me, r, if (omitted == 6) now else NEVER, false)
    else if (won != Set()) inOffice(me, r, if (omitted == 103) now else NEVER, true)
    else if (r.holder == me.name and omitted == 17) inOffice(me, r, now, false)
    else {
      ...me,
      watching: true, watch: r,
      since:
        if (me.watching and (if (omitted == 8) r.holder == me.watch.holder else versionOf(r) == versionOf(me.watch)))
          me.since
        else if (omitted == 11) now - 2
        else now,
      claims: me.claims.filter(c => c.seen.term >= r.term)
    }
  }

  // The lease counts from the later of the two threads' confirmed heartbeats.
  pure def prolonged(me: Candidate, sent: int): Candidate = if (sent > me.stamp) { ...me, stamp: sent } else me

  // Processes a reply.
  def afterAnswer(proc: str, me: Candidate, m: Message, a: Answer, now: int): Candidate = {
    val fate = fateOf(m, a)
    val listening = { ...me, request: NO_MESSAGE, at: NEVER, isAnswered: false, answer: NO_ANSWER }
    if (fate == "cloned") foundOut(proc, me)
    else if (m.kind == "create" or m.kind == "acquire") {
      // A rejection that shows its own write is not the reply to the write that was applied.
      val sent = me.claims.filter(c => c.attempt == m.office.attempt).fold(now, (t, c) => if (c.stamp < t) c.stamp else t)
      if (fate == "landed") inOffice(me, a.record, if (not(a.applied)) NEVER else if (omitted == 16) now else sent, false)
      else afterLook(proc, { ...listening, watching: false }, a.record, now)
    }
    else if (m.kind == "renew") {
      if (fate == "over") forgotten(me)
      // A reply after the deadline does not revive the term.
      else if (me.begun and not(hasLease(me, now))) forgotten(me)
      else if (fate == "landed") {
        ...prolonged(listening, if (omitted == 16) now else me.at), handed: false, heir: a.record.challenger,
        known: if (omitted == 110) Set(m.mark) else Set(a.record.mark),
        landed: if (m.value > me.landed) m.value else me.landed, proved: me.proved or m.id >= me.clonedAt
      }
      else listening
    }
    else if (m.kind == "raise") { ...listening, fenced: fate == "landed", releasing: me.releasing or fate == "over" }
    else if (m.kind == "challenge") listening
    else if (m.kind == "withdraw") {
      val left = { ...listening, claims: me.claims.filter(c => c.attempt != m.to.attempt) }
      if (fate == "won") inOffice(me, a.record, NEVER, true)
      else if (challengesOf(left) == Set()) { ...forgotten(me), name: me.origin }
      else left
    }
    else if (fate == "landed") forgotten(me)
    else { ...listening, heir: a.record.challenger }   // a release that was not applied is retried
  }

  // ------------------------------------------------------------------------------------------------------------------
  // The global state.

  // Only a version's writer knows the key of its expiry timer. The record has just the key's hash.
  type Notice = { key: int, mailed: int }
  pure def sealOf(key: int): int = -key
  type Begun = { term: int, attempt: int, proc: str }
  type Settled = { proc: str, term: int, released: bool }
  // The last step's effect on the table, which the replay repeats on the code.
  type Step = { did: str, message: Message, answer: Answer, fate: str, afterEnd: bool }

  var real: int                       // true time, which only the queue can read
  var skew: str -> int                // a clock shows `real + skew`, and its skew stays within DRIFT
  var record: Record
  var fence: Fence
  var stamped: Fence                  // one item of the user's, and the term that stamped it
  var wire: Set[Message]
  var candidate: str -> Candidate
  var notices: Set[Notice]            // the expiry timers in the queue
  var fresh: int                      // the next owner token or message id
  // Only for the invariants:
  var was: Record                     // the record before the last step
  var belongs: int -> int             // each term's owner token
  var begun: Set[Begun]               // the terms whose work has begun, and where
  var settled: Set[Settled]           // the released terms, and whether the release was acknowledged
  var buried: Set[int]                // the owner tokens of dead processes
  var gone: Set[int]                  // challenges that were withdrawn while none of their requests was in flight
  var committed: Fence                // the last write that passed `check()`
  var last: Step

  pure val NO_STEP: Step = { did: "none", message: NO_MESSAGE, answer: NO_ANSWER, fate: "", afterEnd: false }

  def clock(proc: str): int = real + skew.get(proc)
  def leads(proc: str): bool = mayAct(candidate.get(proc), clock(proc))

  action init = all {
    nondet v = VARIANTS.oneOf()
    omitted' = v,
    real' = 10, skew' = CANDIDATES.mapBy(_ => 0),
    record' = NO_RECORD, fence' = NO_FENCE, stamped' = NO_FENCE,
    wire' = Set(), notices' = Set(), fresh' = 1,
    candidate' = CANDIDATES.mapBy(proc => if (proc == "c") NEWBORN else { ...NEWBORN, name: proc, origin: proc }),
    was' = NO_RECORD, belongs' = Map(), begun' = Set(), settled' = Set(), buried' = Set(), gone' = Set(),
    committed' = NO_FENCE, last' = NO_STEP
  }

  // The variables that a step leaves unchanged. Each action names those that it changes.
  action tableStays = all { record' = record, was' = record, belongs' = belongs, fence' = fence, stamped' = stamped, committed' = committed, last' = NO_STEP }
  action timeStays = all { real' = real, skew' = skew, omitted' = omitted }
  action ghostsStay = all { begun' = begun, settled' = settled, buried' = buried, gone' = gone }

  // Time advances by a little or by more than a lease, and each clock drifts within its bound.
  action tick = all {
    nondet ticks = Set(1, 5).oneOf()
    real' = real + ticks,
    nondet skews = CANDIDATES.setOfMaps(0.to(DRIFT)).oneOf()
    skew' = skews, omitted' = omitted,
    tableStays, ghostsStay, wire' = wire, candidate' = candidate, notices' = notices, fresh' = fresh
  }

  // ------------------------------------------------------------------------------------------------------------------
  // The candidates' actions. Each has one request in flight, and reads its clock before sending it.

  action become(proc: str, me: Candidate): bool = all {
    candidate' = candidate.set(proc, me), wire' = wire, notices' = notices, fresh' = fresh, timeStays, tableStays, ghostsStay
  }

  // The request either stays in flight, or is applied and answered at once.
  action send(proc: str, me: Candidate, m: Message, mailed: Set[Notice]): bool = {
    val sent = { ...m, id: fresh }
    val asking = candidate.set(proc, { ...me, request: sent, at: clock(proc), isAnswered: false, answer: NO_ANSWER })
    all {
      fresh' = fresh + 1,
      any {
        all {
          candidate' = asking, wire' = wire.union(Set(sent)), notices' = notices.union(mailed),
          timeStays, tableStays, ghostsStay
        },
        all { wire' = wire, landing(sent, asking, notices.union(mailed), "heard") },
        all { wire' = wire, landing(sent, asking, notices.union(mailed), "heard") }
      }
    }
  }

  pure def isIdle(me: Candidate): bool = me.request == NO_MESSAGE
  pure def isStandby(me: Candidate): bool = me.office.term == 0

  action look(proc: str): bool = all {
    val me = candidate.get(proc)
    all { isStandby(me), isIdle(me), become(proc, afterLook(proc, me, record, clock(proc))) }
  }

  // One owner token for each version. The lease counts from the first send.
  action contend(proc: str): bool = {
    val me = candidate.get(proc)
    val seen = me.watch
    val stale = clock(proc) - me.since >= wait(seen.lease)
    val bids = me.claims.filter(c => c.isBid and c.seen == versionOf(seen))
    val claims = if (bids != Set()) me.claims
      else me.claims.union(Set({ attempt: fresh, isBid: true, seen: versionOf(seen), stamp: clock(proc) }))
    val attempt = bids.fold(fresh, (_, c) => c.attempt)
    val term = if (omitted == 7 and seen.term > 0) seen.term else seen.term + 1
    val m = {
      ...NO_MESSAGE, kind: if (seen.term == 0) "create" else "acquire", from: proc, seen: versionOf(seen),
      office: { term: term, attempt: attempt, holder: me.name }, lease: LEASES.get(me.origin), mark: fresh
    }
    all {
      isStandby(me), isIdle(me), me.watching, not(me.leaving),
      seen.term == 0 or isFree(seen) or stale,
      send(proc, { ...me, claims: claims, drawn: me.drawn.union(Set(attempt)) }, m,
        Set(noticeOf(m)))
    }
  }

  // The expiry timer is sent with its write, and is due a lease later.
  def noticeOf(m: Message): Notice = { key: -m.mark, mailed: real }

  // Each send of a holder has a new nonce, and lists the nonces that the holder knows.
  def marked(me: Candidate, kind: str, beat: int): Message = {
    ...NO_MESSAGE, kind: kind, office: me.office, beat: beat, known: me.known,
    mark: if (omitted == 106) 10000 + beat else fresh
  }
  def knowing(me: Candidate, m: Message): Candidate =
    { ...me, beat: m.beat, known: if (omitted == 110) me.known else me.known.union(Set(m.mark)) }

  // A heartbeat carries the proclaimed value until that is known to be stored. Without a reply it is retried at once.
  action renew(proc: str, proclaims: bool): bool = {
    val me = candidate.get(proc)
    val wanted = if (proclaims) fresh else me.wanted
    val again = omitted == 111 and me.unanswered > 0 and not(proclaims)
    val m = { ...marked(me, "renew", me.beat + 1), from: proc,
      lease: if (me.handed and omitted != 49) LEASES.get(me.origin) else 0,
      value: if (again) me.unanswered else if (wanted > me.landed) wanted else 0 }
    all {
      not(isStandby(me)), isIdle(me), not(me.releasing),
      // A leader's deadline binds it; a candidate that has not begun to lead may renew first.
      not(me.begun) or hasLease(me, clock(proc)),
      send(proc, { ...knowing(me, m), wanted: wanted }, m, Set(noticeOf(m)))
    }
  }

  // The backup thread's heartbeat. It is sent whatever the candidate is doing, even if the lease has run out unnoticed.
  action extend(proc: str): bool = {
    val me = candidate.get(proc)
    all { me.begun, not(me.releasing), post({ ...NO_MESSAGE, kind: "extend", from: proc, office: me.office, beat: clock(proc) }) }
  }

  // The fence is raised before the work starts.
  action raise(proc: str): bool = {
    val me = candidate.get(proc)
    val mark = if (omitted == 106) 20000 else fresh
    all {
      not(isStandby(me)), isIdle(me), not(me.fenced), not(me.releasing),
      send(proc, { ...me, raises: me.raises.union(Set(mark)) },
        { ...NO_MESSAGE, kind: "raise", from: proc, office: me.office, mark: mark, known: me.raises }, Set())
    }
  }

  action begin(proc: str): bool = {
    val me = candidate.get(proc)
    all {
      not(isStandby(me)), isIdle(me), me.fenced or omitted == 33, not(me.begun), not(me.releasing),
      hasLease(me, clock(proc)),
      candidate' = candidate.set(proc, { ...me, begun: true }),
      // A fence raised before a clone belongs to both copies, which then count as one.
      begun' = begun.union(Set({ term: me.office.term, attempt: me.office.attempt,
        proc: if (me.office.attempt < me.clonedAt and fence.mark < me.clonedAt) me.origin else proc })),
      wire' = wire, notices' = notices, fresh' = fresh, settled' = settled, buried' = buried, gone' = gone, timeStays, tableStays
    }
  }

  action resign(proc: str, successor: str): bool = {
    val me = candidate.get(proc)
    val m = { ...marked(me, "resign", me.beat + 1), from: proc, successor: successor }
    all {
      not(isStandby(me)), isIdle(me), hasLease(me, clock(proc)) or not(me.begun),
      send(proc, { ...knowing(me, m), releasing: true }, m, Set())
    }
  }

  // An operator is a candidate that releases its lease as paused. The other candidates know nothing of pauses, and
  // contend once they have watched the record for a lease, so the invariants rest on the table's conditions alone.
  action pause(proc: str): bool = {
    val me = candidate.get(proc)
    val m = { ...marked(me, "pause", me.beat + 1), from: proc }
    all { not(isStandby(me)), isIdle(me), send(proc, { ...knowing(me, m), releasing: true }, m, Set()) }
  }

  // Hands over to the challenger seen in a reply.
  action handOver(proc: str): bool = {
    val me = candidate.get(proc)
    val m = { ...NO_MESSAGE, kind: "handOver", from: proc, office: me.office, to: me.heir, known: me.known, mark: fresh }
    all {
      me.begun, isIdle(me), me.heir.id != "", me.heir.id != "operator", hasLease(me, clock(proc)),
      send(proc, { ...me, releasing: true }, m, Set(noticeOf(m)))
    }
  }

  // Several challenges can be in flight, and any of them can win.
  action challenge(proc: str): bool = {
    val me = candidate.get(proc)
    val asks = { id: me.name, attempt: fresh, rank: RANKS.get(me.origin) }
    val claim = { attempt: fresh, isBid: false, seen: versionOf(me.watch), stamp: clock(proc) }
    all {
      isStandby(me), isIdle(me), me.watching, not(me.leaving), me.watch.holder != "", challengesOf(me).size() < 2,
      send(proc, { ...me, claims: if (omitted == 113) Set(claim) else me.claims.union(Set(claim)), drawn: me.drawn.union(Set(fresh)) },
        { ...NO_MESSAGE, kind: "challenge", from: proc, seen: versionOf(me.watch), to: asks }, Set())
    }
  }

  // A leaving candidate withdraws each of its challenges, and learns whether one has won.
  action leave(proc: str): bool = {
    val me = candidate.get(proc)
    all {
      isStandby(me), isIdle(me), challengesOf(me) != Set(),
      if (omitted == 109) all {
        candidate' = candidate.set(proc, { ...forgotten(me), name: me.origin }),
        gone' = gone.union(challengesOf(me).map(c => c.attempt).filter(x => not(isUnderWay(x)))),
        wire' = wire, notices' = notices, fresh' = fresh, begun' = begun, settled' = settled, buried' = buried, timeStays, tableStays
      } else {
        nondet c = challengesOf(me).oneOf()
        send(proc, { ...me, leaving: true },
          { ...NO_MESSAGE, kind: "withdraw", from: proc, to: { id: me.name, attempt: c.attempt, rank: RANKS.get(me.origin) } }, Set())
      }
    }
  }
  def isUnderWay(attempt: int): bool = wire.exists(m => m.kind == "challenge" and m.to.attempt == attempt)

  // The request times out. Its outcome is unknown, and it can still be applied.
  action giveUp(proc: str): bool = {
    val me = candidate.get(proc)
    val silent = { ...me, request: NO_MESSAGE, at: NEVER, isAnswered: false, answer: NO_ANSWER }
    val unanswered = { ...silent, unanswered: if (me.request.value > 0) me.request.value else me.unanswered }
    val trusting = if (omitted == 14 and me.request.kind == "renew") { ...silent, stamp: me.at } else if (omitted == 111) unanswered else silent
    all { not(isIdle(me)), become(proc, trusting) }
  }

  // The leader's lease is over, or its release has taken too long: the term is forgotten.
  action forget(proc: str): bool = {
    val me = candidate.get(proc)
    all {
      not(isStandby(me)), isIdle(me), me.begun or me.releasing, not(hasLease(me, clock(proc))) or me.releasing,
      candidate' = candidate.set(proc, 
        if (omitted == 26) { ...forgotten(me), claims: Set({ attempt: me.office.attempt, isBid: true, seen: versionOf(record), stamp: clock(proc) }) }
        else forgotten(me)),
      settled' = settled.union(Set({ proc: proc, term: me.office.term, released: false })),
      wire' = wire, notices' = notices, fresh' = fresh, begun' = begun, buried' = buried, gone' = gone, timeStays, tableStays
    }
  }

  // ------------------------------------------------------------------------------------------------------------------
  // The network: a message is delivered now or later, and perhaps again. Its reply is immediate, late or lost.

  // A delivery's effect on the table and on the waiting process.
  action landing(m: Message, waiting: str -> Candidate, mailed: Set[Notice], reply: str): bool = {
    val isRaise = m.kind == "raise"
    val applied = if (isRaise) raises(fence, m.office) else applies(record, m)
    val newRecord = if (applied and not(isRaise)) after(record, m) else record
    val newFence = if (applied and isRaise) { term: m.office.term, attempt: m.office.attempt, mark: m.mark } else fence
    val answer = { applied: applied, record: newRecord, fence: newFence }
    val isAwaited = CANDIDATES.contains(m.from) and reply != "lost" and waiting.get(m.from).request.id == m.id
    val isHeard = isAwaited and reply == "heard"
    val gaveBack = isHeard and Set("resign", "pause", "handOver").contains(m.kind) and fateOf(m, answer) == "landed"
    all {
      record' = newRecord, was' = record, fence' = newFence,
      belongs' = if (belongs.keys().contains(newRecord.term)) belongs else belongs.put(newRecord.term, newRecord.attempt),
      candidate' =
        if (m.kind == "extend" and applied and reply != "lost" and waiting.get(m.from).office == m.office)
          waiting.set(m.from, prolonged(waiting.get(m.from), m.beat))
        else if (not(isAwaited)) waiting
        else if (isHeard) waiting.set(m.from, afterAnswer(m.from, waiting.get(m.from), m, answer, clock(m.from)))
        else waiting.set(m.from, { ...waiting.get(m.from), isAnswered: true, answer: answer }),
      notices' = mailed,
      settled' = if (gaveBack) settled.union(Set({ proc: m.from, term: m.office.term, released: true })) else settled,
      last' = { did: "write", message: m, answer: answer, fate: fateOf(m, answer),
        afterEnd: settled.contains({ proc: m.from, term: m.office.term, released: true }) },
      gone' = if (isHeard) withdrawn(m, answer) else gone,
      begun' = begun, buried' = buried, stamped' = stamped, committed' = committed, timeStays
    }
  }

  // The challenges that a leaving candidate knows to be settled, excluding any still in flight.
  def withdrawn(m: Message, a: Answer): Set[int] =
    if (m.kind == "withdraw" and fateOf(m, a) == "landed" and not(isUnderWay(m.to.attempt))) gone.union(Set(m.to.attempt)) else gone

  action land(m: Message, again: bool, reply: str): bool = all {
    wire' = if (again) wire else wire.exclude(Set(m)), fresh' = fresh,
    landing(m, candidate, notices, reply)
  }

  action receive(proc: str): bool = {
    val me = candidate.get(proc)
    val gaveBack = Set("resign", "pause", "handOver").contains(me.request.kind) and fateOf(me.request, me.answer) == "landed"
    all {
      me.isAnswered,
      candidate' = candidate.set(proc, afterAnswer(proc, me, me.request, me.answer, clock(proc))),
      notices' = notices,
      settled' = if (gaveBack) settled.union(Set({ proc: proc, term: me.office.term, released: true })) else settled,
      gone' = withdrawn(me.request, me.answer),
      wire' = wire, fresh' = fresh, begun' = begun, buried' = buried, timeStays, tableStays
    }
  }

  // ------------------------------------------------------------------------------------------------------------------
  // Other actors: the operator, the crash release, the watchdog, the user's fenced writes, and crashes.

  action post(m: Message): bool = all {
    wire' = wire.union(Set({ ...m, id: fresh })), fresh' = fresh + 1,
    candidate' = candidate, notices' = notices, timeStays, tableStays, ghostsStay
  }

  // Proof of death exists only for a dead process, and can follow a revoke without proof.
  action revoke(dead: bool): bool = all {
    record.holder != "" or (record.reason == "revoked" and dead),
    not(dead) or buried.contains(record.attempt),
    post({ ...NO_MESSAGE, kind: "revoke", from: "operator", seen: versionOf(record), dead: dead })
  }

  action operatorChallenges = all {
    record.holder != "",
    post({ ...NO_MESSAGE, kind: "challenge", from: "operator", seen: versionOf(record),
      to: { id: "operator", attempt: fresh, rank: RANKS.get("operator") } })
  }

  action resume = all {
    isPaused(record),
    post({ ...NO_MESSAGE, kind: "resume", from: "operator", seen: versionOf(record) })
  }

  // A timer is ignored unless the record has its key's hash, and discarded if the queue's timestamps show that it is early.
  action heed(n: Notice): bool = all {
    record.holder != "",
    record.mark == sealOf(n.key) or omitted == 27 or (omitted == 116 and record.mark == n.key),
    real - n.mailed >= wait(record.lease),
    post({ ...NO_MESSAGE, kind: "expire", from: "watchdog", seen: versionOf(record) })
  }

  // An attacker who can read the record, write to the queue, and wait.
  action forge = all {
    nondet known = Set(record.mark, record.attempt).oneOf()
    notices' = notices.union(Set({ key: known, mailed: real - 20 })),
    wire' = wire, candidate' = candidate, fresh' = fresh, timeStays, tableStays, ghostsStay
  }

  // A candidate that has watched a version for a whole lease may expire it.
  action expire(proc: str): bool = {
    val me = candidate.get(proc)
    all {
      isStandby(me), me.watching, me.watch.holder != "", clock(proc) - me.since >= wait(me.watch.lease),
      post({ ...NO_MESSAGE, kind: "expire", from: "watcher", seen: versionOf(me.watch) })
    }
  }

  // A restarted process is a new candidate with the old id. There is no proof of death while a clone lives.
  action crash(proc: str): bool = {
    val me = candidate.get(proc)
    val mine = me.claims.map(c => c.attempt).union(Set(me.office.attempt))
    all {
      candidate' = candidate.set(proc, { ...NEWBORN, name: me.origin, origin: me.origin }),
      buried' = buried.union(mine.filter(x => x > 0 and not(CANDIDATES.exists(p => p != proc and x < candidate.get(p).clonedAt)))),
      wire' = wire, notices' = notices, fresh' = fresh, begun' = begun, settled' = settled, gone' = gone, timeStays, tableStays
    }
  }

  // A process is cloned with its memory, clock and request in flight. The reply reaches one of the two.
  action clone(of_: str): bool = {
    val me = { ...candidate.get(of_), clonedAt: fresh, proved: false }
    all {
      candidate.get("c").origin == "", not(isStandby(me)) or me.claims != Set(),
      candidate' = candidate.set(of_, me).set("c", me), skew' = skew.set("c", skew.get(of_)), real' = real, omitted' = omitted,
      wire' = wire, notices' = notices, fresh' = fresh, tableStays, ghostsStay
    }
  }

  // Work that was paused between its check and its write can resume at any time.
  action worksUnderCheck(of_: Begun): bool = {
    val passes = (fence.term == of_.term and fence.attempt == of_.attempt) or omitted == 9
    all {
      committed' = if (passes) { term: of_.term, attempt: of_.attempt, mark: 0 } else committed,
      last' = { ...NO_STEP, did: "check", message: { ...NO_MESSAGE, office: { ...NO_OFFICE, term: of_.term, attempt: of_.attempt } },
        answer: { ...NO_ANSWER, applied: passes, record: record, fence: fence } },
      record' = record, was' = record, belongs' = belongs, fence' = fence, stamped' = stamped,
      wire' = wire, candidate' = candidate, notices' = notices, fresh' = fresh, timeStays, ghostsStay
    }
  }
  action worksUnderStamp(of_: Begun): bool = {
    val passes = stamped.term <= of_.term or omitted == 9
    all {
      stamped' = if (passes) { term: of_.term, attempt: of_.attempt, mark: 0 } else stamped,
      last' = { ...NO_STEP, did: "stamp", message: { ...NO_MESSAGE, office: { ...NO_OFFICE, term: of_.term, attempt: of_.attempt },
          beat: stamped.term },
        answer: { ...NO_ANSWER, applied: passes, record: record, fence: fence } },
      record' = record, was' = record, belongs' = belongs, fence' = fence, committed' = committed,
      wire' = wire, candidate' = candidate, notices' = notices, fresh' = fresh, timeStays, ghostsStay
    }
  }

  // The steps that acquire and keep a lease.
  action strives(proc: str): bool = any {
    contend(proc), contend(proc), begin(proc), begin(proc), raise(proc), raise(proc), handOver(proc), handOver(proc), receive(proc),
    look(proc), renew(proc, false), renew(proc, true), challenge(proc)
  }
  action yields(proc: str): bool = any {
    challenge(proc), challenge(proc), leave(proc), leave(proc), resign(proc, ""), resign(proc, "b")
  }
  action falters(proc: str): bool = any { giveUp(proc), forget(proc), expire(proc) }

  // An awaited request is delivered and answered.
  action answered = {
    val awaited = wire.filter(m => CANDIDATES.exists(proc => candidate.get(proc).request.id == m.id))
    all {
      awaited != Set(),
      nondet m = awaited.oneOf()
      land(m, false, "heard")
    }
  }
  action disturbed = all {
    wire != Set(),
    nondet m = wire.oneOf()
    nondet again = Set(true, false).oneOf()
    nondet reply = Set("heard", "later", "lost").oneOf()
    land(m, again, reply)
  }
  action works = all {
    begun != Set(),
    nondet of_ = begun.oneOf()
    any { worksUnderCheck(of_), worksUnderStamp(of_) }
  }
  def started: Set[str] = CANDIDATES.filter(proc => candidate.get(proc).origin != "")

  action others = any {
    { nondet dead = Set(true, false).oneOf() revoke(dead) },
    operatorChallenges,
    { nondet proc = started.oneOf() crash(proc) },
    { nondet proc = started.oneOf() clone(proc) },
    all { notices != Set(), nondet n = notices.oneOf() heed(n) },
    forge
  }

  // A challenge is granted and the winner learns of it, which random steps would rarely reach.
  action favoured = {
    val those = started.filter(proc => {
      val me = candidate.get(proc)
      me.heir != NOBODY or me.handed or me.claims.exists(c => c.attempt == record.attempt)
    })
    all {
      those != Set(),
      nondet proc = those.oneOf()
      any { handOver(proc), look(proc), leave(proc), renew(proc, false), raise(proc), begin(proc), receive(proc) }
    }
  }

  // An action listed several times is chosen more often. Most replies are immediate, or traces would make little progress.
  action step = {
    nondet proc = started.oneOf()
    any {
      tick, answered, answered, strives(proc), strives(proc), strives(proc), strives(proc), strives(proc),
      yields(proc), falters(proc), disturbed, others, others, works, works,
      favoured, favoured, favoured
    }
  }

  // The steps of a job, whose leader has a backup thread.
  action stepWithBackup = {
    nondet proc = started.oneOf()
    any { step, step, step, extend(proc), disturbed }
  }

  // A resume is delivered, and a copy of it stays in flight.
  action resumeLands = {
    val resumes = wire.filter(m => m.kind == "resume")
    all {
      resumes != Set(),
      nondet m = resumes.oneOf()
      land(m, true, "lost")
    }
  }

  // The steps of an election that operators pause and resume.
  action stepWithPauses = {
    nondet proc = started.oneOf()
    any { step, step, step, look(proc), contend(proc), strives(proc), pause(proc), resume, resumeLands }
  }

  // ------------------------------------------------------------------------------------------------------------------
  // The invariants.

  // One leader. Two clones cannot know of each other until a renewal of theirs is answered, so until then
  // they are not counted.
  val S1 = CANDIDATES.filter(proc => leads(proc) and not(isUnproved(candidate.get(proc)))).size() <= 1

  // At most one of two clones renews the term that they shared.
  val K1 = started.filter(proc => not(isStandby(candidate.get(proc))) and candidate.get(proc).proved)
    .forall(p => started.forall(q => p == q or not(candidate.get(q).proved) or candidate.get(p).office != candidate.get(q).office))

  // At most one starts the work of a term whose fence neither had raised, and no process falsely detects a clone.
  val K2 = begun.forall(x => begun.forall(y => x.term == y.term implies x.proc == y.proc))
  val K3 = candidate.get("c").origin != "" or CANDIDATES.forall(proc => candidate.get(proc).name == candidate.get(proc).origin)

  // The leader is the record's holder, or held a revoked term whose lease cannot be taken yet.
  val S2 = CANDIDATES.forall(proc => leads(proc) and not(isUnproved(candidate.get(proc))) implies or {
    isMine(record, candidate.get(proc).office),
    and {
      record.term == candidate.get(proc).office.term, record.attempt == candidate.get(proc).office.attempt,
      record.holder == "", record.reason == "revoked", not(record.dead)
    }
  })

  // Terms never decrease, and each belongs to one owner token forever.
  val S3 = record.term >= was.term and (record.term > 0 implies belongs.get(record.term) == record.attempt)

  // The record persists and no version recurs. Only a stronger challenge, an operator or its own withdrawal removes a challenge.
  val S4 = and {
    was.term > 0 implies record.term > 0,
    not(isOlder(record, was)),
    versionOf(record) == versionOf(was) implies and {
      { ...record, challenger: NOBODY } == { ...was, challenger: NOBODY },
      was.challenger != record.challenger implies or {
        was.challenger.rank < record.challenger.rank,
        last.message.from == "operator" and was.challenger.rank == record.challenger.rank,
        last.message.kind == "withdraw" and last.message.to.attempt == was.challenger.attempt
      }
    }
  }

  // No write under check() commits once a later term's work has begun; nor does a later term begin before the fence is raised.
  val S5 = begun.forall(b => b.term <= fence.term and (last.did == "check" and last.answer.applied implies b.term <= committed.term))

  // No stamp is overwritten by a lower one.
  val S6 = last.did == "stamp" and last.answer.applied implies last.message.beat <= stamped.term

  // Every applied write of the lease increases the version.
  val S7 = (last.did == "write" and last.answer.applied and not(Set("raise", "challenge", "withdraw").contains(last.message.kind))) implies isOlder(was, record)

  // A released term is never led again, and none of its writes succeeds once the release was acknowledged.
  val S10 = and {
    settled.forall(s => leads(s.proc) implies candidate.get(s.proc).office.term != s.term),
    not(last.afterEnd and last.answer.applied and Set("renew", "extend", "resign", "pause", "handOver").contains(last.message.kind))
  }

  // An expiry timer never ends a lease that its holder can still rely on.
  val S11 = (last.did == "write" and last.message.kind == "expire" and last.answer.applied) implies
    CANDIDATES.forall(proc => not(leads(proc) and candidate.get(proc).office.term == was.term))

  // No term starts during a pause: only the resume of its own term changes a paused record, and nobody leads.
  val S28 = and {
    isPaused(was) and record != was implies last.message.kind == "resume" and last.message.seen.term == was.term,
    isPaused(record) implies CANDIDATES.forall(proc => not(leads(proc)) or isUnproved(candidate.get(proc)))
  }

  // A candidate that has left never leads through a withdrawn challenge, and no standby mistakes its own win for another's.
  val W1 = record.holder != "" implies not(gone.contains(record.attempt))
  val W2 = CANDIDATES.forall(proc => {
    val me = candidate.get(proc)
    not(isStandby(me) and me.watching and me.watch.holder == me.name and me.drawn.contains(me.watch.attempt))
  })

  // Within a term the record never goes back to an older proclamation.
  val V1 = record.term == was.term and record.holder != "" implies record.value >= was.value

  val safe = and { S1, S2, S3, S4, S5, S6, S7, S10, S11, S28, K1, K2, K3, W1, W2, V1 }

  // ------------------------------------------------------------------------------------------------------------------
  // Witnesses: states that must be reachable, or the invariants would hold vacuously.

  val sawWork = CANDIDATES.exists(proc => leads(proc))
  val sawTakeover = last.message.kind == "acquire" and last.answer.applied and last.message.seen.holder != ""
  val sawHandOver = last.message.kind == "handOver" and last.answer.applied
  val sawHandedOfficeLed = CANDIDATES.exists(proc => leads(proc) and record.reason == "yielded" and isMine(record, candidate.get(proc).office))
  val sawFencedWriteRefused = last.did == "check" and not(last.answer.applied)
  val sawStampRefused = last.did == "stamp" and not(last.answer.applied)
  val sawLateLanding = and {
    last.did == "write", last.answer.applied, CANDIDATES.contains(last.message.from),
    candidate.get(last.message.from).request.id != last.message.id, last.message.kind == "renew"
  }
  val sawOwnRetryRefused = Set("renew", "acquire").contains(last.message.kind) and not(last.answer.applied) and last.fate == "landed"
  val sawNoticeExpire = last.message.kind == "expire" and last.message.from == "watchdog" and last.answer.applied
  val sawRevokedLeaderAct = record.reason == "revoked" and record.holder == "" and CANDIDATES.exists(proc => leads(proc))
  val sawProofOfDeath = last.message.kind == "revoke" and last.answer.applied and last.message.dead
  val sawStrongerChallenger = was.challenger != NOBODY and record.challenger != NOBODY and was.challenger != record.challenger
  val sawTwoTermsOfWork = begun.map(b => b.term).size() >= 2
  val sawClonesLead = CANDIDATES.filter(proc => leads(proc)).size() >= 2
  val sawCloneFoundOut = CANDIDATES.exists(proc => candidate.get(proc).name != candidate.get(proc).origin)
  val sawCloneAtFence = last.message.kind == "raise" and last.fate == "cloned"
  val sawWithdraw = last.message.kind == "withdraw" and last.answer.applied
  val sawWonWhileLeaving = last.message.kind == "withdraw" and last.fate == "won"
  val sawTwoChallenges = CANDIDATES.exists(proc => challengesOf(candidate.get(proc)).size() >= 2)
  val sawOperatorCorrected = last.message.kind == "challenge" and was.challenger.id == "operator" and last.answer.applied
  val sawExtend = last.message.kind == "extend" and last.answer.applied
  val sawExtendRefused = last.message.kind == "extend" and not(last.answer.applied)
  val sawResume = last.message.kind == "resume" and last.answer.applied
  val sawAcquireRefusedByPause = last.message.kind == "acquire" and isPaused(record) and isSame(record, last.message.seen)
  val sawLateResumeRefused = last.message.kind == "resume" and isPaused(record)
  val sawWorkAfterResume = sawWork and wire.exists(m => m.kind == "resume")
  val sawProclaimed = last.message.kind == "renew" and last.answer.applied and was.value > 0 and record.value > was.value

}

// The protocol itself.
module good {
  import tenure(VARIANTS = Set(0)).*
}
