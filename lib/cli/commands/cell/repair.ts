/** `tenure cell repair`, and the part of `tenure cell restore` that continues after a gap in the log. */
import { advisedForCell } from '../../../base/advised-command.js';
import { realClock } from '../../../base/clock.js';
import { formatDuration } from '../../../base/durations.js';
import { show } from '../../../base/errors.js';
import { quoted } from '../../../base/shell.js';
import { CellRepair, type Loss, repairHead } from '../../../cells/cell/recovery/repair.js';
import { removeRescue } from '../../../cells/cell/recovery/rescue.js';
import { HEAD_DAMAGE, type Site } from '../../../cells/cell/recovery/survey.js';
import { type Head, logPartitionOf, RING } from '../../../cells/cell/storage/dynamodb.js';
import { identityOf, readOwnItems, writeIdentity } from '../../../cells/cell/storage/identity.js';
import { type CellPlace, commandFor } from '../../../cells/cell/storage/place.js';
import { commandPace } from '../../../cells/cell/writing/command-pace.js';
import { scanItems } from '../../../dynamo/scan.js';
import type { CommandCall } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { Failure, usage } from '../../failure.js';
import { tableFlags } from '../../output/command-lines.js';
import { type RepairJob, repairOrContinue } from './lost-table.js';
import { describePosition } from './plan-text.js';
import type { Output, Report } from './protocol-cli.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOf, storedMachine } from './protocols.js';
import { discardState, listStates, noCell, statesAhead } from './saved-states.js';
import type { BudgetFlags } from './write-budget.js';

type Call<Flags = unknown> = CommandCall<ProtocolFlags & BudgetFlags & Flags>;

export interface RepairFlags extends ProtocolFlags, BudgetFlags {
  readonly from?: string;
  readonly skip: number;
  readonly list?: boolean;
  readonly discard?: string;
  readonly dryRun?: boolean;
  readonly acceptLoss?: boolean;
}

/** The options that a suggested command repeats, besides those that choose the table. */
const REPEATED = ['skip', 'protocol', 'writeBudget'] as const;

function siteOf({ connection: { client, tableName }, options }: CommandCall<BudgetFlags>, name: string): Site {
  const pace = commandPace(realClock, options.writeBudget);
  return { place: { client, tableName, name }, clock: realClock, pace, protocolOf: storedMachine };
}

export async function repair(name: string, call: CommandCall<RepairFlags>): Promise<Report> {
  const { options } = call;
  const site = siteOf(call, name);
  const repeated = REPEATED.filter((key) => options[key] !== undefined && !call.isDefault(key)).map(
    (key) => ` --${key.replace('B', '-b')} ${quoted(String(options[key]))}`,
  );
  const job: RepairJob = {
    ...site,
    from: options.from,
    skip: options.skip,
    skipGrowsWithAge: call.isDefault('skip'),
    isDryRun: options.dryRun === true,
    note: call.note,
    warn: call.warn,
    consents: async (question) => options.acceptLoss || (process.stdin.isTTY && confirmed('The repair', question)),
    command: (flags) =>
      `tenure cell repair ${flags} --cell ${name}${tableFlags({ ...options, table: site.place.tableName })}${repeated.join('')}`,
    guessHead: () => guessHead(name, call),
    findLogs: async () => (await findLogs(name, call)) ?? [],
    refuseIfServed: () =>
      refuseIfServed(call, site.place, 'Keep the gateways that have stopped serving. Nothing was changed.'),
    async repairInPlace() {
      const { damage, loss } = await repairCell(name, call);
      if (loss !== undefined) throw lost(call, name, damage, loss);
      return damage;
    },
  };
  if (options.list) return listStates(site);
  return options.discard === undefined ? repairOrContinue(job) : discardState(job, options.discard);
}

/** Refuses to prefer a backup to later states that gateways have saved, unless it may. Returns a function that deletes those. */
export async function giveUpLaterStates(name: string, call: Call, acceptsLoss: boolean): Promise<() => Promise<void>> {
  const site = siteOf(call, name);
  const { place, pace } = site;
  const states = await statesAhead(site);
  if (!acceptsLoss && states.length > 0) {
    throw new Failure(
      `A gateway that lost its table has saved a state of cell ${show(name)}, which may be later than the backup. Keep it ` +
        `running, and run ${commandFor('repair', place)}. To restore the backup all the same, stop the gateway ` +
        'and add --accept-loss. Nothing was changed.',
    );
  }
  return async () => {
    for (const state of states) await removeRescue(place, state, pace);
  };
}

/** Repairs what it can before a restore. Returns what was given up, if anything. */
export async function repairOrSkip(
  name: string,
  call: Call,
  acceptsLoss: boolean,
): Promise<(Output & { result: Loss }) | undefined> {
  const { damage, loss, skip, place, head } = await repairCell(name, call);
  if (loss === undefined) return undefined;
  if (!acceptsLoss) throw lost(call, name, damage, loss);
  await writeIdentity(place, { ...(await identityOf(place, head)), isRestoring: true });
  await skip!();
  return { result: loss, text: `${damage.join(' ')} ${describeLoss(loss)}` };
}

/** @throws Failure if a gateway writes to the log of the cell that the table has under this name */
export async function refuseIfServed(call: CommandCall<BudgetFlags>, place: CellPlace, advice: string): Promise<void> {
  const found = await readOwnItems(place);
  const head = found.stored?.head ?? found.head;
  if (head === undefined || found.stored?.isDeleting) return;
  const onWait = (ms: number) =>
    call.note(`tenure: Watching the log for a running gateway, for ${formatDuration(ms)}.`);
  const { machine } = await storedMachine(head);
  if (!(await new CellRepair(siteOf(call, place.name), head, machine).isServed(onWait))) return;
  throw usage(
    `A gateway is serving cell ${show(place.name)} in table ${show(place.tableName)}. ${advice} If this is the cell to ` +
      'discard, stop the gateways that serve it, and run the command again.',
  );
}

async function repairCell(name: string, call: Call) {
  const site = siteOf(call, name);
  const { place } = site;
  const found = await repairHead(place, () => guessHead(name, call));
  if (found === undefined) throw noCell(place);
  const { head, wasDamaged } = found;
  const { machine } = await PROTOCOL_CLIS[await protocolOf(call, name)].load();
  const onWait = (why: string) => call.note(`tenure: ${why}`);
  const { damage, ...rest } = await new CellRepair(site, head, machine).repair(onWait);
  return { ...rest, place, head, damage: wasDamaged ? [HEAD_DAMAGE, ...damage] : damage };
}

/** The incarnations that have a log. Undefined if the role may not scan the table. */
async function findLogs(name: string, { connection: { client, tableName } }: Call): Promise<string[] | undefined> {
  const prefix = `log#${name}#`;
  const incarnations: string[] = [];
  try {
    for await (const { pk } of scanItems(client, tableName, { prefix, sk: 'slot#00000', keysOnly: true }))
      incarnations.push(pk!.S!.slice(prefix.length));
  } catch (error) {
    if ((error as Error).name === 'AccessDeniedException') return undefined;
    throw error;
  }
  return incarnations;
}

/** A cell that only releases 0.2 and 0.3 have served has no copy of its head, but the key of its log tells the incarnation. */
async function guessHead(name: string, call: Call): Promise<Head | undefined> {
  const { tableName } = call.connection;
  const logs = await findLogs(name, call);
  if (logs === undefined) {
    throw new Failure(
      `Cell ${show(name)} has no head item and no copy of it. Searching for its log needs dynamodb:Scan on table ${show(tableName)}.`,
    );
  }
  const [log, ...others] = logs;
  if (log === undefined) return undefined;
  if (others.length > 0) {
    throw new Failure(
      `Cell ${show(name)} has no head item, and there are several logs of that name: ${logs.map((one) => show(logPartitionOf(name, one))).join(', ')}. ` +
        'Keep any running gateway. Back the table up, delete the items of the logs of earlier cells, and run the command again.',
    );
  }
  if (call.isDefault('protocol'))
    throw usage(
      `Cell ${show(name)} has no head item, which recorded its protocol. Run the command again with --protocol.`,
    );
  const { machine } = await PROTOCOL_CLIS[call.options.protocol].load();
  return { machine: machine.name, incarnation: log, ring: RING };
}

function describeLoss({ keptSlot, keptAt, lastSlot, lastAt, commands, unreadableSlots }: Loss): string {
  const kept = keptSlot === 0 ? 'the empty one' : `that of ${describePosition({ slot: keptSlot, at: keptAt })}`;
  const span = keptAt && lastAt ? `: the writes of ${formatDuration(Math.max(0, lastAt - keptAt))}` : '';
  return (
    `The last complete state is ${kept}. Everything after it is lost, up to ${describePosition({ slot: lastSlot, at: lastAt })}${span}. ` +
    `Slots that cannot be read: ${unreadableSlots}. Commands of clients in the others: ${commands}.`
  );
}

const lost = ({ connection }: Call, name: string, damage: readonly string[], loss: Loss): Failure =>
  new Failure(
    `${damage.join(' ')} No gateway is running that could repair it. ${describeLoss(loss)} Put the item back from a backup, or continue ` +
      `without all that: ${advisedForCell('restore --accept-loss', { cell: name, table: connection.tableName })}.`,
  );
