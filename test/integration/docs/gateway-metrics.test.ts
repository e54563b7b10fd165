import { expect, onTestFinished, test } from 'vitest';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../lib/cells/zookeeper/protocol.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { tableAt } from '../../support/markers.mjs';
import { freshTable } from '../../support/table.js';

ignoreStalls();

test("the manual lists the metrics of a cell's health", async () => {
  const { tableName, client } = await freshTable();
  const options = { table: { tableName, client }, leaseMs: 20_000, admin: { port: 0 }, zookeeper: { port: 0 } };
  const gateway = await startGateway(zookeeperProtocol, options);
  onTestFinished(() => gateway.close());
  const samples = await (await fetch(`${gateway.adminUrl}/metrics`)).text();
  const reported = samples.match(/^cell_(?!quota|leases|history)\w+(?= )/gm)!;
  const listed = tableAt('gateway-metrics').match(/(?<=`)cell_\w+(?=`)/g);
  expect(new Set(listed)).toEqual(new Set(reported));
});
