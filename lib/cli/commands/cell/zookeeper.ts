/** ZooKeeper in the CLI: its flags of `tenure serve`, `tenure cell import` and `tenure cell quota`. */

import { type Command, Option } from 'commander';
import { show } from '../../../base/errors.js';
import { badText, readTextFile } from '../../../base/text-input.js';
import type { TlsOptions } from '../../../gateway/listeners.js';
import type { MaintenanceOptions } from '../../../gateway/maintenance.js';
import type { Imported } from '../../../zookeeper/import/import.js';
import type { ZooKeeperProtocolOptions } from '../../../zookeeper/protocol.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { parseCount, parseDurationMs, parsePort } from '../../option-values.js';
import { terminationSignal } from '../../process/termination.js';
import { checkCellTable } from './misplaced-cell.js';
import { addMaintenanceCommand, type ProtocolCli } from './protocol-cli.js';

const MB = 1_000_000;

/** The phases of an import. `state` is part of the `--json` output, so its values never change. */
const PHASES = {
  following: {
    state: 'the cell is alike. What changes is copied, until Ctrl-C',
    text: 'in sync; following changes until Ctrl-C',
  },
  stopped: { state: 'the cell was alike just now', text: 'in sync as of the last change' },
  cutOver: {
    state: 'all is in the cell, and nobody writes there any more',
    text: 'cut over; the source is now read-only',
  },
};

interface ServeFlags {
  readonly zookeeper?: number;
  readonly tls?: number;
  readonly tlsKey?: string;
  readonly tlsCert?: string;
  readonly tlsCa?: string;
  readonly superDigest?: string;
}

interface ImportFlags {
  readonly cell: string;
  readonly user?: string;
  readonly lease?: string;
  readonly cutOver?: boolean;
  readonly undo?: boolean;
}

export const zookeeperCli: ProtocolCli = {
  load: async () => (await import('../../../zookeeper/protocol.js')).zookeeperProtocol,
  serveFlags: () => [
    new Option('--zookeeper <port>', 'the port for ZooKeeper clients; 0 for a free port (default: 2181)')
      .argParser(parsePort)
      .implies({ protocol: 'zookeeper' }),
    new Option('--tls <port>', 'the port for TLS clients; without --zookeeper, the only client port').argParser(
      parsePort,
    ),
    new Option('--tls-key <file>', "the server's private key, in PEM format"),
    new Option('--tls-cert <file>', "the server's certificate chain, in PEM format"),
    new Option('--tls-ca <file>', 'require client certificates signed by this CA'),
    new Option(
      '--super-digest <user:hash>',
      "the superuser: `super:` and the password hash, as in ZooKeeper's superDigest",
    ).env('TENURE_SUPER_DIGEST'),
  ],
  async serveOptions(flags: ServeFlags): Promise<ZooKeeperProtocolOptions> {
    return { zookeeper: { port: flags.zookeeper, tls: tlsOf(flags), superDigest: flags.superDigest } };
  },
  addCommands,
};

function tlsOf({ tls: port, tlsKey, tlsCert, tlsCa }: ServeFlags): TlsOptions | undefined {
  if (port === undefined) return undefined;
  if (tlsKey === undefined || tlsCert === undefined) throw usage('--tls needs --tls-key and --tls-cert, two files.');
  const [key, cert] = [readPem('--tls-key', tlsKey), readPem('--tls-cert', tlsCert)];
  return { port, key, cert, ca: tlsCa === undefined ? undefined : readPem('--tls-ca', tlsCa) };
}

function readPem(flag: string, file: string): Buffer {
  const source = {
    name: `The ${flag} file ${show(file)}`,
    expected: 'PEM, with a "-----BEGIN" line',
    maxMib: 16,
    isAscii: true,
  };
  const text = readTextFile(file, source);
  if (!text.includes('-----BEGIN ')) throw badText(source, text.trim() === '' ? 'is empty' : 'has another format');
  return Buffer.from(text);
}

function addCommands(cell: Command, toAction: ToAction): void {
  cell
    .command('import <host:port>')
    .summary('migrate the tree of a running ZooKeeper into a cell')
    .description(
      'Copies the tree of a running ZooKeeper (3.6 or later) into a cell, and follows its changes until Ctrl-C. With --cut-over it ' +
        'blocks all writes at the source, copies the rest and exits, so no write is lost. Then point the clients at the gateways. ' +
        '--undo makes the source writable again.\n\nNothing else may write to the cell before the cut-over.',
    )
    .requiredOption('--cell <name>', 'the target cell; created if it does not exist')
    .option('--cut-over', 'block writes at the source, copy the rest, and exit')
    .option('--undo', 'make the source writable again after a cut-over')
    .option('--lease <duration>', 'the lease that the gateways of the cell use (default: 3s)')
    .addOption(
      new Option(
        '--user <name:password>',
        'a user of the source that may read all nodes and change their ACLs, usually `super`',
      ).env('TENURE_IMPORT_USER'),
    )
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure cell import zk1:2181 --cell shop\n  $ tenure cell import zk1:2181 --cell shop --cut-over',
    )
    .action(toAction(importTree));
  addMaintenanceCommand(cell, toAction, {
    name: 'quota',
    summary: 'show or set the size limit of the tree',
    run: async (options: MaintenanceOptions, { mb }: { readonly mb?: number }) =>
      (await import('../../../zookeeper/maintenance.js')).quota(options, mb && mb * MB),
    format: ({ usedBytes, quotaBytes }) => `The tree takes ${(usedBytes / MB).toFixed(1)} of ${quotaBytes / MB} MB.`,
  }).option('--mb <n>', 'the new quota', parseCount(1, 100_000));
}

async function importTree(call: CommandCall<ImportFlags>): Promise<number> {
  const { args, options, connection, print, json } = call;
  const { cell: name, user, lease, cutOver, undo } = options;
  if (cutOver && undo) throw usage('--cut-over and --undo exclude each other.');
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(args[0]!) ?? [];
  if (host === undefined) throw usage(`Expected a host and a port, such as zk1:2181, but found ${args[0]}.`);
  const { client, tableName } = connection;
  const leaseMs = lease === undefined ? undefined : parseDurationMs('--lease', lease);
  await checkCellTable(call, name, 'refuse'); // an import deletes the nodes that the source lacks
  if (undo) await requireCell(call, name);
  const { Import } = await import('../../../zookeeper/import/import.js'); // on demand, for a fast startup
  const migration = await Import.open(
    { host, port: Number(port), user },
    { name, leaseMs, table: { tableName, client } },
  );
  const report = (imported: Imported, phase: keyof typeof PHASES) => {
    const { state, text } = PHASES[phase];
    if (options.json) json({ ...imported, state });
    else print(`${imported.nodes} nodes, ${imported.copied} copied and ${imported.removed} removed: ${text}.`);
  };
  try {
    if (undo) {
      const restored = await migration.undo();
      if (options.json) json({ restored });
      else print(`Clients can write at ${args[0]} again: the ACLs of ${restored} nodes were restored.`);
    } else if (cutOver) report(await migration.cutOver(), 'cutOver');
    else {
      let last: Imported | undefined;
      await migration.follow(terminationSignal(), (imported) => {
        if (last === undefined) report(imported, 'following');
        last = imported;
      });
      report(last!, 'stopped');
    }
  } finally {
    await migration.close();
  }
  return EXIT.done;
}

/** An undo copies the ACLs back from the cell. Those of a new, empty cell would open the source's root to everyone. */
async function requireCell(
  { connection: { client, tableName } }: CommandCall<ImportFlags>,
  name: string,
): Promise<void> {
  const { cellExists } = await import('../../../gateway/maintenance.js');
  if (await cellExists({ client, tableName, name })) return;
  throw usage(
    `There is no cell ${show(name)} in table ${show(tableName)}. --undo needs the --cell and --table of the cut-over.`,
  );
}
