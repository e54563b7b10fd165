/** The app of the last release is deployed, updated by this one, and rolled back. */
import { buildLastRelease } from '../../../compat/release-table.js';
import { until } from '../../../support/until.js';
import { type Environment, SETTINGS } from '../environment.js';
import { keptResourcesOf } from '../kept-resources.js';
import { Stack } from '../stack.js';
import { Watch } from '../watch.js';

const stackName = 'Tenure-upgrade';

export async function upgrade({ cloud, report }: Environment): Promise<void> {
  const { root } = await buildLastRelease();
  const context = { ...SETTINGS, stackName, election: 'upgrade' };
  const deploy = (folder?: string) => cloud.cdk('deploy', ['--require-approval', 'never'], context, folder);
  await deploy(root);
  const kept = await keptResourcesOf(cloud, stackName);
  const stack = await Stack.of(cloud, stackName);
  const watch = new Watch(cloud.dynamodb, stack.table, stack.election);
  const termNow = async () => (await watch.fresh())?.record.term ?? 0;

  /** Kills the candidates, so that the code that is deployed now has to win the next term. */
  async function leadsAgain(): Promise<void> {
    const before = await termNow();
    for (const [id, { name }] of (await Stack.of(cloud, stackName)).candidates) {
      stack.kill(id);
      await cloud.wake(name);
    }
    await until('a leader', async () => (await termNow()) > before);
  }

  try {
    await leadsAgain();
    for (const [step, folder] of [
      ['the upgrade', undefined],
      ['the rollback', root],
    ] as const) {
      await deploy(folder);
      report.equal(`${step} replaces no table, queue, bus or log group`, await keptResourcesOf(cloud, stackName), kept);
      await leadsAgain();
    }
  } finally {
    await watch.stop();
  }
  await cloud.destroy(stackName);
}
