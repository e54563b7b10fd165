/** A challenged leader hands over in one write, and a resigning leader's named successor leads next. */
import { Election, type Leadership } from '../../../../lib/index.js';
import type { Deployed, Environment } from '../environment.js';

/**
 * The leader sees a challenge at its next heartbeat, and the challenger polls every 100 ms. The total is less than a
 * lease, which shows that nobody waited for an expiry.
 */
const BEYOND_HEARTBEAT_MS = 5_000;
/** The release travels through the stream and the bus. The next tick could be up to a minute later. */
export const TOLD_LIMIT_MS = 15_000;
const CHALLENGER = 'e2e-operator';

export async function handOver(world: Environment, deployed: Deployed): Promise<void> {
  const { report, cloud } = world;
  const { stack, watch } = deployed;
  const { record } = await watch.leader();
  const election = new Election({
    name: stack.election,
    tableName: stack.table,
    client: cloud.dynamodb,
    id: CHALLENGER,
    leaseMs: stack.leaseMs,
  });
  try {
    const inOffice = new Promise<Leadership>((resolve, reject) => {
      setTimeout(() => reject(new Error('The challenger did not lead within a minute.')), 60_000).unref();
      election
        .run((leadership) => {
          resolve(leadership);
          return new Promise<void>((end) => leadership.signal.addEventListener('abort', () => end()));
        })
        .catch(reject);
    });
    inOffice.catch(() => {}); // it is awaited after the challenge
    const askedAt = performance.now();
    const { challenged } = await election.challenge({ why: 'the test asks' });
    report.check(`${record.holder} is challenged by an operator that campaigns`, challenged);
    const leadership = await inOffice;
    report.time(
      'challenge: until the challenger leads',
      performance.now() - askedAt,
      stack.renewMs + BEYOND_HEARTBEAT_MS,
    );
    await handedInOneWrite(world, deployed, record.holder);
    await resignTo(world, deployed, leadership, record.holder);
  } finally {
    await election.close();
  }
}

/** Taken from the bus, because polling can miss a version. */
async function handedInOneWrite({ report }: Environment, { hearing }: Deployed, holder: string): Promise<void> {
  const { detail } = await hearing.until(
    `Leader Elected of ${CHALLENGER}`,
    (event) => event.type === 'Leader Elected' && event.detail.holder === CHALLENGER,
  );
  report.equal(
    'it is handed over in one write: the next term, beat 0, yielded',
    [detail.beat, detail.reason, detail.holder, detail.previous, detail.withoutLeaderMs],
    [0, 'yielded', CHALLENGER, holder, 0],
  );
  const ended = hearing.heard.filter(
    (event) => event.type !== 'Leader Elected' && event.detail.term === detail.term - 1,
  );
  report.equal('without a release in between', ended, []);
}

async function resignTo(world: Environment, deployed: Deployed, leadership: Leadership, not: string): Promise<void> {
  const { report } = world;
  const { stack, watch } = deployed;
  const successor = [...stack.candidates.keys()].find((id) => id !== not)!;
  const since = watch.sightings.length;
  const resignedAt = performance.now();
  const { released } = await leadership.resign({ to: successor });
  report.check(`the challenger resigns in favour of ${successor}`, released);
  const next = await watch.until('the next leader', (now) => now.term > leadership.term && now.holder !== undefined, {
    since,
  });
  report.time('resigned to a named successor: until it leads', next.at - resignedAt, TOLD_LIMIT_MS);
  report.equal('the named successor leads', [next.record.holder, next.record.reason], [successor, 'resigned']);
}
