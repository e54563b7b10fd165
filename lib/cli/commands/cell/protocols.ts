/** The protocols that the CLI offers. A new protocol adds its line here and in `lib/names/protocols.ts`. */
import { Option } from 'commander';
import { DEFAULT_PROTOCOL, type ProtocolName } from '../../../names/protocols.js';
import type { ProtocolCli } from './protocol-cli.js';
import { zookeeperCli } from './zookeeper.js';

export const PROTOCOL_CLIS: Readonly<Record<ProtocolName, ProtocolCli>> = {
  zookeeper: zookeeperCli,
};

export interface ProtocolFlags {
  readonly protocol: ProtocolName;
}

export const protocolOption = (): Option =>
  new Option('--protocol <name>', 'the protocol of the cell')
    .choices(Object.keys(PROTOCOL_CLIS))
    .default(DEFAULT_PROTOCOL);
