/** The CLI reference and the top-level help. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { makeProgram } from '../../../lib/cli/program.js';
import { CLI_PAGE, cliPage } from '../../../scripts/reference/cli-page.js';

test('docs/reference/cli.md matches the command definitions (else: npm run reference)', () => {
  expect(readFileSync(CLI_PAGE, 'utf8')).toBe(cliPage());
});

test('--help lists every command in one of six groups', () => {
  const help = makeProgram({ exitCode: 0 }).helpInformation();
  expect(help.match(/^.*Commands:$/gm)).toEqual(
    ['Election', 'Cluster', 'Worker Pool', 'Cell', 'Operations', 'Local'].map((group) => `${group} Commands:`),
  );
});

test('`serve --help` groups its flags, and leaves only those of every gateway without a group', () => {
  const serve = makeProgram({ exitCode: 0 }).commands.find((command) => command.name() === 'serve')!;
  expect(serve.helpInformation().match(/^.+(?= Options:$)/gm)).toEqual([
    'Storage',
    'Peer',
    'Monitoring',
    'TLS',
    'ZooKeeper',
    'etcd',
    'Consul and Eureka',
    'Global',
  ]);
  const ungrouped = serve.options.filter(({ helpGroupHeading }) => helpGroupHeading === undefined);
  expect(ungrouped.map(({ long }) => long)).toEqual([
    '--protocol',
    '--host',
    '--no-auth',
    '--advertise',
    '--shutdown-delay',
  ]);
});
