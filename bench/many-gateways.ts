/** Measures the cost of more gateways: with real processes on a local engine, and on a model of DynamoDB in virtual time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { setRoot, VirtualCell } from '../test/support/virtual-cell.js';
import { Gateway } from './gateway-process.js';
import type { Options } from './options.js';
import { bundle, describeSetting, FASTEST_ENGINE, load, type Setting } from './setup.js';
import { spread } from './statistics.js';
import { table, whole } from './table.js';
import { writesPerSecond } from './zookeeper-client.js';

/** Writes per second with one gateway, and with five. */
interface Rates {
  readonly lone: { readonly one: number; readonly atWriter: number; readonly atFollower: number };
  readonly busy: { readonly one: number; readonly five: number };
}

interface Modelled extends Rates {
  readonly putsPerSlot: number;
  readonly idleUnits: number;
  readonly droppedByLargeWrites: number;
}

export interface ManyGateways {
  readonly setting: Setting;
  readonly real: Rates;
  readonly connected: Modelled;
  readonly unconnected: Modelled;
}

/** The writes in flight of a busy cell. */
const OUTSTANDING = 100;
const MODEL_MS = 5_000;

export async function manyGateways(
  { quick, engine: asked }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<ManyGateways> {
  const program = await bundle('gateway-program');
  await bundle('../lib/cells/zookeeper/snapshot-program');
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  const dynamo = engineClient(engine.endpoint);
  const cellOf = async (tableName: string, size: number) => {
    await createTable({ client: dynamo, tableName, stream: false });
    const ports: number[] = [];
    while (ports.length < size) ports.push((await Gateway.start(program, engine.endpoint, { tableName })).port);
    return ports;
  };
  let real: Rates;
  try {
    log('one gateway and five ...');
    const one = await cellOf('one', 1);
    const five = await cellOf('five', 5);
    await sleep(1_000); // until they have found their writer
    real = await realRates(one[0]!, five, quick ? 1 : 5);
    setting.load.after = load();
  } finally {
    dynamo.destroy();
    await Gateway.endAll();
    await engine.stop();
  }
  log('a model of the table ...');
  return { setting, real, connected: await modelled(true), unconnected: await modelled(false) };
}

/** The cells take turns, and the first round is warm-up. */
async function realRates(one: number, five: readonly number[], rounds: number): Promise<Rates> {
  let runs = 0;
  const rate = async (ports: readonly number[], outstanding: number, count: number) => {
    runs += 1;
    const each = (port: number, n: number) =>
      writesPerSecond(port, `/run-${runs}-${n}`, outstanding / ports.length, count / ports.length);
    return Math.min(...(await Promise.all(ports.map(each)))) * ports.length;
  };
  const rows: number[][] = [];
  while (rows.length <= rounds) {
    rows.push([
      await rate([one], 1, 500),
      await rate(five.slice(0, 1), 1, 500),
      await rate(five.slice(-1), 1, 500),
      await rate([one], OUTSTANDING, 10_000),
      await rate(five, OUTSTANDING, 10_000),
    ]);
  }
  const median = (column: number) => spread(rows.slice(1).map((row) => row[column]!))!.p50;
  return {
    lone: { one: median(0), atWriter: median(1), atFollower: median(2) },
    busy: { one: median(3), five: median(4) },
  };
}

async function modelled(isConnected: boolean): Promise<Modelled> {
  const start = (gateways: number) => VirtualCell.start({ gateways, isConnected });
  const small = () => setRoot(Buffer.from('x'));
  const rate = async (gateways: number, at: readonly number[]) => {
    const on = await start(gateways);
    const clients = at.map((n) => on.client(on.gateways[n]!, small));
    await on.pass(MODEL_MS);
    return (1_000 * clients.reduce((sum, { writes }) => sum + writes, 0)) / MODEL_MS;
  };
  const spreadOver = (gateways: number) => Array.from({ length: OUTSTANDING }, (_, n) => n % gateways);

  const ten = await start(10);
  for (let n = 0; n < 200; n += 1) {
    ten.world.random.pick(ten.gateways).cell.write(0, small(), () => {});
    await ten.pass(ten.world.random.between(0, 200));
  }
  const idle = await start(100);
  await idle.pass(MODEL_MS);
  const large = await start(3);
  for (let n = 0; n < 20; n += 1) large.client(large.gateways[0]!, () => setRoot(large.randomBytes(100_000)));
  await large.pass(6 * MODEL_MS);
  return {
    lone: { one: await rate(1, [0]), atWriter: await rate(5, [0]), atFollower: await rate(5, [4]) },
    busy: { one: await rate(1, spreadOver(1)), five: await rate(5, spreadOver(5)) },
    putsPerSlot: 1 + ten.bill.rejected / ten.bill.slots,
    idleUnits: (1_000 * idle.bill.writeUnits) / MODEL_MS,
    droppedByLargeWrites: large.gateways.filter(({ hangUps }) => hangUps > 0).length,
  };
}

export function manyGatewaysTable({ real, connected, unconnected }: ManyGateways): string[] {
  const share = (part: number, of: number) => `${Math.round((100 * part) / of)} %`;
  const all = (what: string, cell: (rates: Rates) => string) => [what, ...[real, connected, unconnected].map(cell)];
  const model = (what: string, cell: (found: Modelled) => string) => [what, '', cell(connected), cell(unconnected)];
  return [
    'Five gateways against one',
    table(
      ['', 'processes on one machine', 'model', 'model, gateways cannot reach each other'],
      [
        all('a lone client on one gateway, writes/s', ({ lone }) => whole(Math.round(lone.one))),
        all('on the first of five', ({ lone }) => share(lone.atWriter, lone.one)),
        all('on the last of five', ({ lone }) => share(lone.atFollower, lone.one)),
        all(`${OUTSTANDING} writes in flight on one gateway, writes/s`, ({ busy }) => whole(Math.round(busy.one))),
        all('spread over five', ({ busy }) => share(busy.five, busy.one)),
        model('billed puts per slot: 10 gateways, 10 writes/s', ({ putsPerSlot }) => putsPerSlot.toFixed(2)),
        model('write units/s of 100 idle gateways', ({ idleUnits }) => idleUnits.toFixed()),
        model('gateways of three that 20 writers of 100 KB disconnect', (found) => `${found.droppedByLargeWrites}`),
      ],
    ),
  ];
}
