/** In a user's project: one process uses the package by `import` and by `require` at once. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { App, Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';

const require = createRequire(import.meta.url);
const both = async (entry) => [await import(entry), require(entry)];
const [, , tableName] = process.argv;

const [esm, cjs] = await both('tenure');
assert.notEqual(esm.Election, cjs.Election);
assert.throws(() => new cjs.Election({ name: '', tableName }), esm.TenureError);
assert.throws(() => new esm.Election({ name: '', tableName }), cjs.TenureError);

// Elections of both copies listen on one UDP port, and each starts its guardian process.
const probe = createSocket('udp4').bind(0, '127.0.0.1');
await once(probe, 'listening');
const wake = { host: '127.0.0.1', port: probe.address().port };
await new Promise((closed) => probe.close(closed));
const errors = [];
const elections = [esm, cjs].map(
  ({ Election }, at) => new Election({ name: `copy-${at}`, tableName, wake, guardian: true }),
);
for (const election of elections) election.on('error', (error) => errors.push(error.message));
const leaderships = await Promise.all(elections.map((election) => election.campaign()));
for (const leadership of leaderships) await leadership.proclaim('here');
await Promise.all(elections.map((election) => election.close()));
assert.deepEqual(errors, []);

// Elections on one table share its publisher, watchdog and alarms, whichever copies made them.
function templateBy(first, second) {
  const stack = new Stack(new App({ context: { 'aws:cdk:bundling-stacks': [] } }), 'Stack');
  const { table } = new first.ServerlessElection(stack, 'First', { election: 'first' });
  new second.ServerlessElection(stack, 'Second', { election: 'second', table });
  return Template.fromStack(stack).toJSON();
}
const [esmCloud, cjsCloud] = await both('tenure/cloud');
assert.deepEqual(templateBy(cjsCloud, esmCloud), templateBy(esmCloud, esmCloud));
console.log('the copies work together');
