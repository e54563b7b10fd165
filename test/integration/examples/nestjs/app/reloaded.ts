/** A leader without a framework, which handles SIGTERM as the manual advises for nodemon. */
import { once } from 'node:events';
import { Election } from 'tenure';

const election = Election.fromEnvironment();
election.on('elected', ({ term }) => console.log(`leading term ${term}`));
process.on('SIGTERM', () => election.close());
void election.run(({ signal }) => once(signal, 'abort'));
