/** With the role `operator` alone, a deployed Lambda leader is paused for a migration, resumed, and finally removed. */
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { ELECTION_ROLES, onItemsOf } from '../../../../lib/names/access.js';
import { ENVIRONMENT } from '../../../../lib/names/environment.js';
import { sleep, until } from '../../../support/until.js';
import type { Cloud } from '../cloud.js';
import type { Deployed, Environment } from '../environment.js';
import { query, texts } from '../signed.js';
import type { Stack } from '../stack.js';
import { TOLD_LIMIT_MS } from './hand-over.js';

const PROGRAM = join(packageRoot(), 'bin', 'tenure.ts');
const CHECKPOINT = 4711;
/** By then, every timer that the last leader sent has been delivered, and a standby would have taken over. */
const PAUSE_LEASES = 3;

/** Runs `tenure` with these words, checks its exit code, and returns its standard output. */
type Tenure = (line: string, code?: number) => Promise<string>;

/** It expects empty dead-letter queues, so it must run before the scenario that fills them. */
export async function pause(world: Environment, deployed: Deployed): Promise<void> {
  const { stack, watch } = deployed;
  const operator = commandOf(world, stack, await operatorOf(world.cloud, stack));
  await watch.leader();
  await operator(`remove ${stack.election}`, 6);
  try {
    await migrate(world, deployed, operator);
    await retire(world, deployed, operator);
  } finally {
    await stack.switch(stack.rules, true);
    await stack.switchTicks(true);
  }
  const senders = stack.functions.filter(({ environment }) => ENVIRONMENT.deadLetterQueue in environment);
  const letters = (await Promise.all(senders.map((one) => stack.buriedBy(one)))).flat();
  world.report.equal(`none of ${senders.length} functions has dead-lettered anything`, letters, []);
}

async function migrate({ report, cloud }: Environment, deployed: Deployed, operator: Tenure): Promise<void> {
  const { stack, watch, hearing } = deployed;
  const { election } = stack;
  await until('the work to write', () => stack.work());
  const { term } = JSON.parse(await operator(`pause ${election} --why schema-7 --json`));
  const written = await stack.work();
  await operator(`checkpoint set ${election} ${CHECKPOINT} --yes`);
  // An invocation that fails throws here.
  for (const { name } of stack.candidates.values()) await cloud.invoke(name, {});
  await sleep(PAUSE_LEASES * stack.leaseMs);
  report.equal('the watchdog has handled the timers in flight', await stack.noticesDue(), 0);
  const { record } = (await watch.fresh())!;
  report.equal('no term has started during the pause', [record.term, record.reason], [term, 'paused']);
  report.equal('the work has written nothing during the pause', await stack.work(), written);

  // Without the ticks, only the resume's event can wake a function.
  report.equal("each function's tick is switched off", await stack.switchTicks(false), stack.candidates.size);
  await operator(`resume ${election}`);
  const resumed = await watch.until('the resume', (now) => now.term > term || now.beat > record.beat, {
    since: watch.sightings.findIndex((sighting) => sighting.record === record),
  });
  const next = await watch.until('the next leader', (now) => now.term > term && now.holder !== undefined);
  report.time('resumed: until a function leads', next.at - resumed.at, TOLD_LIMIT_MS);
  await hearing.until('of the resume', ({ type, detail }) => type === 'Leader Resigned' && detail.term === term);
  await until('the work to go on', async () => JSON.stringify(await stack.work()) !== JSON.stringify(written));
  const { checkpoint } = JSON.parse(await operator(`checkpoint get ${election} --json`));
  report.equal('the work goes on, and the checkpoint is that of the pause', checkpoint, CHECKPOINT);
}

async function retire(world: Environment, { stack, watch }: Deployed, operator: Tenure): Promise<void> {
  const { report, cloud } = world;
  const { election } = stack;
  const administrator = commandOf(world, stack, cloud); // an operator may not scan
  const isListed = async () => (await administrator('ls --json')).includes(`"${election}"`);
  // Nothing wakes the functions without their ticks and rules, so a pause and a resume leave the lease free.
  await stack.switch(stack.rules, false);
  const { term } = JSON.parse(await operator(`pause ${election} --json`));
  await operator(`remove ${election}`, 6);
  await operator(`resume ${election}`);
  await operator(`remove ${election}`);
  report.check('a removed election is not listed', !(await isListed()));

  const [candidate] = stack.candidates.values();
  await cloud.wake(candidate!.name);
  await watch.until('a leader after the removal', (now) => now.term > term && now.holder !== undefined);
  report.check('a function that is left leads in a higher term, and lists it again', await isListed());
}

function commandOf({ report }: Environment, stack: Stack, user: Cloud): Tenure {
  return async (line, code = 0) => {
    const args = ['--import', 'tsx', PROGRAM, ...line.split(' '), '--table', stack.table];
    const command = new Subprocess(process.execPath, args, { cwd: packageRoot(), env: user.env() });
    report.check(`tenure ${line} exits with ${code}`, (await command.closed).code === code, command.output);
    return command.out;
  };
}

/** A user with the role `operator` of the stack's election, and nothing else. */
async function operatorOf(cloud: Cloud, { table, election }: Stack): Promise<Cloud> {
  const Statement = ELECTION_ROLES.operator(election).map(({ actions, keys }) => ({
    Effect: 'Allow',
    Action: actions,
    Resource: `arn:aws:dynamodb:*:*:table/${table}`,
    Condition: onItemsOf(keys),
  }));
  const name = `operator-of-${election}`;
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  const input = { Action: 'CreatePolicy', PolicyName: name, PolicyDocument };
  const [arn] = texts(await query(cloud.account, 'iam', '2010-05-08', input), 'Arn');
  return cloud.userWith(name, arn!);
}
