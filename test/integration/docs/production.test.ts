/** Follows the production guide, on a real PostgreSQL server, and checks the stack that it shows. */
import { join } from 'node:path';
import { App, Stack } from 'aws-cdk-lib';
import { Cluster, ContainerImage } from 'aws-cdk-lib/aws-ecs';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { expect, onTestFinished, test } from 'vitest';
import { BillingServiceStack } from '../../../examples/production/stack.js';
import { Election } from '../../../lib/index.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { sectionOf, tableAt } from '../../support/markers.mjs';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';
import { withGrants } from '../../support/printed-policy.js';
import { until } from '../../support/until.js';
import { checkedTemplate } from '../cloud/template.js';
import { TutorialReader } from './tutorial-reader.js';

const GUIDE = 'production-guide';
const GRANTS = [...sectionOf(GUIDE).matchAll(/--grant (\S+)/g)].map(([, grant]) => grant!);

test.skipIf(POSTGRES_PROGRAMS === undefined)(GUIDE, async () => {
  await using postgres = await startPostgres();
  await TutorialReader.follow(GUIDE, async (reader) => {
    reader.addProgram(join(POSTGRES_PROGRAMS!, 'psql'));
    reader.addVariables(postgres.env);
    await reader.install();
    // snippets.test.ts checks that these blocks are the examples that the commands run.
    for (const code of ['election.run(', 'new pg.Pool(']) reader.next('ts', code);
    await reader.startNext('tenure dev').prints('export ');
    await reader.setEnvironment();

    // From here on, every command has only the permissions that the guide prints.
    const dev = `http://127.0.0.1:${reader.port(8000)}`;
    const role = await withGrants({ endpoint: dev, tableName: 'tenure' }, ...GRANTS);
    onTestFinished(() => role.stop());
    reader.addVariables({ AWS_ENDPOINT_URL_DYNAMODB: role.endpoint });
    await using job = new Election({ name: 'billing-report', tableName: 'tenure', client: engineClient(dev) });
    const first = await reader.startNext('service.ts').prints('leading term 1\n');
    const second = reader.start(first.commands);
    const report = reader.next('sh', 'tenure job run');
    await until('the schedule', async () => (await job.jobStatus()) !== undefined);
    await reader.start(report).succeeds();
    const status = reader.next('sh', 'tenure status');
    await until('the hourly report', async () => (await postgres.rows('TABLE reports')).length > 0);
    expect(role.denied).toEqual([]);
    const [, pid] = /-(\d+)-[0-9a-f]{8}\b/.exec(await reader.start(status).succeeds())!;
    await reader.killNext('kill', Number(pid));
    expect(await first.succeeds()).toContain('term 1 is over: closed');
    await second.prints('leading term 2\n');
    await reader.runNext('INSERT INTO orders');
    await until('the payment', async () => (await postgres.rows('TABLE payments')).length > 0);
    expect(await reader.runNext('TABLE payments')).toMatch(/1 \| +25 \| +2 \| .+\n\(1 row\)/);
    expect(first.output + second.output).not.toMatch(/denied|not authorized|failed/i);

    const command: string[] = JSON.parse(reader.next('dockerfile', 'start.sh').replace('CMD', ''));
    const deniedToCli = [...role.denied];
    const deployed = reader.start(`TENURE_ELECTION=billing TENURE_WAKE_PORT=0 ${command.join(' ')}`);
    await using election = new Election({ name: 'billing', tableName: 'tenure', client: engineClient(dev) });
    await until('its entry in the roster', async () => (await election.roster()).length > 0);
    expect(role.denied, deployed.output).toEqual(deniedToCli);
    await deployed.stop('SIGTERM'); // outside a container, the program would survive a SIGKILL of its script
    reader.next('ts', 'ServerlessElection');
    await reader.runNext('table print');
    expect(await reader.start('cat tenure.yaml').succeeds()).toContain('election#billing-report');
    // With a long lease, a stall cannot fail the check of the latency.
    const doctor = reader.next('sh', 'tenure doctor');
    const checks = await reader.start(`${doctor.trim()} --lease 15m`).succeeds();
    for (const line of [/passed +safety\.one-winner/, /passed +role\.allowed/, /unchecked +table\./])
      expect(checks).toMatch(line);
  });
});

test('the stack grants both elections, and sends the alarms that the guide lists to the topic', () => {
  const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } });
  const env = { account: '123456789012', region: 'us-east-1' };
  const platform = new Stack(app, 'Platform', { env });
  const template = checkedTemplate(
    new BillingServiceStack(app, 'Billing', {
      env,
      cluster: new Cluster(platform, 'Cluster'),
      container: { image: ContainerImage.fromRegistry('registry.example.com/billing:1') },
      topic: new Topic(platform, 'Alarms'),
    }),
  );
  const policies = Object.entries(template.findResources('AWS::IAM::Policy'));
  const ofTask = JSON.stringify(policies.filter(([id]) => id.startsWith('TaskTaskRole')));
  for (const grant of GRANTS)
    expect(ofTask).toContain(`"${grant.replace('candidate=', 'election#').replace('=', '#')}"`);
  template.hasResourceProperties('AWS::EC2::SecurityGroupIngress', { IpProtocol: 'udp', FromPort: 7655 });

  const alarms = Object.entries(template.findResources('AWS::CloudWatch::Alarm'));
  const listed = [...tableAt('production-alarms').matchAll(/^\| \[(\w+)\]/gm)].map(([, name]) => name!.toLowerCase());
  expect(alarms.map(([id]) => listed.find((name) => id.toLowerCase().includes(name)) ?? id).sort()).toEqual(
    listed.sort(),
  );
  for (const [, { Properties }] of alarms) expect(Properties.AlarmActions).toHaveLength(1);
});
