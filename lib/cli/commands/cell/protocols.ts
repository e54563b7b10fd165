/** The protocols that the CLI offers. A new protocol adds its line here and in `lib/names/protocols.ts`. */
import { Option } from 'commander';
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import type { Site } from '../../../cells/cell/recovery/survey.js';
import type { Sender } from '../../../dynamo/send.js';
import { DEFAULT_PROTOCOL, type ProtocolName } from '../../../names/protocols.js';
import type { CommandCall } from '../../command.js';
import { etcdCli } from './etcd.js';
import type { ProtocolCli } from './protocol-cli.js';
import { registryCli } from './registry.js';
import { zookeeperCli } from './zookeeper.js';

export const PROTOCOL_CLIS: Readonly<Record<ProtocolName, ProtocolCli>> = {
  zookeeper: zookeeperCli,
  etcd: etcdCli,
  registry: registryCli,
};

export interface ProtocolFlags {
  readonly protocol: ProtocolName;
}

export const protocolOption = (): Option =>
  new Option('--protocol <name>', 'the protocol of a new cell; an existing cell has its own')
    .choices(Object.keys(PROTOCOL_CLIS))
    .default(DEFAULT_PROTOCOL);

/**
 * The protocol that a cell's head item records, or undefined if the cell does not exist.
 * @throws TenureError `NewerFormat` for a protocol that this release lacks
 */
export async function storedProtocol(
  { client, tableName }: { readonly client: Sender; readonly tableName: string },
  name: string,
): Promise<ProtocolName | undefined> {
  const { findHead } = await import('../../../cells/cell/storage/dynamodb.js');
  const head = await findHead({ client, tableName, name });
  if (head === undefined) return undefined;
  const known = await protocolOfMachine(head.machine);
  if (known !== undefined) return known.protocol;
  const message = `Cell ${show(name)} runs ${show(head.machine)}, which this release does not know. Update Tenure.`;
  throw new TenureError('NewerFormat', message);
}

/** Finds a state machine by its name. */
export async function protocolOfMachine(name: string) {
  for (const [protocol, { load }] of Object.entries(PROTOCOL_CLIS)) {
    const { machine, inspector } = await load();
    if (machine.name === name) return { protocol: protocol as ProtocolName, machine, inspector };
  }
  return undefined;
}

/** The state machine that a head item names, and a count of what clients have put into one of its states. */
export const storedMachine: Site['protocolOf'] = async (head) => {
  const known = await protocolOfMachine(head.machine);
  const message = `The cell runs ${show(head.machine)}, which this release does not know. Update Tenure.`;
  if (known === undefined) throw new TenureError('NewerFormat', message);
  const { machine, inspector } = known;
  const keysIn = (state: unknown): number =>
    inspector.size(state).nodes + ('instances' in inspector ? inspector.instances(state).length : 0);
  return {
    machine,
    contentOf({ state, sessions, index }) {
      let leases = 'leases' in inspector ? inspector.leases(state).size : sessions.size;
      if ('instances' in inspector) leases = inspector.sessions(state).length;
      return { keys: keysIn(state) - keysIn(machine.create()), leases, index, maxSkip: machine.maxSkip?.(state) };
    },
  };
};

/** The protocol with which to open a cell: the flag if it is set, then the cell's own, then the default. */
export async function protocolOf(call: CommandCall<ProtocolFlags>, name: string): Promise<ProtocolName> {
  const stored = call.isDefault('protocol') ? await storedProtocol(call.connection, name) : undefined;
  return stored ?? call.options.protocol;
}

/** {@link protocolOf} for a command that keeps running while the table cannot be read, and reports that by itself. */
export const protocolOrDefault = (call: CommandCall<ProtocolFlags>, name: string): Promise<ProtocolName> =>
  protocolOf(call, name).catch((error: unknown) => {
    if (isTenureError(error, 'NewerFormat')) throw error;
    return call.options.protocol;
  });
