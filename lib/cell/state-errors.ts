/** Why a fold cannot go on. */
import { TenureError } from '../base/errors.js';

export const diverged = (title: string, slot: number) =>
  new TenureError(
    'StateDiverged',
    `The gateway that wrote slot ${slot} of the log of ${title} had another state than this one, although both have applied the same ` +
      'log. This one reloads its state from there, and so will the other. If this keeps happening, they run different ' +
      'versions: run the same one everywhere.',
    { details: { slot } },
  );

export const tooOld = (title: string, version: number, knows: number) =>
  new TenureError(
    'NewerFormat',
    `The rules of ${title} are at version ${version}, and this tenure knows them up to version ${knows}. Run a newer one.`,
    { details: { version, knows } },
  );
