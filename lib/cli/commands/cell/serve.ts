/** `tenure serve`: a ZooKeeper for its own clients, without its servers. */
import { readFile } from 'node:fs/promises';
import { type Command, Option } from 'commander';
import { every, realClock } from '../../../base/clock.js';
import type { GatewayOptions, TlsOptions } from '../../../gateway/options.js';
import { CELL_METRICS } from '../../../names/cell-metrics.js';
import { metricLine } from '../../../serverless/metric-line.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { parseDurationMs, parsePort } from '../../option-values.js';
import { explainError } from '../../output/explain-error.js';
import { newsOnly } from '../../output/terminal.js';
import { untilTerminated } from '../../process/termination.js';
import { checkCellTable } from './misplaced-cell.js';

const METER_MS = 60_000;

interface ServeFlags {
  readonly zookeeper?: number;
  readonly host: string;
  readonly tls?: number;
  readonly tlsKey?: string;
  readonly tlsCert?: string;
  readonly tlsCa?: string;
  readonly admin?: number;
  readonly superDigest?: string;
  readonly emf?: boolean;
  readonly cell?: string;
  readonly file?: string;
  readonly lease?: string;
}

export function registerServe(program: Command, toAction: ToAction): void {
  const command = program
    .command('serve')
    .summary("ZooKeeper's protocol, without its servers")
    .description(
      "Serves ZooKeeper's own clients until SIGTERM or Ctrl-C. Without more options all is kept in memory, and gone at the end. With " +
        '--file it is kept in a file; with --cell in the table, where any number of gateways serve the same tree. At its end a ' +
        'gateway hands its sessions over to the others.',
    )
    .option('--zookeeper <port>', "where ZooKeeper's clients connect; 0 for a free port (default: 2181)", parsePort)
    .option('--host <address>', 'on which address; 0.0.0.0 for all of this machine', '127.0.0.1')
    .option('--cell <name>', 'keep it in the table, as the cell of this name')
    .option('--file <path>', 'keep it in this file, on this machine')
    .option('--lease <duration>', 'how long a silent gateway is believed; the same for all of a cell (default: 3s)')
    .option('--tls <port>', 'where they connect with TLS; without --zookeeper, there alone', parsePort)
    .option('--tls-key <file>', 'the private key of the server, as PEM')
    .option('--tls-cert <file>', 'its certificate, with those that it rests on')
    .option('--tls-ca <file>', 'the authority that signs the certificates of clients; then each client needs one')
    .option('--admin <port>', 'answer /health, /metrics and /commands over HTTP', parsePort)
    .option('--emf', 'print the figures of each minute, as CloudWatch takes them out of a log')
    .addOption(
      new Option(
        '--super-digest <user:hash>',
        "the user that may do everything: `super:` and the hash of its password, as ZooKeeper's superDigest",
      ).env('TENURE_SUPER_DIGEST'),
    )
    .addHelpText('after', '\nExamples:\n  $ tenure serve\n  $ tenure serve --cell shop --host 0.0.0.0');
  command.action(toAction(serve));
}

async function serve(call: CommandCall<ServeFlags>): Promise<number> {
  const { options, connection, print, note, json } = call;
  const { zookeeper: port, host, cell, file, lease, admin, superDigest } = options;
  if (cell !== undefined && file !== undefined) throw usage('--cell and --file exclude each other: choose one place.');
  const where = file === undefined ? connection : { tableName: 'cells', place: `in ${file}` };
  const isNews = newsOnly();
  const common: GatewayOptions = {
    ...(lease !== undefined && { leaseMs: parseDurationMs('--lease', lease) }),
    zookeeper: { port, host, tls: await tlsOf(options), superDigest },
    ...(admin !== undefined && { admin: { port: admin } }),
    report(error) {
      const { message } = explainError(error, where);
      if (isNews(message)) note(`tenure: ${message}`);
    },
  };
  if (cell !== undefined) await checkCellTable(call, cell);
  const store = await storeOf(call);
  // Loaded here: no other command has use for a server.
  const { startGateway } = await import('../../../gateway/gateway.js');
  try {
    const gateway = await startGateway({ ...common, ...store.options });
    const { address, tlsAddress, adminUrl } = gateway;
    const terminated = untilTerminated(); // from now on: a program that reads the next line may end this one at once
    if (options.json) json({ zookeeper: address, tls: tlsAddress, admin: adminUrl });
    else print(`ZooKeeper's clients connect to ${address}; ${store.words}.`);
    const figures = () => json(metricLine({ Cell: cell ?? 'main' }, CELL_METRICS, gateway.meter()));
    const stopFigures = options.emf ? every(realClock, METER_MS, figures) : undefined;
    await terminated;
    stopFigures?.();
    await gateway.close();
  } finally {
    await store.close();
  }
  return EXIT.done;
}

async function tlsOf({ tls: port, tlsKey, tlsCert, tlsCa }: ServeFlags): Promise<TlsOptions | undefined> {
  if (port === undefined) return undefined;
  if (tlsKey === undefined || tlsCert === undefined) throw usage('--tls needs --tls-key and --tls-cert, two files.');
  const [key, cert, ca] = await Promise.all([tlsKey, tlsCert, tlsCa].map(contentOf));
  return { port, key: key!, cert: cert!, ca };
}

async function contentOf(file: string | undefined): Promise<Buffer | undefined> {
  if (file === undefined) return undefined;
  return readFile(file).catch((error: Error) => {
    throw usage(`A file for TLS cannot be read: ${error.message}.`);
  });
}

interface Store {
  readonly options: Pick<GatewayOptions, 'name' | 'table'>;
  readonly words: string;
  close(): Promise<void>;
}

async function storeOf({ options: { cell, file }, connection, note }: CommandCall<ServeFlags>): Promise<Store> {
  const close = async () => {};
  if (cell !== undefined) {
    const { client, tableName, place } = connection;
    const words = `all is kept in table ${tableName} ${place}, as cell ${cell}`;
    return { options: { name: cell, table: { tableName, client } }, words, close };
  }
  if (file === undefined) return { options: {}, words: 'all is kept in memory', close };
  const { startDatabase } = await import('../../../local/engine/database.js');
  const { createTable } = await import('../../../dynamo/table.js');
  const { client, stop } = await startDatabase({ file, note }).catch((error: Error) => {
    throw new Failure(error.message.replace(/\s+/g, ' '));
  });
  await createTable({ client, tableName: 'cells', stream: false });
  return { options: { table: { tableName: 'cells', client } }, words: `all is kept in ${file}`, close: stop };
}
