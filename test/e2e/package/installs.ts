/** Each way to install the package gives a library and a command that work without the clone and without AWS. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Background, startsAndEnds } from './background.js';
import { type Checks, must, run } from './checks.js';
import { pasted } from './first-code.js';
import { add, MANIFEST, QUIETLY } from './packed.js';

/** The README's first program in two processes, on `tenure dev`: the leader is killed, and the standby leads. */
export function checkFailover(checks: Checks, how: string, project: string): Promise<void> {
  return checks.passes(`installed from ${how}: the README's first program fails over on \`tenure dev\``, async () => {
    const { file, code } = pasted('readme');
    writeFileSync(join(project, file), code);
    await using dev = new Background('npx --no-install tenure dev --port 0', project);
    const [, port] = await dev.waitFor(/AWS_ENDPOINT_URL_DYNAMODB=http:\/\/127\.0\.0\.1:(\d+)\n/);
    const command = `set -e; settings=$(npx --no-install tenure dev --env --port ${port}); eval "$settings"; node ${file}`;
    await using leader = new Background(command, project);
    await leader.waitFor(/leading term 1\n/);
    await using standby = new Background(command, project);
    await leader.waitFor(/(working\n[\s\S]*?){5}/);
    assert.doesNotMatch(standby.output, /leading|working/);
    await leader.stop('SIGKILL');
    await standby.waitFor(/leading term 2\nworking\n/);
    await standby.stop('SIGTERM');
    await dev.stop('SIGTERM');
  });
}

export function checkServeFile(checks: Checks, project: string): Promise<void> {
  return checks.passes('`tenure serve --file` serves, and keeps its data in the file', async () => {
    await startsAndEnds(
      'npx --no-install tenure serve --file state.db --zookeeper 0',
      project,
      {},
      /127\.0\.0\.1:\d+.*state\.db/,
    );
    assert.ok(statSync(join(project, 'state.db')).size > 0, 'the file is empty');
  });
}

export function checkServeRegistry(checks: Checks, project: string): Promise<void> {
  return checks.passes('`tenure serve --consul --eureka` answers both APIs', async () => {
    await using gateway = new Background(
      'npx --no-install tenure serve --consul 0 --eureka 0 --lease 20s --json',
      project,
    );
    await gateway.waitFor(/"eureka":.*\n/, 'out');
    const { consul, eureka } = JSON.parse(gateway.out);
    await fetch(`http://${consul}/v1/kv/greeting`, { method: 'PUT', body: 'hello' });
    assert.equal(await (await fetch(`http://${consul}/v1/kv/greeting?raw`)).text(), 'hello');
    assert.match(await (await fetch(`http://${eureka}/eureka/apps`)).text(), /<applications>/);
    await gateway.stop('SIGTERM');
  });
}

export async function checkGlobalInstall(checks: Checks, folder: string, tarball: string): Promise<void> {
  const prefix = join(folder, 'global');
  await add(folder, '--global', '--prefix', prefix, tarball);
  await checks.passes('installed globally: `tenure dev` starts', () =>
    startsAndEnds(`"${prefix}/bin/tenure" dev --port 0`, folder, {}, /AWS_ENDPOINT_URL_DYNAMODB=/),
  );
}

/** npm would warn of such a script on each install. */
export async function checkNoInstallScript(checks: Checks, tarball: string): Promise<void> {
  const manifest = await must('tar', run('tar', ['-xzOf', tarball, 'package/package.json'], dirname(tarball)));
  checks.that('the tarball has no `prepare` script', JSON.parse(manifest).scripts.prepare);
}

/** Work in a clone runs from the sources, so installing its dependencies must not take the time of a build. */
export async function checkNoBuildOnInstall(checks: Checks, clone: string): Promise<void> {
  rmSync(join(clone, 'dist'), { recursive: true });
  await must('npm install in the clone', run('npm', ['install', ...QUIETLY], clone));
  checks.that('`npm install` in a clone builds nothing', existsSync(join(clone, 'dist')) ? 'it made dist' : undefined);
}

export function checkFailedPack(checks: Checks, clone: string): Promise<void> {
  return checks.passes('an `npm pack` that fails leaves package.json as it was', async () => {
    const manifest = () => readFileSync(join(clone, 'package.json'), 'utf8');
    const before = manifest();
    const { code } = await run('npm', ['pack', '--pack-destination', 'no-such-folder'], clone);
    assert.notEqual(code, 0);
    assert.equal(manifest(), before);
  });
}

export async function checkSilentPack(checks: Checks, clone: string): Promise<void> {
  const ended = await run('npm', ['pack', '--silent', '--dry-run'], clone);
  checks.ended(
    '`npm pack --silent` prints only the file name',
    ended,
    new RegExp(`^tenure-${MANIFEST.version}.tgz\n$`),
  );
}
