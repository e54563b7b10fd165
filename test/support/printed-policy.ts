/** A table as a deployed role sees it: behind the policies that `tenure table print` writes. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { built } from './built.js';
import { type PolicyStatement, tableArn } from './dynamo-rules/policy.js';
import { type RulesProxy, startRulesProxy } from './dynamo-rules/proxy.js';
import type { TestTable } from './table.js';

interface Template {
  readonly Resources: Record<
    string,
    { Type: string; Properties: { PolicyDocument: { Statement: PolicyStatement[] } } }
  >;
}

/** The statements of the managed policies in a printed template for one table. */
function statementsOf({ Resources }: Template, tableName: string): PolicyStatement[] {
  return Object.values(Resources)
    .filter(({ Type }) => Type === 'AWS::IAM::ManagedPolicy')
    .flatMap(({ Properties }) => Properties.PolicyDocument.Statement)
    .map((statement) => ({ ...statement, Resource: tableArn(tableName) }));
}

/**
 * Starts a proxy that allows only these grants. `denied` lists the operations that it has refused.
 * @param grants as for `--grant`, such as `candidate=billing`
 */
export async function withGrants(
  { endpoint, tableName }: Pick<TestTable, 'endpoint' | 'tableName'>,
  ...grants: string[]
): Promise<RulesProxy & { readonly denied: readonly string[] }> {
  const args = ['table', 'print', '--json', ...grants.flatMap((grant) => ['--grant', grant])];
  const { stdout } = await promisify(execFile)(process.execPath, [built('bin/tenure.ts'), ...args]);
  const denied: string[] = [];
  const proxy = await startRulesProxy({
    target: endpoint,
    seed: 1,
    policy: statementsOf(JSON.parse(stdout), tableName),
    onRequest: ({ op, outcome }) => outcome === 'denied' && denied.push(op),
  });
  return { ...proxy, denied };
}
