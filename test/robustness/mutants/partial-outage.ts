/** Mutants of what keeps clients through lasting failures, and of what still ends the dead ones. */
import { at, type Mutant } from './mutant.js';

const disruptions = at('lib/cells/cell/liveness/disruptions.ts');
const restarts = at('lib/cells/cell/liveness/restarts.ts');
const liveness = at('lib/cells/cell/liveness/liveness.ts');
const keeper = at('lib/cells/cell/leases/keeper.ts');
const persistentLog = at('lib/cells/cell/storage/persistent-log.ts');

export const PARTIAL_OUTAGE_MUTANTS: readonly Mutant[] = [
  {
    number: 930,
    name: 'an interruption does not restart a lease',
    breaks: 'C18',
    patches: [keeper('Math.max(this.#restartedEnd(timer), graceEndsAt)', 'Math.max(endsAt, graceEndsAt)')],
    by: { scenario: 'the registry: 10, 50 and 90 % of slow answers, for one gateway and for all' },
  },
  {
    number: 931,
    name: 'a gateway does not tell the others that it fails its clients',
    breaks: 'C18',
    patches: [at('lib/cells/gateway/disruption-notices.ts')('this.#toldAt = now;', 'return;')],
    by: { scenario: 'sessions: 10, 50 and 90 % of slow answers, for one gateway and for all' },
  },
  {
    number: 932,
    name: 'a lease ends while its renewal waits for the table',
    breaks: 'C18',
    patches: [disruptions('const MAX_DELAY_LEASES = 2;', 'const MAX_DELAY_LEASES = 0;')],
    by: { scenario: 'etcd: 10, 50 and 90 % of throttling, for one gateway and for all' },
  },
  {
    number: 933,
    name: 'interruptions keep a dead client for ever',
    breaks: 'C19',
    patches: [restarts('const MAX_EXTENSION_MS = 120_000;', 'const MAX_EXTENSION_MS = 1e9;')],
    by: { scenario: 'etcd: dead clients go while a gateway keeps flapping' },
  },
  {
    number: 934,
    name: 'a slow request is not hedged',
    breaks: 'gateways keep their leases',
    patches: [persistentLog('if (hedges) plan(', 'if (false) plan(')],
    by: { scenario: 'sessions: 10, 50 and 90 % of slow answers, for one gateway and for all' },
  },
  {
    number: 935,
    name: 'a gateway that still reaches the table refuses stale reads',
    breaks: 'stale reads are answered',
    patches: [at('lib/cells/gateway/isolation.ts')(' || disruptions?.reachesTable', '')],
    by: { scenario: 'the registry: 10, 50 and 90 % of slow answers, for one gateway and for all' },
  },
  {
    number: 936,
    name: 'a gateway whose requests hang sends no more of them before it counts as cut off',
    breaks: 'C18',
    patches: [persistentLog('retries && disruptions.isNearlyCutOff', 'false')],
    by: { scenario: 'etcd: a gateway that cannot relay keeps its clients while 45 requests in a row hang' },
  },
  {
    number: 1668,
    name: 'every crash restarts an orphaned session',
    breaks: 'C19',
    patches: [liveness("renewal: 'retried'", "renewal: 'single'")],
    by: { scenario: 'a crash loop restarts an orphaned session only once' },
  },
  {
    number: 1740,
    name: 'only the crash of its own gateway restarts a session',
    breaks: 'C18',
    patches: [liveness('}, disruptions.ages,', '}, { ...disruptions.ages, crash: Number.POSITIVE_INFINITY },')],
    by: { scenario: 'a crash during a deployment expires only dead clients, with an old gateway' },
  },
  {
    number: 1741,
    name: 'a crash restarts the sessions of a gateway that serves',
    breaks: 'C19',
    patches: [liveness('if (!isDisconnected && !isOrphaned)', 'if (false)')],
    by: { scenario: 'the crash of another gateway does not restart a session whose own gateway serves' },
  },
  {
    number: 1742,
    name: 'a replacement gateway does not know that a crash has restarted a session',
    breaks: 'C18',
    patches: [disruptions('{ crash: crashMs,', '{ crash: undefined,')],
    by: {
      scenario:
        'a crash during a deployment expires only dead clients, with a replacement that joins after the eviction',
    },
  },
  {
    number: 1669,
    name: 'a new gateway times an orphaned session from the start',
    breaks: 'C19',
    patches: [liveness('orphanAgesMs.get(found) ?? 0', '0')],
    by: { scenario: 'sessions: dead clients go although the only gateway crashes every 5 s' },
  },
  {
    number: 1670,
    name: 'a gateway that may not write keeps postponing expiries',
    breaks: 'C19',
    patches: [at('lib/cells/gateway/disruption-notices.ts')(' || disruptions.denials.areLasting', '')],
    by: { scenario: 'etcd: a gateway that may not write holds up no expiry, and is out of service' },
  },
  {
    number: 1663,
    name: 'a new gateway knows of no earlier failure',
    breaks: 'E5',
    patches: [disruptions('if (at <= this.#any[kind]) continue;', 'continue;')],
    by: { scenario: 'a new gateway knows that a crash has restarted a lease' },
  },
  {
    number: 1664,
    name: 'a new gateway promises the time that the ticks have missed',
    breaks: 'E5',
    patches: [keeper('gateways.size > 1 ? timer.unrecordedMs : 0', '0')],
    by: { scenario: 'a new gateway promises no more time than an older one grants' },
  },
  {
    number: 1665,
    name: 'a gateway that dies young records no time',
    breaks: 'C19',
    patches: [keeper('this.#isSuccessor = table.size > 0;', '')],
    by: { scenario: 'etcd: dead clients go although the only gateway crashes every 5 s' },
  },
  {
    number: 1666,
    name: 'a TTL check outlasts only one crash',
    breaks: 'C18',
    patches: [restarts("renewal === 'single' ? failure : interruption", 'interruption')],
    by: { scenario: 'a TTL check outlasts crashes that take one renewal after the other' },
  },
  {
    number: 1667,
    name: 'each new gateway engages the brake anew',
    breaks: 'D7',
    patches: [at('lib/cells/registry/server/brake.ts')('engagedAt ?? now - overdueMs', 'engagedAt')],
    by: { scenario: 'the brake ends its hold although no gateway lives as long' },
  },
];
