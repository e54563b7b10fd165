/** A candidate with `wake`. Its conditional write is a heartbeat. */
import { pathToFileURL } from 'node:url';
import type * as Tenure from '../../lib/index.js';
import { CANDIDATES, type StartContender, TABLE } from './contender.js';

export const tenure: StartContender = async ({ id, name, entry }, on) => {
  const { Election }: typeof Tenure = await (entry ? import(pathToFileURL(entry).href) : import('../../lib/index.js'));
  const election = new Election({ name, id, tableName: TABLE, leaseMs: 3_000, wake: {} });
  election.on('roster', ({ line }) => line.length === CANDIDATES && on.ready());
  election.on('lost', () => on.lost());
  let leadership: Tenure.Leadership;
  let resign = () => {};
  void election.run((mine) => {
    on.elected();
    leadership = mine;
    return new Promise<void>((resolve) => {
      resign = resolve;
      mine.signal.addEventListener('abort', () => resolve());
    });
  });
  return { write: () => leadership.proclaim(id), resign: () => resign(), challenge: () => election.challenge() };
};
