/** The app's optional candidates, and the commands that it prints. The emulator's scenario of the README runs them. */
import { expect, test } from 'vitest';
import { makeDemo, Synthesised } from './template.js';

const TENURE = 'node --import tsx bin/tenure.ts';
const PLACE = '--table Election/Leases/Table --region <AWS::Region>';

function outputsOf(stack: Synthesised): Record<string, string> {
  const outputs = Object.entries(stack.json.Outputs as Record<string, { Value: unknown }>);
  return Object.fromEntries(outputs.map(([name, { Value }]) => [name, stack.text(Value)]));
}

test('by default it prints how to watch a failover, and has no network and no function URL', () => {
  const stack = new Synthesised(makeDemo());
  const outputs = outputsOf(stack);
  expect(outputs.FailoverCommand).toBe(`${TENURE} failover demo --yes ${PLACE}`);
  expect(outputs.DashboardUrl).toMatch(/^https:.*cloudwatch/);
  expect(Object.keys(outputs).filter((name) => name.startsWith('Turn'))).toEqual([]);
  expect(Object.values(stack.resources).filter(({ Type }) => /::(EC2|ECS)::|::Url$/.test(Type))).toEqual([]);
});

test('`ecs` and `leaseApi` add candidates that take turns, need no NAT gateway, and can be removed whole', () => {
  const settings = { ecs: true, leaseApi: true, removal: 'destroy', leaseMs: 20_000, candidates: ["ada's"] };
  const stack = new Synthesised(makeDemo(settings));
  expect(outputsOf(stack)).toMatchObject({
    TurnOfFunction: `${TENURE} transfer demo --to 'ada'\\''s' ${PLACE}`,
    TurnOfContainer: `${TENURE} transfer demo --to demo-ecs ${PLACE}`,
    TurnOfCurl: expect.stringMatching(/LEASE_MS=20000 .* demo demo-curl sleep .* transfer demo --to demo-curl /),
  });
  const task = stack.only('AWS::ECS::TaskDefinition');
  const [{ Command }] = task.ContainerDefinitions as [{ Command: unknown[] }];
  expect(Command.map((word) => stack.text(word)).join(' ')).toMatch(
    /^run demo --table Election\/Leases\/Table --id demo-ecs --lease 20000ms -- /,
  );
  expect(task.RuntimePlatform).toMatchObject({ CpuArchitecture: 'ARM64' });
  expect(stack.permissions()['Ecs/Task/TaskRole']!.join()).toMatch(/UpdateItem.*election#demo/);
  expect(stack.only('AWS::ECS::Service').NetworkConfiguration).toMatchObject({
    AwsvpcConfiguration: { AssignPublicIp: 'ENABLED' },
  });
  expect(stack.only('AWS::EC2::SecurityGroup').SecurityGroupIngress).toBeUndefined();
  expect(stack.of('AWS::EC2::NatGateway')).toEqual({});
  const retained = Object.entries(stack.resources).filter(([, { DeletionPolicy }]) => DeletionPolicy === 'Retain');
  expect(retained.map(([path]) => path)).toEqual([]);
});

test.each([true, false])('the functions yield to the task only with `preferEcs`: %s', (preferEcs) => {
  const stack = JSON.stringify(new Synthesised(makeDemo({ ecs: true, preferEcs, candidates: 1 })).json);
  expect(stack.includes('"--priority","1","--"')).toBe(preferEcs);
  expect(stack.includes('"TENURE_YIELD_TO":"priority"')).toBe(preferEcs);
});
