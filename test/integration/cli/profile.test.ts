/** `--profile`, with AWS configuration files of the test's own, which point at a proxy on loopback. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect } from 'vitest';
import type { Scene } from '../../support/scene.js';
import { type Cli, test } from './cli.js';

/** Defines the profiles `default` and `staging`, and collects the access key and Region of each request. */
async function profiles(cli: Cli, scene: Scene): Promise<{ env: NodeJS.ProcessEnv; signers: Set<string> }> {
  const signers = new Set<string>();
  const proxy = createServer((incoming, response) => {
    const [, key, region] = /Credential=(\w+)\/\d+\/([\w-]+)/.exec(incoming.headers.authorization ?? '') ?? [];
    signers.add(`${key} ${region}`);
    const forwarded = request(scene.table.endpoint, { method: 'POST', headers: incoming.headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    );
    incoming.pipe(forwarded.on('error', () => response.destroy()));
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  scene.afterwards(() => void proxy.close().closeAllConnections());
  const endpoint = `endpoint_url = http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  writeFileSync(
    cli.file('config'),
    `[default]\nregion = us-west-2\nendpoint_url = http://127.0.0.1:9\n[sso-session office]\n` +
      `[profile staging]\nregion = eu-north-1\n${endpoint}\n`,
  );
  const keys = (name: string, key: string) => `[${name}]\naws_access_key_id = ${key}\naws_secret_access_key = secret\n`;
  writeFileSync(cli.file('credentials'), keys('default', 'DEFAULTKEY') + keys('staging', 'STAGINGKEY'));
  const env = {
    ...Object.fromEntries(
      Object.keys(cli.env).flatMap((name) => (/^AWS_(ENDPOINT|.*REGION)/.test(name) ? [[name]] : [])),
    ),
    AWS_CONFIG_FILE: cli.file('config'),
    AWS_SHARED_CREDENTIALS_FILE: cli.file('credentials'),
    AWS_ACCESS_KEY_ID: 'ENVIRONMENTKEY',
    AWS_PROFILE: 'default',
  };
  return { env, signers };
}

describe.concurrent('--profile', () => {
  test.for(['ls', 'history billing', 'members shop'])(
    'gives `%s` its keys, Region and endpoint, whatever the environment has',
    async (line, { cli, scene }) => {
      const { env, signers } = await profiles(cli, scene);
      const { code, err } = await cli.run([...line.split(' '), '--profile', 'staging'], { env });
      expect(code, err).toBe(0);
      expect(err).not.toMatch(/warning/i);
      expect([...signers]).toEqual(['STAGINGKEY eu-north-1']);
    },
  );

  test('applies to `run`, and leaves the environment of its command unchanged', async ({ cli, scene }) => {
    const { env, signers } = await profiles(cli, scene);
    const command = ['sh', '-c', 'echo $AWS_PROFILE $AWS_ACCESS_KEY_ID'];
    const args = ['--profile', 'staging', 'run', scene.name, '--once', '--lease', '1m', '--', ...command];
    expect(await cli.run(args, { env })).toMatchObject({ code: 0, out: 'default ENVIRONMENTKEY\n' });
    expect([...signers]).toEqual(['STAGINGKEY eu-north-1']);
  });

  test('is refused before any request if there is no such profile', async ({ cli, scene }) => {
    const { env, signers } = await profiles(cli, scene);
    const { code, err } = await cli.run(['ls', '--profile', 'office'], { env });
    expect(err).toBe(
      `tenure: There is no AWS profile "office" in ${cli.file('config')} or ${cli.file('credentials')}. ` +
        'The profiles are: default, staging.\n',
    );
    expect([code, signers.size]).toEqual([2, 0]);
  });

  test.for([
    ['default', undefined],
    ['absent', 'absent'],
  ])('accepts %s without files, as the SDK does with AWS_PROFILE=%s', async ([profile, AWS_PROFILE], { cli }) => {
    const env = { AWS_PROFILE, AWS_CONFIG_FILE: cli.file('none'), AWS_SHARED_CREDENTIALS_FILE: cli.file('none') };
    const { code, err } = await cli.run(['dev', '--env', '--profile', profile!], { env });
    expect(code, err).toBe(0);
  });

  test('is completed from the files', async ({ cli, scene }) => {
    const { env } = await profiles(cli, scene);
    const { out } = await cli.run(['complete', '--', 'ls', '--profile', 's'], { env });
    expect(out).toBe('staging\tan AWS profile\n');
  });
});
