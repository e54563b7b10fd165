/** The manual's app for an election in Lambda, synthesised as the CDK's command does, on the model of an account. */
import { expect, test } from 'vitest';
import { Account } from '../../support/account/account.js';
import { synthesiseExample } from '../../support/account/example-app.js';
import { MINUTE } from '../../support/account/timeline.js';

test('app.ts: the work starts at the first tick, and the relay stops it without a failure', async () => {
  await using account = await Account.open();
  const logged = (pattern: RegExp) => [
    ...new Set(account.logs.events.flatMap(({ text }) => pattern.exec(text)?.[0] ?? [])),
  ];
  await account.deploy(await synthesiseExample('serverless-election', 'Billing'));
  await account.pass(2 * MINUTE);
  expect(logged(/working in term \d+/)).toEqual(['working in term 1']);
  await account.pass(12 * MINUTE);
  expect(logged(/working in term \d+/)).toEqual(['working in term 1', 'working in term 2']);
  expect(logged(/The work failed.*/)).toEqual([]);
  expect(account.firing).toEqual([]);
});
