/** TLS files and AWS profiles, as Windows tools save them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { zookeeperCli } from '../../../lib/cli/commands/cell/zookeeper.js';
import { useProfile } from '../../../lib/cli/profiles.js';

const folder = mkdtempSync(join(tmpdir(), 'tenure-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

const fromPowerShell = (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le');

test('TLS files are decoded, and one that is not PEM is refused by its flag', async () => {
  const pem = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const flags = { tls: 0, tlsKey: fileOf('key', `\ufeff${pem}`), tlsCert: fileOf('cert', fromPowerShell(pem)) };
  expect(await zookeeperCli.serveOptions(flags, () => {})).toMatchObject({
    zookeeper: { tls: { key: Buffer.from(pem), cert: Buffer.from(pem) } },
  });
  const empty = zookeeperCli.serveOptions({ ...flags, tlsCa: fileOf('ca', '') }, () => {});
  await expect(empty).rejects.toThrow(/--tls-ca file .* is empty\. Expected PEM/);
  const withCa = (text: string) =>
    zookeeperCli.serveOptions({ ...flags, tlsCa: fileOf('ca', Buffer.from(text, 'latin1')) }, () => {});
  await expect(withCa(`friendlyName: Müller\n${pem}friendlyName: Büro\n${pem}`)).resolves.toBeDefined();
  await expect(withCa(pem.replace('AAAA', 'AAüA'))).rejects.toThrow(/--tls-ca file .* not valid UTF-8/);
});

test('an AWS configuration in UTF-16 is named as the reason for a missing profile', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('AWS_CONFIG_FILE', fileOf('config', fromPowerShell('[profile shop]\nregion = eu-west-1\n')));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(folder, 'none'));
  expect(() => useProfile('shop')).toThrow(/config is in UTF-16/);
});
