/** The run for an account removes its stacks and reports every check, whatever goes wrong. */
import type { Environment } from '../environment.js';
import { inventory } from '../inventory.js';
import type { Group } from '../processes.js';
import { leftBy, startRun } from './account-run.js';

/** The quota of a new account, under which the parts run in turn. */
export const LOW_QUOTA = { LAMBDA_ACCOUNT_CONCURRENCY: '10' };

const start = (world: Environment, ...args: string[]) =>
  startRun(world, ['test/e2e/aws/account/stand-in/main.ts', ...args]);
const summaryOf = ({ out }: Group) => out.slice(out.indexOf('\nTenure '));
/** The lines of the closing report, without their details. */
const outcomesOf = (run: Group) =>
  summaryOf(run)
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(':')[0]!.trim().replace(/ +/g, ' '));

export async function accountRunFaults(world: Environment): Promise<void> {
  const { report, cloud } = world;
  const before = await inventory(cloud);
  const endsClean = async (what: string, run: Group, code: number) =>
    report.equal(what, [await leftBy(world, run, before), run.exit?.code], [[], code]);

  const planned = start(world, 'waits');
  await endsClean('without --yes it creates nothing', planned, 0);
  report.check('it prints the cost', /cost at most \$0\.01.*Add --yes to start/s.test(planned.out), planned.output);
  report.check('it reads the quota', /allows 10 concurrent.*in turn/.test(planned.out), planned.output);

  const mixed = start(world, 'broken', 'throws', 'waits', 'last', '--yes');
  for (const part of ['broken', 'throws']) await mixed.waitFor(new RegExp(`${part} .*nothing is left`));
  await mixed.waitFor(/waits .*ok +first/);
  mixed.kill('SIGINT');
  await mixed.waitFor('Removing the stacks');
  mixed.kill('SIGINT');
  await endsClean('nothing is left after a failed deployment, a failed check, and Ctrl-C twice', mixed, 1);
  const removed = 'passed nothing is left of its stack';
  report.equal('the report has a line for each check', outcomesOf(mixed), [
    ...['broken', 'FAILED its stack deploys', 'unchecked first', 'unchecked second', removed],
    ...[
      'throws',
      'passed its stack deploys',
      'passed first',
      'FAILED its checks run to their end',
      'unchecked second',
      removed,
    ],
    ...['waits', 'passed its stack deploys', 'passed first', 'unchecked second', removed],
    ...['last', 'unchecked its stack deploys', 'unchecked first', 'unchecked second'],
    ...['run', 'FAILED the run is not interrupted', '7 passed, 3 failed, 7 unchecked'],
  ]);
  const leaks = /\d{12}|127\.0\.0\.1|tenure-e2e-\w{6}\b/;
  report.check(
    'only the lines above it have the account and paths',
    leaks.test(mixed.out) && !leaks.test(summaryOf(mixed)),
    mixed.out,
  );

  const early = start(world, 'waits', '--yes');
  await early.waitFor('cdk deploy Tenure');
  early.kill('SIGTERM');
  await endsClean('nothing is left after SIGTERM during the deployment', early, 1);

  const killed = start(world, 'waits', '--yes');
  await killed.waitFor(/ok +first/);
  await killed.stop();
  report.check('after kill -9 the stack stays', (await leftBy(world, killed, before)).length > 0);
  await endsClean('--remove removes it', start(world, 'waits', 'throws', '--remove', '--yes'), 0);

  const retains = start(world, 'retains', '--yes');
  await endsClean('a stack that would retain a resource is not deployed', retains, 1);
  report.check('the error names the resource', retains.output.includes('retains or protects Queue'), retains.output);
}
