/** A file of `tenure cell export` as the source of `tenure cell import`. */
import { realClock } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { checkExport } from '../../../cells/cell/recovery/export-file.js';
import { restoreState, seedCell, warnOfSkip } from '../../../cells/cell/recovery/seed.js';
import { commandPace } from '../../../cells/cell/writing/command-pace.js';
import type { Pace } from '../../../cells/cell/writing/pace.js';
import { UNIT_BYTES } from '../../../log/store.js';
import { EXIT } from '../../failure.js';
import { megabytes, withProgress } from '../../output/progress.js';
import { openInput } from './import-input.js';
import type { ImportCall } from './import-source.js';
import { PROTOCOL_CLIS, protocolOfMachine } from './protocols.js';
import { storeTitle, withStore } from './store.js';

export async function importFile(call: ImportCall): Promise<number> {
  const { args, options, print, json } = call;
  const { cell, skip, writeBudget } = options;
  const { header, protocol, replicated } = await readFile(args[0]!);
  const { machine } = await PROTOCOL_CLIS[protocol].load();
  warnOfSkip(machine.maxSkip?.(replicated.state), skip, call.warn);
  restoreState(replicated, skip, realClock);
  let units = 0;
  const paced = commandPace(realClock, writeBudget);
  const pace: Pace = {
    stepUnits: paced.stepUnits,
    async run(request, writeUnits = 0) {
      // A table that cannot be reached at all is reported at once.
      const result = await (units === 0 ? request() : paced.run(request, writeUnits));
      units += writeUnits;
      return result;
    },
  };
  await withStore(call, (place) =>
    withProgress(
      () => `Writing the cell: ${megabytes(units * UNIT_BYTES)}`,
      () => seedCell(place, header.machine, replicated, { clock: realClock, pace }),
    ),
  );
  const created = `Created cell ${show(cell)} in ${storeTitle(call)}, as of ${new Date(header.at).toISOString()}.`;
  const ended = `Its ${protocol === 'etcd' ? 'leases' : 'sessions'} have ended, and its counters have skipped ${skip}.`;
  if (options.json) json({ cell, protocol, at: header.at, skip });
  else print(`${created} ${ended} Start the gateways.`);
  return EXIT.done;
}

async function readFile(name: string) {
  const input = await openInput(name);
  const { size } = input;
  let position = 0;
  async function* read(start: number, end: number) {
    position = start;
    for await (const piece of input.read(start, end)) {
      position += piece.length;
      yield piece;
    }
  }
  const progress = (step: string) => () => `${step} the file: ${megabytes(position)} of ${megabytes(size)}`;
  const { header, load } = await withProgress(progress('Checking'), () => checkExport({ name, size, read }));
  const known = await protocolOfMachine(header.machine);
  if (known === undefined) {
    const message = `The file ${show(name)} has a cell of ${show(header.machine)}, which this release does not know.`;
    throw new TenureError('NewerFormat', `${message} Update Tenure.`);
  }
  const replicated = await withProgress(progress('Loading'), () => load(known.machine));
  return { header, protocol: known.protocol, replicated };
}
