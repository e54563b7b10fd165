/** Mutants of the workforce: lane ownership and the life cycle of tasks. */
import { at, type Mutant } from './mutant.js';

const assign = at('lib/tasks/workforce/lanes/assign.ts');
const waits = at('lib/lease/observed-age.ts');
const heldLane = at('lib/tasks/workforce/lanes/held-lane.ts');
const assigner = at('lib/tasks/workforce/lanes/assigner.ts');
const session = at('lib/tasks/workforce/lanes/session.ts');
const claimants = at('lib/tasks/workforce/lanes/claimants.ts');
const take = at('lib/tasks/workforce/run/take.ts');
const queue = at('lib/tasks/workforce/run/task-queue.ts');
const running = at('lib/tasks/workforce/run/running-claim.ts');
const plans = at('lib/tasks/workforce/store/plan-store.ts');
const tasks = at('lib/tasks/workforce/store/task-store.ts');
const runner = at('lib/tasks/workforce/run/runner.ts');
const groups = at('lib/tasks/workforce/store/groups.ts');
const claim = at('lib/tasks/workforce/run/task-try.ts');
const fence = at('lib/tasks/workforce/store/task-fence.ts');
const worker = at('lib/tasks/workforce/worker.ts');

const ANSWERS = { scenario: 'every response to a task write is lost once' };
const LATE_END = { scenario: "a crashed worker's result lands after another has claimed the task" };
const LATE_EFFECT = { scenario: "a crashed worker's effects land after another has completed the task" };
const MOVES = { scenario: 'a lane moves only when its work has stopped' };
const BLIND = { scenario: 'a worker that cannot read the plan stops, although its heartbeats continue' };
const KILLER = { scenario: 'a task that crashes its workers ends up dead, and takes no other task with it' };
const SLOW = { scenario: "slow responses do not extend a worker's lease on its lanes" };
const DEATHS = { scenario: 'workers crash while running tasks: each task has one result' };

const HAND_OVER = 'test/simulation/tasks/workforce/hand-over.test.ts';

export const WORKFORCE_MUTANTS: readonly Mutant[] = [
  {
    number: 170,
    name: 'one plan both revokes and reassigns a lane',
    breaks: 'S14',
    patches: [assign('return stays ? lane : { ...lane, drain: rev };', 'return stays ? lane : { owner, token: rev };')],
    by: MOVES,
  },
  {
    number: 171,
    name: 'a worker acknowledges a revocation before its work has stopped',
    breaks: 'S14',
    patches: [session('if (lane.isBusy || !lane.revoked.isSet) continue;', 'if (!lane.revoked.isSet) continue;')],
    by: MOVES,
  },
  {
    number: 172,
    name: 'the lanes of a worker are free as soon as it leaves the cluster',
    breaks: 'S14',
    patches: [assign("lease.reason === 'expired' ||", "lease.reason === 'expired' || lease.reason === 'resigned' ||")],
    by: { scenario: 'a worker that leaves the cluster stops before its lanes move' },
  },
  {
    number: 173,
    name: 'a worker keeps its lanes while it is a member, regardless of the plan',
    breaks: 'it has stopped',
    patches: [
      heldLane(
        'Math.min(memberMs, remainingLeaseMs(readAt, now, timings))',
        'Math.max(memberMs, 0 * readAt.mono * now.mono * timings.drift)',
      ),
      session('isStale ||= clock.now().mono - readAt.mono > leaseMs();', ''),
    ],
    by: BLIND,
  },
  {
    number: 174,
    name: 'the lanes of a worker are free as soon as it is superseded',
    breaks: 'S14',
    patches: [assign("lease.reason === 'expired' ||", "lease.reason === 'expired' || lease.reason === 'revoked' ||")],
    by: { scenario: 'a superseded worker keeps its lanes for as long as it may be unaware' },
  },
  {
    number: 175,
    name: 'the token of a lane is the term of the assigner',
    breaks: 'S15',
    patches: [assigner('rebalance(plan.lanes, plan.rev + 1, ', 'rebalance(plan.lanes, leadership.term, ')],
    by: { scenario: 'a worker that leaves the cluster stops before its lanes move' },
  },
  {
    number: 176,
    name: 'reading a revocation extends the lease on the lane',
    breaks: 'S14',
    patches: [
      session(
        "else if (status === 'revoked') held?.revoked.set();",
        "else if (status === 'revoked') { held?.revoked.set(); held?.extend(readAt); }",
      ),
    ],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 177,
    name: 'a new assigner does not observe a whole lease itself',
    breaks: 'S14',
    patches: [waits('before.get(key) ?? now', 'before.get(key) ?? { mono: now.mono - 1e6, wall: now.wall - 1e6 }')],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 178,
    name: 'a plan replaces one that its assigner has not read',
    breaks: 'S18',
    patches: [plans("is('rev', seen.rev), ", '')],
    by: { scenario: 'a plan that lands late undoes nothing' },
  },
  {
    number: 179,
    name: 'a stuck assigner keeps leading',
    breaks: 'every lane has an owner',
    patches: [
      worker('const healthCheck = () => assigner.isHealthy();', 'const healthCheck = () => assigner !== undefined;'),
    ],
    by: { scenario: 'a stuck assigner resigns' },
  },
  {
    number: 180,
    name: 'a former claimant can end a task',
    breaks: 'S16',
    patches: [
      tasks("[isOpen, is('attempt', attempt), ...READABLE]", "[isOpen, present('attempt'), ...READABLE]"),
      tasks('  oneOf,', '  oneOf, present,'),
    ],
    by: LATE_END,
  },
  {
    number: 181,
    name: 'a result replaces another',
    breaks: 'S16',
    patches: [tasks("[isOpen, is('attempt', attempt), ...READABLE]", "[is('attempt', attempt), ...READABLE]")],
    by: ANSWERS,
  },
  {
    number: 182,
    name: 'an old token can claim a task from the current owner',
    breaks: 'S17',
    patches: [
      tasks("    atMost('token', token),\n    hasAttempt(replaces),\n", ''),
      tasks("    atMost('claims', maxClaims),\n", ''),
    ],
    by: { scenario: "a crashed worker's claim lands after another has claimed the task" },
  },
  {
    number: 183,
    name: 'a claim cannot be taken over',
    breaks: 'all tasks have ended',
    patches: [take('replaces: task?.attempt', 'replaces: undefined')],
    by: DEATHS,
  },
  {
    number: 184,
    name: 'a worker ignores its own claim in a refusal',
    breaks: 'all tasks have ended',
    patches: [
      take(
        '    task = reply.task;',
        "    if (!reply.applied && reply.task?.worker === me.name) return { is: 'elsewhere', worker: me.name };\n    task = reply.task;",
      ),
      take('let isKnown = !isOwn;', 'let isKnown = false;'),
    ],
    by: ANSWERS,
  },
  {
    number: 185,
    name: 'a submission overwrites an existing task',
    breaks: 'S16',
    patches: [tasks("when: [absent('pk')],", "when: [absent('nothing')],")],
    by: { scenario: 'a task that is submitted again after its end does not run again' },
  },
  {
    number: 186,
    name: 'a task that has ended stays in the index',
    breaks: 'S16',
    patches: [tasks("const ended = ['lane', 'due'];", "const ended = ['due'];")],
    by: DEATHS,
  },
  {
    number: 187,
    name: 'a task that crashes its workers is retried forever',
    breaks: 'L7',
    patches: [claim('if (verdict !== undefined)', 'if (verdict !== undefined && this.#task.claims > 1e9)')],
    by: KILLER,
  },
  {
    number: 188,
    name: 'tasks that were lost together restart together',
    breaks: 'they do not restart together',
    patches: [at('lib/tasks/workforce/blame/blame.ts')('MAX_BACKOFF_LEASES = 4', 'MAX_BACKOFF_LEASES = 0')],
    by: { scenario: 'tasks with maxDeaths losses restart apart, within four leases' },
  },
  {
    number: 189,
    name: 'effects are stamped with a constant token',
    breaks: 'S22',
    patches: [fence('term: lease.token, attempt', 'term: 1, attempt')],
    by: LATE_EFFECT,
  },
  {
    number: 190,
    name: 'a worker does not enlist again after its registration has ended',
    breaks: 'it has lanes',
    patches: [at('lib/tasks/workforce/lanes/holder.ts')('await anySet(session.lease.revoked);', 'await anySet(stop);')],
    by: { scenario: 'a worker that loses only its membership gets lanes again' },
  },
  {
    number: 191,
    name: 'the transaction that ends a task is not bound to the claim',
    breaks: 'S16',
    patches: [fence('end(attempt, ending)', '{ ...end(attempt, ending), when: end(attempt, ending).when.slice(2) }')],
    by: LATE_EFFECT,
  },
  {
    number: 192,
    name: 'a worker reads the plan with eventual consistency',
    breaks: 'S14',
    patches: [plans("Key: this.#key('plan'), ConsistentRead: true", "Key: this.#key('plan'), ConsistentRead: false")],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 193,
    name: 'an open task has a TTL',
    breaks: 'L7',
    patches: [tasks('    token: 0,', '    token: 0, expiresAt: 1,')],
    by: ANSWERS,
  },
  {
    number: 194,
    name: 'the lease on a lane counts from the response',
    breaks: 'S14',
    patches: [session('readAt = sentAt;', 'readAt = sentAt.mono < 0 ? sentAt : clock.now();')],
    by: SLOW,
  },
  {
    number: 196,
    name: 'a closing worker releases no lane until all its work has ended',
    breaks: 'a owns all lanes but one',
    patches: [session('if (isEnding) return {', 'if (isEnding && this.#lanes.size === 0) return {')],
    by: { scenario: 'a closing owner of shards releases each lane as its work ends' },
  },
  {
    number: 197,
    name: 'the assigner revokes the lanes that a closing worker is draining',
    breaks: 'S14',
    patches: [assign('|| isLeaving(lane.owner!)', '|| (false && isLeaving(lane.owner!))')],
    by: { scenario: 'a closing owner of shards releases each lane as its work ends' },
  },
  {
    number: 198,
    name: 'a worker gets lanes although it cannot read their tasks',
    breaks: 'a has all',
    patches: [runner('this.context.tasks.peek(0, 0, 1)', 'Promise.resolve()')],
    by: { scenario: 'a worker that cannot read the tasks gets no lanes' },
  },
  {
    number: 199,
    name: 'a worker starts all fetched tasks before it polls again',
    breaks: 'it is done',
    patches: [
      runner(
        'clock.now().mono >= this.#pollAt ? this.#poll()',
        'this.#queue!.hasWaiting ? undefined : clock.now().mono >= this.#pollAt ? this.#poll()',
      ),
      runner('clock.now().mono < this.#pollAt + pollMs && ', ''),
      queue(
        '  get isEmpty(',
        '  get hasWaiting() { return this.#lanes.some(({ waiting }) => waiting.length > 0); }\n  get isEmpty(',
      ),
    ],
    by: { scenario: 'an urgent task overtakes tasks that were fetched before it' },
  },
  {
    number: 200,
    name: 'a task that the index shows twice runs twice concurrently',
    breaks: 'S25',
    patches: [
      queue('!this.running.has(title) && ', ''),
      runner('if (this.#keys.has(key)) return', 'if (false) return'),
    ],
    by: { scenario: 'the index shows a task at both its old and its new position' },
  },
  {
    number: 201,
    name: 'a delayed acknowledgement replaces a newer one',
    breaks: 'a has all',
    patches: [plans("either(absent('pk'), below('nth', seq))", "either(absent('pk'), below('nth', 1e9 + seq))")],
    by: { scenario: "a closed worker's first acknowledgement lands after its last" },
  },
  {
    number: 202,
    name: 'a deposed assigner writes a plan',
    breaks: 'a writes no plan',
    patches: [assigner('leadership.assertHeld();', '')],
    by: { scenario: 'an assigner that was paused in mid-round writes no plan' },
  },
  {
    number: 203,
    name: 'a retry waits for a time set by a wrong clock',
    breaks: 'all tasks have ended',
    patches: [at('lib/tasks/workforce/store/due.ts')("(delay !== '!' && at > now + maxBackoffMs(delay))", 'false')],
    by: { scenario: 'a retry scheduled by a clock that is an hour ahead does not wait an hour' },
  },
  {
    number: 204,
    name: 'ordered tasks are in the index',
    breaks: 'S23',
    patches: [groups('{ ...submission, ordered: true }', '{ ...submission, ordered: false }')],
    by: { scenario: 'ordered tasks run in submission order, regardless of clocks, keys and failures' },
  },
  {
    number: 205,
    name: 'a group leaves the index although a task was added',
    breaks: 'all tasks have ended',
    patches: [groups("[is('last', seen.last), ...when]", 'when')],
    by: { scenario: 'a task is added while its group leaves the index' },
  },
  {
    number: 206,
    name: 'a task is added to a group that has left the index',
    breaks: 'all tasks have ended',
    patches: [groups("[present('due'), ...when]", 'when')],
    by: { scenario: 'a group leaves the index while a task is added' },
  },
  {
    number: 207,
    name: 'a group is not advanced past a task that another worker ended',
    breaks: 'all tasks have ended',
    patches: [runner("taken.is !== 'later' &&", "taken.is !== 'later' && taken.is !== 'gone' &&")],
    by: { scenario: 'a worker crashes between ending a task and advancing its group' },
  },
  {
    number: 208,
    name: 'a group does not yield to waiting tasks',
    breaks: 'the other task was not the last',
    patches: [
      queue('isOwn: true, since: this.effects.clock.now().wall }', 'isOwn: true, since: 0 }'),
      queue('[...lane.waiting.filter(({ due }) => !due.equals(task.due)), offered]', '[offered, ...lane.waiting]'),
    ],
    by: { scenario: 'a long group yields to other work, and does not wait for the index' },
  },
  {
    number: 209,
    name: 'submissions to a group do not wait for each other',
    breaks: 'all have failed',
    patches: [
      at('lib/tasks/workforce/submit/submission.ts')('Promise.resolve(appending.get(group))', 'Promise.resolve()'),
    ],
    by: { scenario: 'a failed submission is not overtaken by those queued behind it' },
  },
  {
    number: 210,
    name: 'an unresponsive worker keeps its lanes while it is a member',
    breaks: 'a has all',
    patches: [assigner('!heartbeats.isUnchangedForLease(entry, now) && ', '')],
    by: { scenario: 'the lanes of workers that crashed together move while the brake keeps them as members' },
  },
  {
    number: 2030,
    name: "a list's transaction has no conditions",
    breaks: 'S16',
    patches: [
      groups(
        'updates.map((Update) => ({ Update }))',
        'updates.map((one) => ({ Update: entrants.length > 1 ? { ...one, ConditionExpression: undefined } : one }))',
      ),
    ],
    by: { scenario: "a list's transaction stores each task once and in order if it lands after its tasks have run" },
  },
  {
    number: 2031,
    name: "a list's transaction counts as stored although it has failed",
    breaks: 'all tasks have ended',
    patches: [
      at('lib/tasks/workforce/submit/submission.ts')(
        'tasks.length, send))) return false;',
        'tasks.length, send))) return true;',
      ),
    ],
    by: { scenario: "a list's transaction stores each task once and in order if it is lost" },
  },
  {
    number: 2032,
    name: "a list's transaction appends its tasks in reverse",
    breaks: 'which precedes it in its list',
    patches: [groups('[...tasks].map(', '[...tasks].reverse().map(')],
    by: { scenario: 'workforces under random faults' },
  },
  {
    number: 400,
    name: 'a request has no deadline of its own',
    breaks: 'it owns its lanes',
    patches: [at('lib/dynamo/send.ts')('if (timeoutMs !== undefined) {', 'if (false) {')],
    by: { scenario: 'a read of the plan never ends: the worker gives it up and runs its tasks' },
  },
  {
    number: 401,
    name: 'polling the plan ends in a TypeError, which is caught and reported',
    breaks: 'failed unexpectedly with TypeError',
    patches: [session('lastAck = ack;', 'lastAck = ack; ack.no.such;')],
    by: { scenario: 'a read of the plan never ends: the worker gives it up and runs its tasks' },
  },
  {
    number: 470,
    name: 'a worker polls only its own lanes',
    breaks: 'no short task waits',
    patches: [claimants('claimants.workers.has(plan!.lanes[lane]!.owner!)', 'plan!.lanes[lane]!.owner === me')],
    by: { scenario: 'the last worker with a free slot takes the tasks of every lane' },
  },
  {
    number: 471,
    name: 'the claim of a listed worker is taken over',
    breaks: 'S17',
    patches: [
      take("if (await isRunningElsewhere(context, me, task)) return { is: 'elsewhere', worker: worker! };", ''),
    ],
    by: { scenario: 'workers join and close beside long tasks' },
  },
  {
    number: 472,
    name: 'a claim is taken over on a plan that was read before the claim',
    breaks: 'S17',
    patches: [take('(await untilAnswered(context, me.lease.revoked, () => me.readPlan())) === undefined', 'false')],
    by: { scenario: "a new worker's claim is seen before the plan that lists it" },
  },
  {
    number: 473,
    name: 'the token does not rise when a worker is lost',
    breaks: 'S17',
    patches: [claimants('|| hasLostWorker ?', '?')],
    by: { scenario: 'workers crash while running tasks: each task has one result' },
  },
  {
    number: 474,
    name: 'a closing worker is removed while its tasks still run',
    breaks: 'S17',
    patches: [
      claimants('ack.hasTasks === true;', '(ack.hasTasks === true && ack.ackedRevision < 1e9);'),
      claimants('|| hasLostWorker ?', '?'),
    ],
    by: { scenario: 'workers join and close beside long tasks' },
  },
  {
    number: 475,
    name: 'a worker is removed before its membership has ended',
    breaks: 'S25',
    patches: [
      assigner(
        'isReady, hasEnded }',
        'isReady, hasEnded: (worker) => hasEnded(worker) || !members.get(incarnationOf(worker))?.record.holder }',
      ),
    ],
    by: { scenario: 'a superseded worker keeps its tasks for as long as it may be unaware' },
  },
  {
    number: 476,
    name: 'a running task keeps its first token',
    breaks: "the running task has the pool's token",
    patches: [running('else if (hasLost === false) this.#token = Math.max(this.#token, token);', '')],
    by: { scenario: "another worker's death does not fence off a running task" },
  },
  {
    number: 477,
    name: 'a task that is handed back keeps its index key',
    breaks: 'the claim is refused',
    patches: [claim('next.due.distinctFrom(due)', 'next.due')],
    by: { scenario: 'a duplicated claim lands after its task was handed back' },
  },
  {
    number: 478,
    name: 'a hung task keeps its worker from enlisting again',
    breaks: 'the other slot works',
    patches: [at('lib/tasks/workforce/lanes/holder.ts')('await anySet(session.lease.revoked);', 'await ended;')],
    by: { scenario: 'a hung task costs one slot, also after an outage' },
  },
  {
    number: 479,
    name: 'a process in a crash loop gets lanes',
    breaks: 'the healthy workers keep all lanes',
    patches: [assigner('isCrashLoop && isNew', 'false && isNew')],
    by: { scenario: 'a process in a crash loop takes no lanes after its first crash' },
  },
  {
    number: 480,
    name: 'quiet lanes are queried only when the doorbell rings',
    breaks: 'it starts',
    patches: [queue('{ own: 30, other: 300 }', '{ own: 1e9, other: 1e9 }')],
    by: { scenario: 'a task is found although the doorbell did not ring' },
  },
  {
    number: 481,
    name: 'a group advances while the handler of its cancelled task runs elsewhere',
    breaks: 'z waits',
    patches: [groups("head?.state === 'cancelled' && ", 'false && ')],
    by: { scenario: "a group waits for a cancelled task's handler, and skips cancelled tasks that have not started" },
  },
  {
    number: 1953,
    name: 'a lone assigner waits for its next heartbeat',
    breaks: 'it is quick',
    patches: [assigner('return void leadership.resign();', 'return;')],
    by: { file: HAND_OVER, test: 'a lone idle worker shuts down in half a second' },
  },
  {
    number: 1954,
    name: 'a closing assigner resigns although another member may be starting a worker',
    breaks: 'the lanes move within a poll',
    patches: [assigner('hasOtherMembers: entries.some(', 'hasOtherMembers: false && entries.some(')],
    by: { file: HAND_OVER, test: 'a closing assigner gives lanes to a member whose worker is just starting' },
  },
  {
    number: 1955,
    name: 'a closing assigner resigns although other workers remain',
    breaks: 'the lanes move within a poll',
    patches: [assigner('hasWorkerClosed && !hasOtherMembers && !hasWorkers', 'hasWorkerClosed')],
    by: { file: HAND_OVER, test: 'a closing assigner moves the lanes of a worker that closes after it' },
  },
];
