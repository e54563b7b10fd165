/** `tenure cell export`: writes the state of a cell to a file, without joining the cell. */
import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { show } from '../../../base/errors.js';
import type { Moment } from '../../../cells/cell/history/state-at.js';
import type { ExportHeader } from '../../../cells/cell/recovery/export-file.js';
import type { AnyProtocol } from '../../../cells/gateway/protocol.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { addRules, IN_FILE } from '../../option-rules.js';
import { checkBinaryOutput, PIPE, writeBinaryOutput } from '../../output/binary-output.js';
import { checkTarget, targetOf, writePrivateFile } from '../../output/private-file.js';
import { megabytes, withProgress } from '../../output/progress.js';
import { onShutdown } from '../../process/termination.js';
import { addMomentOptions, type MomentFlags, momentOf } from './moment.js';
import { PROTOCOL_CLIS, storedProtocol } from './protocols.js';
import { fileOption, type Store, type StoreFlags, storeTitle, withStore } from './store.js';

const OWN_FORMAT = 'tenure';

type ExportCall = CommandCall<StoreFlags & MomentFlags & { readonly format: string; readonly overwrite?: boolean }>;

export function addExportCommand(cell: Command, toAction: ToAction): void {
  const formats = Object.values(PROTOCOL_CLIS).flatMap(({ exportFormats = {} }) => Object.keys(exportFormats));
  const command = cell
    .command('export <output>')
    .summary('write the data of a cell to a file')
    .description(
      'Writes one consistent state of a cell to a file, while the cell serves. It only reads the table. `tenure cell import` loads ' +
        'the file into a new cell. The file holds all data unencrypted, so only its owner can read it. With - as the output, it goes to standard output.',
    )
    .requiredOption('--cell <name>', 'the name of the cell')
    .addOption(fileOption('instead of --cell: the file of a stopped `tenure serve --file`'))
    .addOption(
      new Option('--format <name>', "the format that `cell import` reads, or that of the protocol's own server")
        .choices([OWN_FORMAT, ...formats])
        .default(OWN_FORMAT),
    )
    .option(
      '--overwrite',
      'replace the output file if it exists; a copy is kept if it had another cell, or if this one is empty',
    )
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure cell export shop.tenure --cell shop\n  $ tenure cell export shop.tenure --cell shop --at 10m\n' +
        '  $ tenure cell export shop.tenure --cell shop --overwrite && ' +
        'aws s3 cp shop.tenure "s3://backups/shop-$(date -u +%Y%m%dT%H%M%SZ).tenure"',
    );
  addMomentOptions(command).action(toAction(runExport));
  addRules(command, [IN_FILE]);
}

async function runExport(call: ExportCall): Promise<number> {
  const { args, options, print, note, json } = call;
  const { cell, file, format, overwrite = false } = options;
  const output = args[0]!;
  if (file !== undefined && !existsSync(file)) throw usage(`There is no file ${show(file)}.`);
  if (output === PIPE) {
    if (options.json) throw usage('--json and the output - exclude each other, because both use standard output.');
    checkBinaryOutput();
  } else {
    if (file !== undefined && (await targetOf(file)) === (await targetOf(output)))
      throw usage('The output must not be the --file itself.');
    await checkTarget(output, overwrite);
  }
  const { protocol, header, pieces } = await withStore(call, (place) => readCell(call, place));
  const bytes = await write(call, header, pieces);
  const wrote = `Wrote cell ${show(cell)} as of ${new Date(header.at).toISOString()}`;
  if (options.json) json({ file: output, cell, protocol, format, at: header.at, bytes });
  else if (output === PIPE) note(`${wrote} to standard output (${megabytes(bytes)}).`);
  else print(`${wrote} to ${output} (${megabytes(bytes)}).`);
  return EXIT.done;
}

async function readCell(call: ExportCall, place: Store) {
  const { cell, format } = call.options;
  const protocol = await storedProtocol(place, cell);
  if (protocol === undefined) throw usage(`There is no cell ${show(cell)} in ${storeTitle(call)}.`);
  const { load, exportFormats = {} } = PROTOCOL_CLIS[protocol];
  const formats = [OWN_FORMAT, ...Object.keys(exportFormats)];
  if (!formats.includes(format))
    throw usage(`Cell ${show(cell)} runs ${protocol}, so --format must be ${formats.join(' or ')}, but is ${format}.`);
  const { machine, inspector } = await load();
  const { writeExport } = await import('../../../cells/cell/recovery/export-file.js');
  const startedAt = Date.now();
  const moment = momentOf(call.options);
  const { replicated, at } = await withProgress(
    () => `Reading the cell: ${Math.round((Date.now() - startedAt) / 1_000)} s`,
    () => (moment === undefined ? currentState(place, machine) : pastState(place, machine, moment)),
  );
  const { incarnation } = (await (await import('../../../cells/cell/storage/dynamodb.js')).findHead(place))!;
  const isEmpty = inspector.size(replicated.state).usedBytes <= inspector.size(machine.create()).usedBytes;
  const header = { machine: machine.name, cell, at, incarnation, isEmpty };
  const pieces = (await exportFormats[format]?.(replicated, call.warn)) ?? writeExport(header, replicated.save());
  return { protocol, header, pieces };
}

async function currentState(place: Store, machine: AnyProtocol['machine']) {
  const { observeCell } = await import('../../../cells/cell/options.js');
  const at = Date.now();
  const { observer, close } = (await observeCell(place, machine))!;
  return { replicated: await observer.read().finally(close), at };
}

async function pastState(place: Store, machine: AnyProtocol['machine'], moment: Moment) {
  const { storedCell } = await import('../../../cells/cell/history/stored.js');
  const { describeMoment, stateAt } = await import('../../../cells/cell/history/state-at.js');
  const { replicated, index, at, isExact } = await stateAt(await storedCell(place, machine), moment);
  if (isExact) return { replicated, at: 'at' in moment ? moment.at : (at ?? Date.now()) };
  const time = at === undefined ? '' : `, of ${new Date(at).toISOString()}`;
  throw new Failure(
    `The log does not have the state ${describeMoment(moment)}. To export the last complete state before it${time}, ` +
      `use --before ${index + 1}.`,
  );
}

/** Returns the size of the file. */
async function write(
  { args, warn }: ExportCall,
  header: ExportHeader,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<number> {
  let bytes = 0;
  let isInterrupted = false;
  async function* counted() {
    for await (const piece of pieces) {
      if (isInterrupted) throw new Failure('The export was interrupted, and has left no file.');
      bytes += piece.length;
      yield piece;
    }
  }
  async function toFile(output: string) {
    const { keepIfNeeded } = await import('./replaced-export.js');
    const stopListening = onShutdown(() => {
      isInterrupted = true;
    });
    await writePrivateFile(output, counted(), async (old, fresh) => {
      const warning = await keepIfNeeded(old, fresh, header);
      if (warning !== undefined) warn(warning);
    }).finally(stopListening);
  }
  await withProgress(
    () => `Writing the file: ${megabytes(bytes)}`,
    () => (args[0] === PIPE ? writeBinaryOutput(counted()) : toFile(args[0]!)),
  );
  return bytes;
}
