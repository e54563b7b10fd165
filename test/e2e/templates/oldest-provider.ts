/** Deploys every kind with the oldest AWS provider that the modules allow. */
import { read } from '../../support/markdown.js';
import type { Project } from './project.js';
import { PROVIDERS } from './tools.js';
import { follow } from './tutorial.js';

export async function oldestProvider(project: Project): Promise<void> {
  const { report } = project;
  await follow(project, 'modules');
  await follow(project, 'function');
  await project.addSuite();
  const constraint = `"~> ${PROVIDERS.oldest.replace(/\.0$/, '')}"`;
  const files = [await project.run('cat modules/election/versions.tf'), read('examples/terraform/main.tf')];
  report.check(
    `the modules and the example require ${constraint}`,
    files.every((text) => text.includes(constraint)),
  );
  await follow(project, 'deploy');
  const plan = await project.run('terraform plan');
  const changed = [...plan.matchAll(/^ {2}# (\S+) (?:will|must) be/gm)].map(([, address]) => address!);
  report.equal('a second plan changes nothing', changed, []);
}
