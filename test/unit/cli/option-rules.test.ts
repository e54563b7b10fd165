/** Options without effect, on the real program. Only the commands' actions are replaced. */
import { Command } from 'commander';
import { afterEach, expect, test, vi } from 'vitest';
import { addRules } from '../../../lib/cli/option-rules.js';
import { terminal } from '../../../lib/cli/output/terminal.js';
import { makeProgram } from '../../../lib/cli/program.js';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const leaves = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leaves);

/** Parses a command line, which may begin with variables, and returns what it prints on standard error. */
async function warningsOf(line: string): Promise<string[]> {
  const words = line.split(' ');
  while (words[0]!.startsWith('TENURE_')) vi.stubEnv(...(words.shift()!.split('=') as [string, string]));
  const note = vi.spyOn(terminal, 'note').mockImplementation(() => {});
  const program = makeProgram({ exitCode: 0 });
  for (const command of leaves(program)) command.action(() => {});
  await program.parseAsync(words, { from: 'user' });
  return note.mock.calls.map(([text]) => text);
}

const TLS = '--tls 2281 --tls-key k --tls-cert c';

test.each([
  ['serve --tls-key k --tls-cert c', '--tls-key, --tls-cert have no effect without --tls'],
  ['cell import shop.tenure --cell c --cut-over', '--cut-over has no effect on a Consul, a Eureka or a file'],
  ['cell import http://e:8761/eureka/ --cell c --undo', '--undo has no effect on a Consul, a Eureka or a file'],
  ['cell import shop.tenure --cell c --overwrite', '--overwrite has no effect on a file'],
  ['cell import http://eureka:2379 --file f', '--file has no effect on a ZooKeeper or an etcd'],
  ['serve --tls-ca a', '--tls-ca has no effect without --tls'],
  ['submit c/p 1 --replace', '--replace has no effect without --key or --key-field'],
  ['serve --table cells', '--table has no effect without --cell'],
  ['--table cells serve --file f', '--table has no effect without --cell'],
  ['agent --token-file t --no-token', '--token-file has no effect with --no-token'],
  ['TENURE_AGENT_TOKEN_FILE=t agent --no-token', 'TENURE_AGENT_TOKEN_FILE has no effect with --no-token'],
  ['TENURE_ELECTIONS=billing agent', 'TENURE_ELECTIONS has no effect on this command: the agent would serve every'],
  ['run e --apart 300 -- x', '--apart needs a unit, as in 300ms, 300s or 300m'],
  ['submit c/p 1 --delay 3600', '--delay needs a unit'],
  ['TENURE_SHUTDOWN_DELAY=1.5 serve', 'TENURE_SHUTDOWN_DELAY needs a unit'],
])('refused: %s', async (line, message) => {
  await expect(warningsOf(line)).rejects.toMatchObject({ exitCode: 2, message: expect.stringContaining(message) });
});

test.each([
  ['dev --yield-to priority', '--yield-to has no effect without --work'],
  ['status --all', '--all has no effect without the name'],
  ['challenge e --timeout 5s', '--timeout has no effect without --wait'],
  ['submit c/p 1 --timeout 5s', '--timeout has no effect without --wait'],
  ['work c/p --postpone-delay 5s -- x', '--postpone-delay has no effect without --postpone-code'],
  ['run e --try --on-lost restart -- x', '--on-lost has no effect'],
  ['run e --apart 1s --on-lost restart -- x', '--on-lost has no effect'],
  ['run e --wait 1s --on-lost restart -- x', '--on-lost has no effect'],
  [`serve ${TLS} --tls-ca a --zookeeper 2181`, '--tls-ca has no effect on the --zookeeper port'],
  ['serve --region r --endpoint e', '--region, --endpoint have no effect without --cell'],
  ['table create --cells --stream', '--stream has no effect'],
  ['table create --tasks --stream', '--stream has no effect'],
  ['table print --region r', '--region has no effect'],
  ['table print --elections-table t', '--elections-table has no effect without --tasks'],
  ['table print --format terraform --json', '--json has no effect'],
  ['--table t simulate --region r --endpoint e', '--table, --region, --endpoint have no effect'],
  ['completion bash --table t', '--table has no effect'],
  ['completion bash --json', '--json has no effect'],
  ['serve --profile p', '--profile has no effect without --cell'],
  ['dev --profile p', '--profile has no effect on this command, which never contacts AWS'],
  ['simulate --profile p', '--profile has no effect'],
  ['version --region r', '--region has no effect'],
  ['version --json', '--json has no effect'],
  ['TENURE_LEASE_MS=5000 run e -- x', 'TENURE_LEASE_MS has no effect on this command: use --lease'],
  ['TENURE_RENEW_MS=1 run e -- x', 'TENURE_RENEW_MS has no effect on this command: use --heartbeat'],
  ['TENURE_STEP_DOWN_MS=1 run e -- x', 'TENURE_STEP_DOWN_MS has no effect on this command: use --grace'],
  ['TENURE_PRIORITY=1 run e -- x', 'TENURE_PRIORITY has no effect on this command: use --priority'],
  ['TENURE_YIELD_TO=priority run e -- x', 'TENURE_YIELD_TO has no effect on this command: use --yield-to'],
  ['TENURE_SUCCESSION=ring run e -- x', 'TENURE_SUCCESSION has no effect on this command: use --succession'],
  ['TENURE_CANDIDATE=ada run e -- x', 'TENURE_CANDIDATE has no effect on this command: use --id'],
  ['TENURE_NOTICE_QUEUE_URL=u TENURE_DRIFT=0.1 run e -- x', 'TENURE_NOTICE_QUEUE_URL, TENURE_DRIFT have no effect'],
  ['TENURE_ROSTER_MS=1 TENURE_WAKE_PORT=1 run e -- x', 'TENURE_ROSTER_MS, TENURE_WAKE_PORT have no effect'],
  ['TENURE_MULTI_REGION=true agent', 'TENURE_MULTI_REGION has no effect'],
  ['TENURE_CLUSTER_LEASE_MS=1 work c/p -- x', 'TENURE_CLUSTER_LEASE_MS has no effect on this command: use --lease'],
  ['TENURE_CONCURRENCY=2 work c/p -- x', 'TENURE_CONCURRENCY has no effect on this command: use --concurrency'],
  ['TENURE_CLUSTER_RENEW_MS=1 work c/p -- x', 'TENURE_CLUSTER_RENEW_MS has no effect'],
])('a warning: %s', async (line, message) => {
  expect(await warningsOf(line)).toEqual([expect.stringContaining(`tenure: warning: ${message}`)]);
});

test.each([
  'status e --all',
  'challenge e --wait --timeout 5s',
  'resign e --timeout 5s',
  'submit c/p 1 --wait --timeout 5s --max-tries 3',
  'submit c/p 1 --replace --key k',
  'submit c/p --file f --replace --key-field id',
  'work c/p --postpone-code 75 --postpone-delay 5s -- x',
  'run e --try -- x',
  'submit c/p 1 --delay 0',
  'run e --try --on-lost exit -- x',
  'run e --on-lost restart -- x --lease 5',
  `serve ${TLS} --tls-ca a`,
  `serve ${TLS} --zookeeper 2181`,
  'serve --cell c --table t --region r --endpoint e',
  'table create --stream',
  'agent --token-file t',
  'TENURE_AGENT_TOKEN_FILE= agent --no-token',
  'TENURE_ELECTIONS=billing agent billing',
  'TENURE_ELECTIONS=billing agent --lock orders',
  'TENURE_TABLE=prod serve',
  'TENURE_TABLE=prod simulate --no-color',
  'TENURE_LEASE_MS=5000 run e --lease 5s -- x',
  'TENURE_LEASE_MS=5000 status',
  'TENURE_CANDIDATE=ada TENURE_TERM=3 run e -- x',
])('no warning: %s', async (line) => {
  expect(await warningsOf(line)).toEqual([]);
});

test.each(['run e', 'work c/p'])('%s --json prints a warning as a JSON event', async (command) => {
  const [line] = await warningsOf(`TENURE_DRIFT=0.1 ${command} --json -- x`);
  expect(JSON.parse(line!)).toMatchObject({ event: 'warning', message: expect.stringContaining('TENURE_DRIFT') });
});

test.each(['ignored', 'withAny', 'without'])('a rule cannot name an unknown flag in `%s`', (list) => {
  const command = new Command('tenure').option('--json').command('status').option('--all');
  const naming = (flag: string) => () => addRules(command, [{ ignored: ['--all'], reason: 'here', [list]: [flag] }]);
  expect(naming('--every')).toThrow('A rule of `tenure status` names --every, which is not one of its flags.');
  for (const known of ['--all', '--json', 'TENURE_TERM']) expect(naming(known)).not.toThrow();
});
