/**
 * `npm run rehearse:alarms`: runs the functions and their alarms in a model of an AWS account.
 *
 * Bundles and images run in real processes, on virtual time and a real engine, with the template's IAM policies. The
 * template's own alarms are evaluated each minute on what the code emits. Every alarm must be seen both to fire in time
 * and to stay quiet.
 */
import '../../support/no-aws.js';
import { Command } from 'commander';
import { parseCount } from '../../../lib/cli/option-values.js';
import { Account } from '../../support/account/account.js';
import { Coverage } from './coverage.js';
import { nameOf, SCENARIOS, SHORT_FORM } from './plan.js';
import type { Scenario } from './scenario.js';
import { tableProblems, writeTable } from './table.js';

/** Accounts are independent, and one leaves a core idle while it waits for its processes. */
const AT_ONCE = 4;

const options = new Command('npm run rehearse:alarms --')
  .option('--short', 'run the short form, as CI does')
  .option('--only <pattern>', 'run the scenarios whose names match this regular expression')
  .option('--seed <n>', 'the seed of all ids and jitter', parseCount(1, 2 ** 31), 1)
  .option('--logs', "print each scenario's logs")
  .option('--write', "rewrite the manual's tables, and run nothing")
  .parse()
  .opts<{ short?: true; only?: string; seed: number; logs?: true; write?: true }>();

const coverage = new Coverage();

/** @returns whether it passed */
async function rehearse(scenario: Scenario): Promise<boolean> {
  await using account = await Account.open({ startsAt: scenario.startsAt, seed: options.seed });
  const startedAt = performance.now();
  let hasPassed = false;
  try {
    await account.deploy(scenario.setUp.assembly());
    const remark = await scenario.run(account);
    console.log(
      `ok    ${nameOf(scenario)}${remark ? `: ${remark}` : ''} (${Math.round((performance.now() - startedAt) / 1_000)} s)`,
    );
    hasPassed = true;
  } catch (error) {
    const isCheck = error instanceof Error && error.name === 'AssertionError';
    console.log(`FAIL  ${nameOf(scenario)}:`, isCheck ? error.message : error);
  }
  coverage.add(scenario, account, hasPassed);
  if (options.logs)
    for (const { at, group, text } of account.logs.events) console.log(new Date(at).toISOString(), group, text);
  return hasPassed;
}

async function main(): Promise<void> {
  const pattern = options.only ?? (options.short ? SHORT_FORM : undefined);
  const chosen = SCENARIOS.filter((scenario) => new RegExp(pattern ?? '').test(nameOf(scenario)));
  if (chosen.length === 0)
    throw new Error(`No scenario matches ${pattern}. Their names are like "${nameOf(SCENARIOS[0]!)}".`);
  console.log(`${chosen.length} scenarios, seed ${options.seed}`);
  const waiting = [...chosen];
  let passed = 0;
  const work = async () => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) if (await rehearse(next)) passed += 1;
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const problems = [...(pattern === undefined ? coverage.gaps : []), ...tableProblems(SCENARIOS)];
  for (const problem of problems) console.log(`FAIL  ${problem}`);
  console.log(`${passed} of ${chosen.length} scenarios passed, with ${coverage.size} alarms.`);
  process.exitCode = passed === chosen.length && problems.length === 0 ? 0 : 1;
}

if (options.write) writeTable(SCENARIOS);
else await main();
