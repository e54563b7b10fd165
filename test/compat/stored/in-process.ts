/** A gateway and the commands of the working tree in the test's own process, which saves seconds of CPU for each start. */
import { parseArgs } from 'node:util';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { PROTOCOL_CLIS } from '../../../lib/cli/commands/cell/protocols.js';
import { openFile } from '../../../lib/cli/commands/cell/store.js';
import { tenure } from '../../integration/cli/in-process.js';
import type { InProcess } from '../builds.js';
import { LEASE_MS } from './deployment.js';

const PORTS = ['zookeeper', 'etcd', 'consul', 'eureka'];
const FLAGS = Object.fromEntries(
  [...PORTS, 'cell', 'table', 'file', 'node', 'advertise'].map((name) => [name, { type: 'string' as const }]),
);

export const IN_PROCESS: InProcess = {
  async serve(args) {
    const { cell, table, file, node, advertise, ...values } = parseArgs({ args, options: FLAGS }).values;
    const ports = Object.fromEntries(Object.entries(values).map(([name, port]) => [name, Number(port)]));
    const cli = PROTOCOL_CLIS['zookeeper' in ports ? 'zookeeper' : 'etcd' in ports ? 'etcd' : 'registry'];
    const own = await cli.serveOptions({ ...ports, node, advertise: advertise && [advertise] }, console.error);
    const opened = file === undefined ? undefined : await openFile(file, console.error);
    const store = opened
      ? { table: opened.table }
      : { name: cell, table: { tableName: table, client: new DynamoDBClient({}) }, peers: {} };
    const gateway = await startGateway(await cli.load(), { ...own, ...store, leaseMs: LEASE_MS });
    return { addresses: gateway.addresses, end: () => gateway.close().finally(opened?.close) };
  },
  run: (args) => tenure(...args),
};
