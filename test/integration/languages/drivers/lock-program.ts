/** The lock driver of Node. See `clients.ts`. */
import { once } from 'node:events';
import { TenureError } from 'tenure';
import { Mutex } from 'tenure/recipes';

const { ID, KEY, NAME, NO_KEY, TABLE } = process.env;
const mutex = new Mutex({ name: NAME!, tableName: TABLE!, ...(!NO_KEY && { key: KEY }) });
const reportStop = (): void => console.log(ID, 'is told to stop');

try {
  await mutex.run(async ({ signal }) => {
    signal.addEventListener('abort', reportStop);
    console.log(ID, 'starts');
    await once(process.stdin.resume(), 'end');
    signal.removeEventListener('abort', reportStop);
  });
} catch (error) {
  if (!(error instanceof TenureError && error.code === 'LeadershipLost')) throw error;
  process.exitCode = 75;
}
