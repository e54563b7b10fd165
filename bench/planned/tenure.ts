/** A candidate with `wake`. Its conditional write is a heartbeat. */
import { Election, type Leadership } from '../../lib/index.js';
import { CANDIDATES, type StartContender, TABLE } from './contender.js';

export const tenure: StartContender = async ({ id, name }, on) => {
  const election = new Election({ name, id, tableName: TABLE, leaseMs: 3_000, wake: {} });
  election.on('roster', ({ line }) => line.length === CANDIDATES && on.ready());
  election.on('lost', () => on.lost());
  let leadership: Leadership;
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
