/** Mutants of upgrades, quotas, restores and replaced tables. */
import { at, type Mutant } from './mutant.js';

const replicatedState = at('lib/cells/cell/state/replicated-state.ts');
const guard = at('lib/cells/cell/storage/table-guard.ts');
const plan = at('lib/cells/cell/recovery/plan.ts');
const cellQuota = at('lib/cells/zookeeper/machine/cell-quota.ts');

const FULL = { scenario: 'a full tree rejects growth, and lets clients free space' };
const RESERVE = { scenario: 'a full tree keeps room for small ephemeral nodes, from version 3' };
const RESTORED = { scenario: 'a restore ends all sessions, even at a running gateway' };
const LOST_TABLES = { scenario: 'cells whose tables are lost' };
const UNNOTICED = { scenario: 'a gateway joins, writes and dies with the table before another has noticed it' };
const MISSED = { scenario: 'an older gateway that has missed an upgrade stops, and writes nothing' };

export const MAINTENANCE_MUTANTS: readonly Mutant[] = [
  {
    number: 353,
    name: 'an upgrade does not wait for older gateways',
    breaks: 'C2',
    patches: [replicatedState('if (this.gatewaysBelow(entry.version).length === 0) ', '')],
    by: { scenario: 'an upgrade takes effect only when all gateways know the version' },
  },
  {
    number: 354,
    name: 'a gateway writes after an upgrade that it does not support',
    breaks: 'C2',
    patches: [replicatedState('this.slot -= 1;', ';')],
    by: MISSED,
  },
  {
    number: 355,
    name: 'a gateway skips an upgrade when it reads it again',
    breaks: 'C2',
    patches: [replicatedState('this.#checkVersion();\n    const body', 'const body')],
    by: MISSED,
  },
  {
    number: 356,
    name: 'a snapshot omits the version',
    breaks: 'one that loads it has the version',
    patches: [replicatedState('yield { version: this.version };', ';')],
    by: { scenario: 'a new cell has the version of its first gateway, also after a snapshot' },
  },
  {
    number: 357,
    name: 'the quota applies before the upgrade',
    breaks: 'QUOTAEXCEEDED',
    patches: [cellQuota('version >= 2 && ', '')],
    by: { scenario: 'a tree has no quota before the upgrade' },
  },
  {
    number: 358,
    name: 'a full tree rejects writes that shrink it',
    breaks: 'QUOTAEXCEEDED',
    patches: [cellQuota('more > 0 && ', '')],
    by: FULL,
  },
  {
    number: 550,
    name: 'the reserve applies before the upgrade',
    breaks: 'QUOTAEXCEEDED',
    patches: [cellQuota('version >= 3 && ', '')],
    by: RESERVE,
  },
  {
    number: 551,
    name: 'one session can take the whole reserve',
    breaks: 'QUOTAEXCEEDED',
    patches: [cellQuota(' || tree.countOwnedBy(session) >= FEW_NODES', '')],
    by: RESERVE,
  },
  {
    number: 359,
    name: 'a snapshot omits the quota',
    breaks: 'a restored snapshot gives the same result',
    patches: [at('lib/cells/zookeeper/machine/snapshot.ts')('yield { quota: this.quota };', ';')],
    by: FULL,
  },
  {
    number: 360,
    name: 'zxids and session ids are reused after a restore',
    breaks: 'the next session has skipped the numbers',
    patches: [replicatedState('this.index += entry.skip;', '')],
    by: RESTORED,
  },
  {
    number: 361,
    name: 'sessions outlive a restore',
    breaks: 'nothing is held',
    patches: [replicatedState('done(true, this.#endAll(at))', 'done(true)')],
    by: RESTORED,
  },
  {
    number: 362,
    name: 'sequence numbers are reused after a restore',
    breaks: 'the numbers were skipped once',
    patches: [at('lib/cells/zookeeper/machine/machine.ts')('node.created + count', 'node.created')],
    by: { scenario: 'a restore raises all sequence numbers, or changes nothing' },
  },
  {
    number: 920,
    name: 'a gateway trusts its table after a long silence',
    breaks: 'no heartbeat counts in a copy',
    patches: [guard('<= silenceMs) return;', '>= 0) return;')],
    by: { scenario: 'a table is replaced by a copy while its gateway is cut off' },
  },
  {
    number: 921,
    name: 'a gateway trusts a table that was missing',
    breaks: 'no heartbeat counts in a copy',
    patches: [guard('this.#isMissing = true;', '')],
    by: { scenario: 'a table is missing, and a copy follows at once' },
  },
  {
    number: 922,
    name: 'a command is acknowledged without a recent read of the identity',
    breaks: 'no command is acknowledged beside another cell',
    patches: [guard('? undefined : this.#confirm();', '? undefined : undefined;')],
    by: { scenario: 'another cell takes the name between two requests' },
  },
  {
    number: 923,
    name: 'a gateway takes another cell for its own',
    breaks: 'no command is acknowledged beside another cell',
    patches: [at('lib/cells/cell/storage/identity.ts')('isDeepStrictEqual(found, own.head)', 'true')],
    by: { scenario: 'another cell takes the name between two requests' },
  },
  {
    number: 924,
    name: 'a gateway drops its state for a cell that was repaired from an earlier one',
    breaks: 'it keeps its later state',
    patches: [at('lib/cells/cell/recovery/rescue.ts')(' || origin.slot < slot', '')],
    by: { scenario: 'a cell is repaired from an earlier state than a gateway has' },
  },
  {
    number: 925,
    name: "the answers to an inspection's reads do not show that the table can be reached",
    breaks: 'one answer shows that the gateway is not cut off',
    patches: [guard('this.member?.disruptions.onAnswer();', '')],
    by: { scenario: 'a table answers too few requests in a row for an inspection' },
  },
  {
    number: 1660,
    name: 'a repair that may lack writes does not skip their numbers',
    breaks: 'no number is given out twice',
    patches: [at('lib/cells/cell/recovery/continuation.ts')('(replicated, skip, clock)', '(replicated, 1, clock)')],
    by: LOST_TABLES,
  },
  {
    number: 1661,
    name: 'a repair prefers any saved state to the cell in the table',
    breaks: 'no advice loses data',
    patches: [
      plan('(cell === undefined ? latestOf(usable) : undefined)', 'latestOf(usable)'),
      at('lib/cli/commands/cell/lost-table.ts')('if (staysInPlace)', 'if (false)'),
    ],
    by: LOST_TABLES,
  },
  {
    number: 1662,
    name: 'a gateway that slept through the loss of its table vouches for its state',
    breaks: 'every claim is true',
    patches: [at('lib/cells/cell/storage/witness.ts')('> this.#maxGapMs) this.forget();', '< 0) this.forget();')],
    by: { scenario: 'a gateway sleeps through the loss of its table, within a long lease' },
  },
  {
    number: 1692,
    name: 'a repair becomes a restore without consent',
    breaks: 'no lease ends without consent',
    patches: [plan('hasLoss: doubt !== undefined || ', 'hasLoss: ')],
    by: LOST_TABLES,
  },
  {
    number: 1693,
    name: 'a repair leaves a newer state unused without consent',
    breaks: 'the operator is asked to choose',
    patches: [plan('newer, hasLoss: newer.length > 0', 'newer, hasLoss: false')],
    by: { scenario: 'clients use a new cell before the old gateway has saved its state' },
  },
  {
    number: 1690,
    name: 'a repair that keeps the sessions does not skip the numbers of an unnoticed gateway',
    breaks: 'no number is given out twice',
    patches: [at('lib/cells/cell/recovery/continuation.ts')('(replicated, machine, skip)', '(replicated, machine, 0)')],
    by: UNNOTICED,
  },
  {
    number: 1691,
    name: 'a repair rules out the writes of an unnoticed gateway',
    breaks: 'every claim is true',
    patches: [at('lib/cli/commands/cell/lost-table.ts')('Only a gateway that joined', 'No gateway that joined')],
    by: UNNOTICED,
  },
];
