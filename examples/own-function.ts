/** Your own function as a candidate, with your bundling, runtime and layers. */
import { Election } from 'tenure';
import { heartbeater } from 'tenure/lambda';
import { lead } from './heartbeater-work.js';

const election = Election.fromEnvironment({ build: process.env.BUILD }); // 1 to 16 letters and digits, new for each deploy
election.on('error', ({ code, message }) => {
  if (code !== 'LeadershipLost') console.error(message); // the handler logs a lost term
});

export const handler = heartbeater(lead, { election });
