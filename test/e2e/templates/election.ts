/** Python candidates that have only the module's policy: an update beside a leader, and then its crash. */
import { until } from '../../support/until.js';
import type { Group } from '../aws/processes.js';
import { valuesFor } from './metrics.js';
import { PATIENTLY, type Project, resourcesOf, type State } from './project.js';

export const NAME = 'reports.eu';

export async function election(project: Project, state: State): Promise<void> {
  const { report } = project;
  await using observer = project.election(NAME, state.outputs.election.table_name);
  const leader = () => observer.leader().then(({ holder, term }) => [holder, term]);
  const first = await startCandidate(project, state, 'first');
  await first.waitFor('leads in term 1');
  const second = await startCandidate(project, state, 'second');

  await update(project, state);
  const updatedAt = Date.now();
  const hasRenewed = async () => ((await observer.leader()).renewedAt ?? 0) > updatedAt;
  await until('a heartbeat through the new code', hasRenewed, PATIENTLY);
  report.equal('the leader keeps its term', [first.isAlive, await leader()], [true, ['first', 1]]);

  await first.stop();
  await second.waitFor('leads in term');
  report.equal('a killed leader is replaced', await leader(), ['second', 2]);
  const sum = async (alarm: string, metric?: string): Promise<number> =>
    (await valuesFor(project, state, ['election', alarm], metric)).reduce((total, value) => total + value, 0);
  await until('the metrics', async () => (await sum('flapping')) >= 2 && (await sum('no_leader')) > 0, PATIENTLY);
  const counts = [await sum('flapping'), await sum('flapping', 'Expirations')];
  report.equal("the alarms' series show a leader, two elections and one expiry", counts, [2, 1]);
  await second.stop();
}

export async function startCandidate(project: Project, { outputs }: State, id: string): Promise<Group> {
  const { endpoint, python, ca } = project.cloud.emulator;
  const role = await project.cloud.assume(outputs.candidate_role);
  // The emulator's host names do not resolve, so this uses its path-based address.
  const url = `${endpoint}/_aws/lambda-url/${new URL(outputs.election.api_url).hostname.split('.')[0]}`;
  return project.start(python, ['candidate.py', url, NAME, id], {
    AWS_ACCESS_KEY_ID: role.accessKeyId,
    AWS_SECRET_ACCESS_KEY: role.secretAccessKey,
    AWS_SESSION_TOKEN: role.sessionToken,
    SSL_CERT_FILE: ca,
  });
}

async function update(project: Project, before: State): Promise<void> {
  const { report } = project;
  const addFile =
    'import sys, zipfile\nfor path in sys.argv[1:]:\n  with zipfile.ZipFile(path, "a") as z: z.writestr("new", "")';
  await project.run('python3 -c "$1" modules/election/*.zip', addFile);
  project.setVariable('topic', 'second');
  const output = await project.run('terraform apply');
  const after = project.state();
  const all = (state: State, type: string, attribute: string): string[] =>
    resourcesOf(state, 'election', type).map(({ attributes }) => String(attributes[attribute]));
  const topics = all(after, 'aws_cloudwatch_metric_alarm', 'alarm_actions').map((arn) => arn.split(':').at(-1));
  report.equal('an update gives every alarm the new topic', [...new Set(topics)], ['second']);
  const hashes = [before, after].flatMap((state) => all(state, 'aws_lambda_function', 'code_sha256'));
  report.equal('it gives all four functions new code', new Set(hashes).size, 8);
  report.equal('it replaces only the topic', output.match(/^\S+(?=: Destroying)/gm), ['aws_sns_topic.election']);
}
