/** From a real Eureka into a cell, and back as the runbook says. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { tenure } from '../../../../integration/cli/in-process.js';
import { type Document, instancesIn, registration } from '../../../../support/cells/registry/eureka.js';
import { RegistryApis } from '../../../../support/cells/registry/registry-apis.js';
import { codeAt } from '../../../../support/markers.mjs';
import { freshTable } from '../../../../support/table.js';
import { until } from '../../../../support/until.js';
import { startEureka } from '../eureka-server.js';
import { missingSpring } from '../spring.js';

/** Without the times at which the server took each record. */
async function instancesAt(url: string): Promise<Document[]> {
  const apps = await (await fetch(`${url}/eureka/apps`, { headers: { accept: 'application/json' } })).json();
  return instancesIn(apps)
    .map(({ lastUpdatedTimestamp: _, actionType: __, leaseInfo, ...rest }) => ({
      ...rest,
      lease: leaseInfo.durationInSecs,
    }))
    .sort((a, b) => a.instanceId.localeCompare(b.instanceId));
}

// Skipped without a JDK and Maven, which build the server.
test.skipIf(missingSpring('eureka-server') !== undefined)('instances survive the way there and back', async () => {
  const [table, eureka] = await Promise.all([
    freshTable(),
    startEureka({ 'eureka.server.use-read-only-response-cache': false }),
  ]);
  onTestFinished(eureka.stop);
  const send = async (method: string, path: string, body?: object) => {
    const init = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    expect((await fetch(`${eureka.url}/eureka/apps/${path}`, init)).ok, `${method} ${path}`).toBe(true);
  };
  const all = [
    ['WEB', 'ada', { metadata: { zone: 'größe "a" \\n $HOME' } }],
    ['WEB', 'ben', { status: 'DOWN' }],
    ['PAY', 'cy:8443', { securePort: { $: 8443, '@enabled': 'true' } }],
  ] as const;
  for (const [app, id, fields] of all)
    await send('POST', app, registration(app, id, { leaseInfo: { durationInSecs: 3_600 }, ...fields }));
  await send('PUT', 'PAY/cy:8443/status?value=OUT_OF_SERVICE');
  const original = await instancesAt(eureka.url);
  expect(original.map(({ status }) => status)).toEqual(['UP', 'DOWN', 'OUT_OF_SERVICE']);

  const flags = ['--cell', 'shop', '--table', table.tableName, '--endpoint', table.endpoint];
  expect(await tenure('cell', 'import', `${eureka.url}/eureka`, ...flags)).toMatchObject({ code: 0, err: '' });
  const apis = await RegistryApis.start(table);
  onTestFinished(() => apis.close());
  expect(await instancesAt(apis.eureka)).toEqual(original);

  for (const [app, id] of all) await send('DELETE', `${app}/${id}`);
  await until('Eureka to be empty', async () => (await instancesAt(eureka.url)).length === 0);
  const commands = codeAt('leave-to-eureka');
  const script = commands.replace('http://GATEWAY:8761', apis.eureka).replace('http://EUREKA:8761', eureka.url);
  await promisify(execFile)('sh', ['-ec', script], { env: { PATH: process.env.PATH } });
  expect(await instancesAt(eureka.url)).toEqual(original);
  // A client that moves back goes on renewing.
  await send('PUT', `WEB/ada?status=UP&lastDirtyTimestamp=${original[0].lastDirtyTimestamp}`);
});
