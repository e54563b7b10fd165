/** A file of `tenure cell export` as the source of `tenure cell import`. */
import { createReadStream } from 'node:fs';
import { access, constants, stat } from 'node:fs/promises';
import { realClock } from '../../../base/clock.js';
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { retry } from '../../../base/retry.js';
import { checkExport } from '../../../cell/export-file.js';
import { type Pace, UNPACED } from '../../../cell/pace.js';
import { restoreState, seedCell } from '../../../cell/seed.js';
import { UNIT_BYTES } from '../../../log/store.js';
import { EXIT, usage } from '../../failure.js';
import { megabytes, withProgress } from '../../output/progress.js';
import type { ImportCall } from './import-source.js';
import { protocolOfMachine } from './protocols.js';
import { storeTitle, withStore } from './store.js';

/** A request that the table throttles is repeated for about a minute. */
const [MAX_FAILURES, MAX_DELAY_MS] = [20, 5_000];

export async function importFile(call: ImportCall): Promise<number> {
  const { args, options, print, json } = call;
  const { cell, skip } = options;
  const { header, protocol, replicated } = await readFile(args[0]!);
  restoreState(replicated, skip, realClock);
  let units = 0;
  const pace: Pace = {
    ...UNPACED,
    async run(request, writeUnits = 0) {
      const result = await retry({ clock: realClock, chance: systemRandom }, request, {
        maxDelayMs: MAX_DELAY_MS,
        shouldRetry(error, failures) {
          if (isTenureError(error, 'RequestFailed') && units > 0 && failures < MAX_FAILURES) return true;
          throw error;
        },
      });
      units += writeUnits;
      return result!;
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
  const found = await access(name, constants.R_OK)
    .then(() => stat(name))
    .catch(({ code }: NodeJS.ErrnoException) => {
      throw usage(
        code === 'ENOENT'
          ? `Expected a host and a port, such as zk1:2181, a URL, such as http://etcd1:2379, or an exported file, but found ${name}, and there is no such file.`
          : `The file ${show(name)} cannot be read (${code}). Only the user who exported it can, unless you change its mode.`,
      );
    });
  if (!found.isFile()) throw usage(`Expected a regular file, which can be read twice, but ${show(name)} is none.`);
  const { size } = found;
  let position = 0;
  async function* read(start: number, end: number) {
    position = start;
    for await (const piece of createReadStream(name, { start, end: end - 1 })) {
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
