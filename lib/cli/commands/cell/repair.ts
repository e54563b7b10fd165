/** `tenure cell repair`, and the part of `tenure cell restore` that continues after a gap in the log. */
import { show } from '../../../base/errors.js';
import type { Head } from '../../../cell/dynamodb.js';
import type { Loss } from '../../../cell/repair.js';
import type { MaintenanceOptions } from '../../../gateway/maintenance.js';
import type { CommandCall } from '../../command.js';
import { Failure, usage } from '../../failure.js';
import { scanItems } from '../../scan.js';
import type { Output } from './protocol-cli.js';
import { PROTOCOL_CLIS, type ProtocolFlags, protocolOf } from './protocols.js';

type Call = CommandCall<ProtocolFlags>;

export async function repair({ name }: MaintenanceOptions, call: Call): Promise<Output> {
  const { damage, loss } = await repairCell(name, call);
  if (loss !== undefined) throw lost(call, name, damage, loss);
  const text =
    damage.length === 0
      ? 'Nothing that the cell needs is damaged.'
      : `${damage.join(' ')} The cell is repaired, and has lost nothing.`;
  return { result: { damage }, text };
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
  const { identityOf, writeIdentity } = await import('../../../cell/identity.js');
  await writeIdentity(place, { ...(await identityOf(place, head)), isRestoring: true });
  await skip!();
  return { result: loss, text: `${damage.join(' ')} ${describeLoss(loss)}` };
}

async function repairCell(name: string, call: Call) {
  const { CellRepair, repairHead } = await import('../../../cell/repair.js');
  const { client, tableName } = call.connection;
  const place = { client, tableName, name };
  const found = await repairHead(place, () => guessHead(name, call));
  if (found === undefined) throw usage(`There is no cell ${show(name)} in table ${show(tableName)}.`);
  const { head, wasDamaged } = found;
  const { machine } = await PROTOCOL_CLIS[await protocolOf(call, name)].load();
  const onWait = (why: string) => call.note(`tenure: ${why}`);
  const { damage, ...rest } = await new CellRepair(place, head, machine).repair(onWait);
  return {
    ...rest,
    place,
    head,
    damage: [...(wasDamaged ? ['The head item was missing or damaged.'] : []), ...damage],
  };
}

/** A cell that only releases 0.2 and 0.3 have served has no copy of its head, but the key of its log tells the incarnation. */
async function guessHead(name: string, call: Call): Promise<Head | undefined> {
  const { client, tableName } = call.connection;
  const { RING } = await import('../../../cell/dynamodb.js');
  const prefix = `log#${name}#`;
  const logs = new Set<string>();
  try {
    for await (const { pk } of scanItems(client, tableName, { prefix, sk: 'slot#00000', keysOnly: true }))
      logs.add(pk!.S!);
  } catch (error) {
    if ((error as Error).name !== 'AccessDeniedException') throw error;
    throw new Failure(
      `Cell ${show(name)} has no head item and no copy of it. Searching for its log needs dynamodb:Scan on table ${show(tableName)}.`,
    );
  }
  const [log, ...others] = logs;
  if (log === undefined) return undefined;
  if (others.length > 0) {
    throw new Failure(
      `Cell ${show(name)} has no head item, and there are several logs of that name: ${[...logs].map((pk) => show(pk)).join(', ')}. ` +
        'Delete the items of those that belong to earlier cells, and run the command again.',
    );
  }
  if (call.isDefault('protocol'))
    throw usage(
      `Cell ${show(name)} has no head item, which recorded its protocol. Run the command again with --protocol.`,
    );
  const { machine } = await PROTOCOL_CLIS[call.options.protocol].load();
  return { machine: machine.name, incarnation: log.slice(prefix.length), ring: RING };
}

function describeLoss({ keptSlot, keptAt, lastSlot, lastAt, commands, unreadableSlots }: Loss): string {
  const written = (at: number | undefined) => (at === undefined ? '' : `, written at ${new Date(at).toISOString()}`);
  const kept =
    keptSlot === 0
      ? 'The last complete state is the empty one.'
      : `The last complete state is that of slot ${keptSlot}${written(keptAt)}.`;
  return (
    `${kept} Everything after it is lost, up to slot ${lastSlot}${written(lastAt)}. ` +
    `Slots that cannot be read: ${unreadableSlots}. Commands of clients in the others: ${commands}.`
  );
}

const lost = ({ connection }: Call, name: string, damage: readonly string[], loss: Loss): Failure =>
  new Failure(
    `${damage.join(' ')} No gateway is running that could repair it. ${describeLoss(loss)} Put the item back from a backup, or continue ` +
      `without all that: \`tenure cell restore --cell ${name} --table ${connection.tableName} --accept-loss\`.`,
  );
