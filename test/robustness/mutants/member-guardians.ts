/** Mutants of members' guardians and wake-ups, and of the rules that keep a quick takeover from spreading a crash. */
import { at, type Mutant } from './mutant.js';

const guardian = at('lib/simulation/election/guardian.ts');
const changes = at('lib/tasks/cluster/changes.ts');
const channel = at('lib/tasks/cluster/channel.ts');
const channels = at('lib/tasks/cluster/channels.ts');
const expiry = at('lib/tasks/cluster/expiry.ts');
const cache = at('lib/tasks/cluster/member-cache.ts');
const registrar = at('lib/tasks/cluster/registrar.ts');
const wakeUps = at('lib/tasks/cluster/wake-ups.ts');
const assign = at('lib/tasks/workforce/lanes/assign.ts');
const assigner = at('lib/tasks/workforce/lanes/assigner.ts');
const session = at('lib/tasks/workforce/lanes/session.ts');
const takeovers = at('lib/tasks/workforce/lanes/takeovers.ts');
const blame = at('lib/tasks/workforce/blame/blame.ts');

const CHAOS = { scenario: 'clusters under random faults' };
const WATCHERS = { scenario: 'watchers and discovery know of a kill, a join and a leave at once' };
const spread = (test: string) => ({ file: 'test/simulation/tasks/workforce/crash-spread.test.ts', test });

export const MEMBER_GUARDIAN_MUTANTS: readonly Mutant[] = [
  {
    number: 2300,
    name: "a member's guardian treats a stopped process as dead",
    breaks: 'S13',
    patches: [guardian('if (this.parent.alive) return;', 'if (this.parent.alive && !this.parent.frozen) return;')],
    by: CHAOS,
  },
  {
    number: 2301,
    name: 'a crash is logged as a plain expiry',
    breaks: 'S19',
    patches: [changes('hasCrashed(entry) && CRASHED', 'false && CRASHED')],
    by: CHAOS,
  },
  {
    number: 2302,
    name: 'an expiry is logged as a crash',
    breaks: 'S19',
    patches: [changes('hasCrashed(entry) && CRASHED', "record.reason !== 'resigned' && CRASHED")],
    by: CHAOS,
  },
  {
    number: 2303,
    name: 'a member starts no guardian',
    breaks: 'S13',
    patches: [channels('if (!this.#options.guardian) return undefined;', 'return undefined;')],
    by: CHAOS,
  },
  {
    number: 2304,
    name: "proven deaths use up the brake's allowance",
    breaks: 'S21',
    patches: [expiry("entry.record.reason === 'expired'", "['expired', 'crashed'].includes(entry.record.reason!)")],
    by: { scenario: 'proven deaths neither wait for the brake nor use up its allowance' },
  },
  {
    number: 2305,
    name: 'a guardian knows nobody to wake',
    breaks: 'all know of the kill',
    patches: [channels('guardian.regroup([...byAddress.values()])', 'guardian.regroup([])')],
    by: WATCHERS,
  },
  {
    number: 2306,
    name: 'the registrar wakes nobody after an append',
    breaks: 'all know of the kill',
    patches: [registrar('this.channel.wakeOthers(slot, others);', '')],
    by: WATCHERS,
  },
  {
    number: 2307,
    name: "the registrar's lease has no guardian",
    breaks: 'all know of the kill',
    patches: [channel('const { guardian, wake } = this.options;', 'const { wake } = this.options, guardian = false;')],
    by: { scenario: 'a killed registrar with a guardian is replaced at once' },
  },
  {
    number: 2308,
    name: 'discovery applies the join of a member that it has listed as ended',
    breaks: 'it does not return',
    patches: [cache(' || ended.has(member.incarnation)', '')],
    by: { scenario: 'discovery does not apply the join of a member that it has listed as ended' },
  },
  {
    number: 2309,
    name: 'discovery takes a leave for a join',
    breaks: 'L8',
    patches: [cache("what === 'left' || ended.has(member.incarnation)", 'false')],
    by: CHAOS,
  },
  {
    number: 2310,
    name: 'wake-ups have no rate limit',
    breaks: 'a burst of 20 acts',
    patches: [wakeUps('this.#isScheduled = this.#allowedAt > mono;', '')],
    by: { scenario: 'a flood of wake-ups causes few requests' },
  },
  {
    number: 2311,
    name: "a released worker's lanes wait for a lease",
    breaks: 'all lanes work',
    patches: [assign('return lease.dead || ', 'return ')],
    by: { scenario: "a killed worker's lanes continue at once" },
  },
  {
    number: 2312,
    name: 'a worker does not wake the assigner after it has acknowledged',
    breaks: 'has a lane',
    patches: [session('lastAck = ack;\n          this.#channel.wakeLeader();', 'lastAck = ack;')],
    by: { scenario: 'a join and a close move lanes at once' },
  },
  {
    number: 2313,
    name: 'takeovers never pause',
    breaks: 'the third crash waits',
    patches: [takeovers('if (retakes === 0) return 0;', 'return 0;')],
    by: spread('a poisonous lane with the defaults'),
  },
  {
    number: 2314,
    name: 'the pause stays short however many workers crash',
    breaks: 'few more processes crash',
    patches: [takeovers('retakes === 1 ? ', 'retakes > 0 ? ')],
    by: spread('a poisonous lane with a lease of 150 s'),
  },
  {
    number: 2315,
    name: "the end of a revoked lane's lease cuts the pause short",
    breaks: 'the third crash waits',
    patches: [assigner('if (paused.has(owner)) return false;', '')],
    by: spread('a poisonous lane with a short drainMs'),
  },
  {
    number: 2316,
    name: 'the count of takeovers never starts anew',
    breaks: 'a later one is taken over at once again',
    patches: [assigner('...(isOver && { retakes: 0 })', '')],
    by: spread('unrelated kills with a lease of 150000 ms'),
  },
  {
    number: 2317,
    name: "a long pause includes a new assigner's first lease",
    breaks: 'the healthy lanes work about as much',
    patches: [takeovers('retakes > 1 ? Math.max(now, this.#unguardedStartAt) : now', 'now')],
    by: spread('a poisonous lane with two workers'),
  },
  {
    number: 2318,
    name: 'a new assigner lists restarted workers at once, although the crashes go on',
    breaks: 'no more are dead',
    patches: [assigner('if (isTooEarly) return takers;', '')],
    by: spread('a bad deployment with one task at a time'),
  },
  {
    number: 2319,
    name: 'a task does not wait for the time that guardians have saved',
    breaks: 'no more are dead',
    patches: [blame('Math.max(delayMs + savedMs, crashesMs)', 'Math.max(delayMs, crashesMs)')],
    by: spread('a bad deployment with tasks that crash after a minute'),
  },
  {
    number: 2320,
    name: "a task's last starts do not wait until the crashes have stopped",
    breaks: 'no more are dead',
    patches: [blame('mayRun && isCrashing(last, now, { leaseMs }) ? ', 'false ? ')],
    by: spread('a bad deployment with 40 tasks and maxDeaths 5'),
  },
];
