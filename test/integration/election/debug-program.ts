/** Uses an election, a job, a lock and a pool's events, with a secret wherever the user's data goes. */
import { realClock } from '../../../lib/base/clock.js';
import { traceOf } from '../../../lib/base/trace.js';
import { TestWorld } from '../../../lib/testing/index.js';

const world = new TestWorld();
const ada = world.candidate('ada', { value: { id: 'SECRET' } });
ada.election.on('error', () => {});
await world.settle(ada.election.tryRun((leadership) => leadership.proclaim('SECRET')));
const failing = () => Promise.reject(new Error('SECRET'));
await world.settle(ada.election.runOnce(failing, { periodMs: 60_000, maxTries: 2 })).catch(() => {});
await world.settle(ada.mutex({ name: 'import', onError() {} }).acquire());
ada.stepClock(60_000);
await world.pass(10_000);
const task = { key: 'invoice-1', payload: { key: 'SECRET' }, value: 'SECRET', failure: 'SECRET', attempt: 'SECRET' };
traceOf(realClock, 'pool "mail"')('completed', task);
