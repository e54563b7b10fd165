/** The manual's shell blocks whose later steps would do harm after a failed one. Each program is a stand-in that logs its call. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { codeAt } from '../../support/markers.mjs';

const PROGRAMS = [
  'tenure',
  'npm',
  'npx',
  'cdk',
  'aws',
  'terraform',
  'etcd',
  'etcdutl',
  'etcdctl',
  'docker',
  'mkdir',
  'cp',
  'mv',
  'curl',
  'dig',
];

/** @param failingCall the number of the call that exits with 1 */
function run(block: string, variables: string[], failingCall = 0) {
  const cwd = mkdtempSync(join(tmpdir(), 'block-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'calls'), '');
  const body = `calls=$((calls + 1)); echo "$1" >> calls; [ $calls != ${failingCall} ]`;
  const standIns = PROGRAMS.map((name) => `${name}() { set -- ${name}; ${body}; }`).join('\n');
  const env = Object.fromEntries(variables.map((name) => [name, 'set']));
  const { status } = spawnSync('/bin/sh', ['-c', `calls=0\n${standIns}\n${block}`], { cwd, env });
  return { isSuccess: status === 0, calls: readFileSync(join(cwd, 'calls'), 'utf8').split('\n').filter(Boolean) };
}

describe.each([
  'import-etcd-snapshot',
  'copy-to-zookeeper',
  'restore-in-etcd',
  'cell-import-backup',
  'print-terraform-file',
  'deploy-printed-table',
  'deploy-from-python',
  'terraform-restored-table',
  'destroy-tutorial',
  'remove-template-stack',
  'remove-bootstrap-stack',
  'build-gateway-image',
  'enable-etcd-users',
  'invoke-locally',
  'register-and-resolve',
  'readme-deploy-lambda',
  'readme-deploy-demo',
  'deploy-lambda-election',
  'deploy-demo-app',
  'deploy-scheduled-job',
  'plan-account-run',
  'run-account-contract',
])('%s', (marker) => {
  const block = codeAt(marker);
  const variables = [...new Set(block.match(/(?<=\$\{?)[A-Z_]+/g))];

  test('fails at its first step, and runs no other', () => {
    const whole = run(block, variables);
    expect([whole.isSuccess, whole.calls.length > 1]).toEqual([true, true]);
    expect(run(block, variables, 1)).toEqual({ isSuccess: false, calls: whole.calls.slice(0, 1) });
  });

  test.each(variables)('fails without %s', (name) => {
    const others = variables.filter((other) => other !== name);
    expect(run(block, others).isSuccess).toBe(false);
  });
});
