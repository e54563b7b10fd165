/** Ends another holder's term. It needs no campaign. */
import { sleep } from '../base/clock.js';
import { isTenureError, isTransient } from '../base/errors.js';
import { badOption, checkFlag, checkInteger, checkKeys } from '../base/option-checks.js';
import { backoffMs } from '../base/retry.js';
import { refusedUnchangedError } from '../lease/outcome.js';
import { type LeaseRecord, sameVersion } from '../lease/record.js';
import type { Context } from './context.js';
import { readNow, sendRequest } from './request.js';

/** How many times a revoke is tried. */
const TRIES = 3;

/** The leader that `Election.revoke` removes. */
export interface Revocation {
  /** The leader's term. */
  readonly term: number;
  /** The leader's id, so that no other leader is removed by mistake. */
  readonly holder: string;
  /** Asserts that the leader's process can never run again. Default `false`. */
  readonly dead?: boolean | undefined;
}

/** Revokes a term. Success is confirmed by a read, which also detects a write whose reply was lost. */
export async function revoke(
  context: Context,
  revocation: Revocation,
): Promise<{ revoked: boolean; record: LeaseRecord | undefined }> {
  checkKeys('revoke()', revocation, ['term', 'holder', 'dead']);
  const term = checkInteger('term', revocation.term, 1, Number.MAX_SAFE_INTEGER);
  const { holder } = revocation;
  // Not `checkId`: a leader must be revocable whatever id it has written.
  if (typeof holder !== 'string' || holder === '')
    throw badOption('`holder`', 'the id of the leader, as the record has it', holder);
  const dead = checkFlag('dead', revocation.dead);
  const { store, clock, view, random } = context;
  for (let tries = 1; ; tries += 1) {
    const seen = await readNow(context);
    const done = wasRevoked(seen, term, holder);
    if (done && (!dead || seen?.dead)) return { revoked: true, record: seen };
    if (!done && (seen?.term !== term || seen.holder !== holder)) return { revoked: false, record: seen };
    try {
      const write = { seen: seen!, dead, at: Math.round(clock.now().wall) };
      const { applied, record } = await sendRequest(context, 'revoke', (options) => store.revoke(write, options));
      if (record !== undefined) view.see(record);
      // The term and holder matched, so some other attribute of the record failed the condition.
      const isUnchanged = !applied && record?.term === term && record.holder === seen!.holder;
      if (isUnchanged && (record.holder !== undefined || sameVersion(record, seen))) {
        throw refusedUnchangedError(`Revoking term ${term}`, record);
      }
    } catch (error) {
      const isRetried = isTransient(error) || isTenureError(error, 'RefusedUnchanged');
      if (tries === TRIES || !isRetried) throw error;
      await sleep(clock, backoffMs(tries, 1_000, random.unit()));
    }
  }
}

function wasRevoked(record: LeaseRecord | undefined, term: number, holder: string): boolean {
  return (
    record?.term === term && record.holder === undefined && record.reason === 'revoked' && record.previous === holder
  );
}
