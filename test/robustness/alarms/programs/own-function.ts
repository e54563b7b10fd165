/** As in examples/own-function.ts. */
import { Election } from 'tenure';
import { heartbeater } from 'tenure/lambda';
import { lead } from './work.js';

const election = Election.fromEnvironment({ build: process.env.BUILD });
election.on('error', (error) => console.error(error.message));

export const handler = heartbeater(lead, { election });
