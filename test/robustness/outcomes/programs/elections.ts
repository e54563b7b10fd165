/** Services that elect a leader, and Lambda functions with `leaderOnly()`. */
import { Election, type Leadership } from 'tenure';
import { leaderOnly } from 'tenure/lambda';
import { sleep, until } from '../../../support/until.js';
import { aborted, blockPastLease, fencedWrite, LEASE_MS, nameOf, runAll, tableName } from './stage.js';

const candidate = (name: string, id: string) => new Election({ name, id, tableName, leaseMs: LEASE_MS });

/** Ada leads with `work`, and Ben stands by. */
async function leaderAndStandby(name: string, work: (leadership: Leadership) => Promise<unknown>) {
  const [ada, ben] = [candidate(name, 'ada'), candidate(name, 'ben')];
  const order: string[] = [];
  const lost: string[] = [];
  ada.on('lost', ({ reason }) => lost.push(reason));
  const lead = (election: Election, body: typeof work) =>
    election.run(async (leadership) => {
      order.push(`${election.id} starts term ${leadership.term}`);
      await body(leadership).finally(() => order.push(`${election.id} stops`));
    });
  const runs = [lead(ada, work)];
  await until('Ada leads', () => order.length > 0);
  runs.push(lead(ben, ({ signal }) => aborted(signal)));
  await until('Ben stands by', () => ben.state === 'standby');
  const afterTakeover = async () => {
    await until('Ben leads and Ada has stopped', () => order.length >= 3);
    const { holder, term } = await ben.leader();
    const outcome = { order: [...order], lost: [...lost], holder, term };
    await Promise.all([ada.close(), ben.close(), ...runs]);
    return outcome;
  };
  return { ada, ben, afterTakeover };
}

/** One of several functions that receive the same trigger. */
function lambda(name: string, id: string, work: () => unknown): () => Promise<unknown> {
  const handler = leaderOnly(candidate(name, id), work, { otherwise: () => 'skipped' });
  return () => {
    const endsAt = Date.now() + 30_000;
    return handler({}, { getRemainingTimeInMillis: () => endsAt - Date.now() }).catch(nameOf);
  };
}

await runAll({
  async 'a deployment replaces the leader'(name) {
    const { ada, afterTakeover } = await leaderAndStandby(name, ({ signal }) => aborted(signal));
    await ada.close();
    return afterTakeover();
  },

  async 'an operator asks for a hand-over'(name) {
    const { ben, afterTakeover } = await leaderAndStandby(name, ({ signal }) => aborted(signal));
    await ben.challenge({ to: 'ben', why: 'maintenance' });
    return afterTakeover();
  },

  async "the leader's work throws"(name) {
    const outage = new AbortController();
    const { ada, afterTakeover } = await leaderAndStandby(name, async () => {
      await aborted(outage.signal);
      throw new Error('no database');
    });
    const errors: string[] = [];
    ada.on('error', (error) => errors.push(nameOf(error)));
    outage.abort();
    return { ...(await afterTakeover()), errors };
  },

  async "the leader's work goes on for two leases after a shutdown"(name) {
    const shutdown = new AbortController();
    const { ada, afterTakeover } = await leaderAndStandby(name, async () => {
      await aborted(shutdown.signal);
      await sleep(2 * LEASE_MS);
    });
    shutdown.abort();
    await ada.close();
    const { order } = await afterTakeover();
    return { order };
  },

  async 'the leader blocks the event loop past its lease'(name) {
    const [ada, ben] = [candidate(name, 'ada'), candidate(name, 'ben')];
    const first = await ada.campaign();
    const firstWrite = await fencedWrite(first.fence, name);
    blockPastLease();
    const assertHeld = await (async () => first.assertHeld())().catch(nameOf);
    const second = await ben.campaign();
    const writes = [firstWrite, await fencedWrite(second.fence, name), await fencedWrite(first.fence, name)];
    const outcome = { assertHeld, isAborted: first.signal.aborted, terms: [first.term, second.term], writes };
    await Promise.all([first.resign(), second.resign()]);
    await Promise.all([ada.close(), ben.close()]);
    return outcome;
  },

  async 'tryRun() meets a leader, and then none'(name) {
    const [ada, ben] = [candidate(name, 'ada'), candidate(name, 'ben')];
    const terms: number[] = [];
    const tryRun = async () => (await ben.tryRun(({ term }) => void terms.push(term))).led;
    const leadership = await ada.campaign();
    const besideLeader = await tryRun();
    await leadership.resign();
    const alone = await tryRun();
    await Promise.all([ada.close(), ben.close()]);
    return { besideLeader, alone, terms };
  },

  async 'two functions with leaderOnly() receive each trigger'(name) {
    const [east, west] = [lambda(name, 'east', () => 'east ran'), lambda(name, 'west', () => 'west ran')];
    return { results: [await east(), await west(), await east(), await west()] };
  },

  async 'the work of leaderOnly() throws'(name) {
    const east = lambda(name, 'east', () => Promise.reject(new Error('no database')));
    const west = lambda(name, 'west', () => 'west ran');
    return { failing: await east(), healthy: await west() };
  },
});
