/** Follows the tutorial, by running its shell blocks as they are. */
import { commandsIn, read } from '../../support/markdown.js';
import { sectionOf } from '../../support/markers.mjs';
import { behindConflictRule } from '../aws/conflicts.js';
import type { Project, State } from './project.js';

const TUTORIAL = sectionOf('terraform-tutorial');
/** Each has the marker `terraform-NAME`. */
const SECTIONS = ['modules', 'function', 'deploy', 'run', 'alarms', 'remove'] as const;

const blocksOf = (section: string): string[] => commandsIn(sectionOf(`terraform-${section}`));

export function follow(project: Project, section: (typeof SECTIONS)[number]): Promise<string> {
  project.report.log(`the tutorial: ${section} ...`);
  return project.run(blocksOf(section).join(''));
}

export async function runTutorialJob(project: Project, { outputs }: State): Promise<void> {
  const { report } = project;
  report.equal('the page has no other commands', commandsIn(TUTORIAL), SECTIONS.flatMap(blocksOf));
  for (const [language, file] of Object.entries({ python: 'billing.py', hcl: 'main.tf' })) {
    const quoted = TUTORIAL.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
    report.check(`it quotes ${file}`, read(`examples/terraform/${file}`).includes(quoted), quoted);
  }
  const output = await behindConflictRule(project.cloud.emulator, report, () => follow(project, 'run'));
  // The nightly firing may fall into this run.
  await using job = project.election('billing', outputs.job.table_name);
  const runs = (await job.jobStatus())!.runs;
  report.equal('its job succeeds at the first try', [...new Set(runs.map(({ outcome }) => outcome))], ['done']);
  const owed = [`ada\t${30 * runs.length}`, `grace\t${12 * runs.length}`];
  report.equal('it charges each account under a fenced lock', output.match(/^\w+\t\d+$/gm)?.sort(), owed);
  const alarms = (await follow(project, 'alarms')).match(/job-[a-z-]+/g)?.sort();
  report.equal('it has two alarms', alarms, ['job-did-not-run', 'job-failed']);
}
