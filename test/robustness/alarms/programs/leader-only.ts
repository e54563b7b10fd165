/** The manual's `leaderOnly()` handler. */
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';
import { lead } from './work.js';

const election = Election.fromEnvironment();
election.on('error', (error) => console.error(error.message));

const ifNotLeader = process.env.SKIPS ? 'skip' : undefined;

export const handler = leaderOnly(election, (_event, leadership) => lead(leadership), { ifNotLeader });
