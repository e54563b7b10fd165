/** Known-bad variants of a workforce: who has a lane and until when, and what becomes of a task. */
import { at, type Mutant } from './mutant.js';

const assign = at('lib/workforce/lanes/assign.ts');
const free = at('lib/workforce/lanes/free-lane.ts');
const waits = at('lib/lease/observed-age.ts');
const authority = at('lib/workforce/lanes/authority.ts');
const dealer = at('lib/workforce/lanes/assigner.ts');
const holder = at('lib/workforce/lanes/holder.ts');
const plans = at('lib/workforce/lanes/dynamodb.ts');
const tasks = at('lib/workforce/tasks/dynamodb.ts');
const runner = at('lib/workforce/tasks/runner.ts');
const groups = at('lib/workforce/tasks/groups.ts');
const claim = at('lib/workforce/tasks/claim.ts');
const fence = at('lib/workforce/tasks/task-fence.ts');
const worker = at('lib/workforce/worker.ts');

const ANSWERS = { scenario: 'every answer about a task is lost once' };
const LATE_END = { scenario: 'a result of the dead lands when another has the task' };
const LATE_EFFECT = { scenario: 'effects of the dead land when another has done the task' };
const MOVES = { scenario: 'a lane moves only when its work has stopped' };
const BLIND = { scenario: 'a worker that cannot read the plan stops, although its heartbeats go on' };
const KILLER = { scenario: 'a task that kills its workers is dead in the end, and takes no other with it' };
const SLOW = { scenario: 'answers about the plan take long: no worker counts from them' };
const DEATHS = { scenario: 'workers die while they work: each task has one result' };

export const WORKFORCE_MUTANTS: readonly Mutant[] = [
  {
    number: 170,
    name: 'a lane is taken from a worker and given on by one plan',
    breaks: 'S14',
    patches: [assign('return stays ? lane : { ...lane, drain: rev };', 'return stays ? lane : { owner, token: rev };')],
    by: MOVES,
  },
  {
    number: 171,
    name: 'a worker says that it has stopped before it has',
    breaks: 'S14',
    patches: [holder('if (lane.isAtWork || !lane.askedBack.isSet) continue;', 'if (!lane.askedBack.isSet) continue;')],
    by: MOVES,
  },
  {
    number: 172,
    name: 'the lanes of a worker are free as soon as it leaves the cluster',
    breaks: 'S14',
    patches: [free("lease.reason === 'expired' ||", "lease.reason === 'expired' || lease.reason === 'resigned' ||")],
    by: { scenario: 'a worker that leaves the cluster stops before its lanes move' },
  },
  {
    number: 173,
    name: 'a worker has its lanes for as long as it is a member, whatever the plan says',
    breaks: 'it has stopped',
    patches: [
      authority(
        'Math.min(memberMs, leftOfLease(readAt, now, timings))',
        'Math.max(memberMs, 0 * readAt.mono * now.mono * timings.drift)',
      ),
      holder('isLost ||= isStale || ', 'isLost ||= '),
    ],
    by: BLIND,
  },
  {
    number: 174,
    name: 'the lanes of a worker are free as soon as it is revoked',
    breaks: 'S14',
    patches: [free("lease.reason === 'expired' ||", "lease.reason === 'expired' || lease.reason === 'revoked' ||")],
    by: { scenario: 'a worker that is replaced under its id keeps its lanes for as long as it may not know' },
  },
  {
    number: 175,
    name: 'the token of a lane is the term of the leader',
    breaks: 'S15',
    patches: [dealer('deal(plan.lanes, plan.rev + 1, ', 'deal(plan.lanes, leadership.term, ')],
    by: { scenario: 'a worker that leaves the cluster stops before its lanes move' },
  },
  {
    number: 176,
    name: 'a read that shows that a lane was asked back prolongs it',
    breaks: 'S14',
    patches: [
      holder(
        "else if (verdict === 'asked back') held?.askedBack.set();",
        "else if (verdict === 'asked back') { held?.askedBack.set(); held?.extend(readAt); }",
      ),
    ],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 177,
    name: 'a new leader does not wait for a lease of its own',
    breaks: 'S14',
    patches: [waits('before.get(what) ?? now', 'before.get(what) ?? { mono: now.mono - 1e6, wall: now.wall - 1e6 }')],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 178,
    name: 'a plan replaces one that its leader has not seen',
    breaks: 'S18',
    patches: [plans("is('rev', seen.rev), ", '')],
    by: { scenario: 'a plan that lands late undoes nothing' },
  },
  {
    number: 179,
    name: 'a leader that deals nothing goes on',
    breaks: 'every lane has an owner',
    patches: [worker('const healthCheck = () => dealer.isWell();', 'const healthCheck = () => dealer !== undefined;')],
    by: { scenario: 'a leader that deals nothing, whatever its heartbeats do, gives way' },
  },
  {
    number: 180,
    name: 'a task is ended by a worker that had it once',
    breaks: 'S16',
    patches: [
      tasks("[isOpen, is('attempt', attempt), ...READABLE]", "[isOpen, present('attempt'), ...READABLE]"),
      tasks('either, is, RAISED', 'either, is, present, RAISED'),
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
    name: 'a task is claimed from the worker that has its lane now',
    breaks: 'S17',
    patches: [
      tasks(
        "either(below('token', token), all(is('token', token), absent('attempt'))),",
        "either(below('token', token), absent('nothing')),",
      ),
    ],
    by: { scenario: 'a claim of the dead lands when another has the task' },
  },
  {
    number: 183,
    name: 'a task is claimed only if nobody has claimed it',
    breaks: 'all tasks have ended',
    patches: [
      tasks("either(below('token', token), all(is('token', token), absent('attempt'))),", "absent('attempt'),"),
    ],
    by: DEATHS,
  },
  {
    number: 184,
    name: 'a claim that was answered by a refusal is nobody’s',
    breaks: 'all tasks have ended',
    patches: [
      claim("const isMine = task?.state === 'open' && ", "const isMine = reply?.applied && task?.state === 'open' && "),
    ],
    by: ANSWERS,
  },
  {
    number: 185,
    name: 'a task is submitted over the one that is there',
    breaks: 'S17',
    patches: [tasks("when: [absent('pk')],", "when: [either(absent('pk'), absent('nothing'))],")],
    by: ANSWERS,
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
    name: 'a task that kills its workers is run again and again',
    breaks: 'all tasks have ended',
    patches: [claim('if (task.claims > task.maxDeaths) {', 'if (task.claims > 1e9) {')],
    by: KILLER,
  },
  {
    number: 188,
    name: 'a task at which a worker has died runs beside others',
    breaks: 'the others are done',
    patches: [claim('=> claims > maxDeaths / 2', '=> claims > 1e9 * maxDeaths')],
    by: KILLER,
  },
  {
    number: 189,
    name: 'effects are stamped with no token that tells one worker from the next',
    breaks: 'S22',
    patches: [fence('term: token, attempt', 'term: 1, attempt')],
    by: LATE_EFFECT,
  },
  {
    number: 190,
    name: 'a worker registers for lanes once, whatever becomes of its membership',
    breaks: 'it has lanes',
    patches: [holder('|| this.member.incarnation !== incarnation ||', '||')],
    by: { scenario: 'a worker loses its membership alone, and works again' },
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
    name: 'a worker reads a plan that may be an old one',
    breaks: 'S14',
    patches: [plans("Key: this.#key('plan'), ConsistentRead: true", "Key: this.#key('plan'), ConsistentRead: false")],
    by: { scenario: 'work that does not stop keeps its lane for a lease, and no longer' },
  },
  {
    number: 193,
    name: 'the table may forget a task that is open',
    breaks: 'L7',
    patches: [tasks("state: 'open',\n    token: 0,", "state: 'open',\n    expiresAt: 1,\n    token: 0,")],
    by: ANSWERS,
  },
  {
    number: 194,
    name: 'a worker has a lane from the answer on that showed it',
    breaks: 'S14',
    patches: [holder('readAt = sentAt;', 'readAt = sentAt.mono < 0 ? sentAt : clock.now();')],
    by: SLOW,
  },
  {
    number: 196,
    name: 'a worker that stops gives back nothing until all its work has ended',
    breaks: 'the other has',
    patches: [holder('if (isEnding) return {', 'if (isEnding && this.#lanes.size === 0) return {')],
    by: { scenario: 'a worker that is stopped ends what is running, and its other lanes do not wait for that' },
  },
  {
    number: 197,
    name: 'a leader asks a worker for the lanes on which it ends its work',
    breaks: 'it was begun once',
    patches: [assign('|| isLeaving(lane.owner!)', '|| (false && isLeaving(lane.owner!))')],
    by: { scenario: 'a worker that is stopped ends what is running, and its other lanes do not wait for that' },
  },
  {
    number: 198,
    name: 'a worker gets lanes although it cannot read their tasks',
    breaks: 'a has all',
    patches: [runner('() => context.tasks.due(0, 0, 1)', 'async () => {}')],
    by: { scenario: 'a worker that cannot read the tasks gets no lanes' },
  },
  {
    number: 199,
    name: 'a worker begins all that it has found before it looks again',
    breaks: 'it is done',
    patches: [runner('lookedAt > pollMs', 'lookedAt > 1e9')],
    by: { scenario: 'what is urgent does not wait until all is done that was found before it' },
  },
  {
    number: 200,
    name: 'a task that the index shows twice is run twice at once',
    breaks: 'it was begun once',
    patches: [runner('if (!this.#busy.has(titleOf(one))) void', 'void')],
    by: { scenario: 'the index shows a task twice: where it was, and where it is' },
  },
  {
    number: 201,
    name: 'a word of a worker replaces a later one',
    breaks: 'a has all',
    patches: [plans("either(absent('pk'), below('nth', nth))", "either(absent('pk'), below('nth', 1e9 + nth))")],
    by: { scenario: 'a worker has stopped, and its first word arrives after its last' },
  },
  {
    number: 202,
    name: 'a leader deals although it leads no more',
    breaks: 'a writes no plan',
    patches: [dealer('leadership.assertHeld();', '')],
    by: { scenario: 'a leader that stood still while it dealt deals no more' },
  },
  {
    number: 203,
    name: 'a task that has failed waits for the time that a wrong clock gave it',
    breaks: 'all tasks have ended',
    patches: [
      at('lib/workforce/tasks/store.ts')("(waits !== '!' && at > now + longestPauseMs(Number(waits)))", 'false'),
    ],
    by: { scenario: 'a task fails under a clock that is an hour ahead, and waits no hour' },
  },
  {
    number: 204,
    name: 'ordered tasks are in the index',
    breaks: 'S23',
    patches: [groups(', lane: undefined', '')],
    by: { scenario: 'ordered tasks run as they were submitted, whatever clocks, keys and failures suggest' },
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
    name: 'a group stays behind a task that another worker has ended',
    breaks: 'all tasks have ended',
    patches: [runner('group && (await', 'outcome && group && (await')],
    by: { scenario: 'a worker dies between the end of a task and the move of its group' },
  },
  {
    number: 208,
    name: 'a group keeps its turn while others wait',
    breaks: 'the other task was not the last',
    patches: [runner(' && this.#turns.hasWaiters', ' && false')],
    by: { scenario: 'a long group gives way to other work, and does not wait for the index' },
  },
  {
    number: 209,
    name: 'submissions to a group do not wait for each other',
    breaks: 'all have failed',
    patches: [at('lib/workforce/tasks/submission.ts')('Promise.resolve(appending.get(group))', 'Promise.resolve()')],
    by: { scenario: 'a submission that fails is not overtaken by those behind it' },
  },
  {
    number: 210,
    name: 'a silent worker keeps its lanes for as long as it is a member',
    breaks: 'a has all',
    patches: [dealer('!sightings.isStill(entry, now) && ', '')],
    by: { scenario: 'the lanes of workers that died together move, while the brake keeps them as members' },
  },
];
