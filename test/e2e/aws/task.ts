/**
 * A candidate as it would run in a Fargate task, configured only by its environment. It challenges the leader, leads,
 * and never resigns.
 */
import { Election } from '../../../lib/index.js';

const election = Election.fromEnvironment();
const say = (what: object) => process.stdout.write(`${JSON.stringify(what)}\n`);
election.on('error', (error) => say({ error: error.message }));
const standing = election.run(
  ({ term, signal }) =>
    new Promise<void>((resolve) => {
      say({ elected: term, id: election.id });
      signal.addEventListener('abort', () => resolve());
    }),
);
say({ challenged: await election.challenge({ why: 'the task asks' }) });
await standing;
