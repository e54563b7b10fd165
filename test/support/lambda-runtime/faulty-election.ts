/** An election whose candidates run `faulty-work.ts`, and what their logs say. */
import { fileURLToPath } from 'node:url';
import { tryParseJson } from '../../../lib/base/json-text.js';
import { ServerlessElection } from '../../../lib/cloud/index.js';
import { synthesise } from '../account/synthesis.js';
import type { Assembly } from '../account/template.js';
import type { Deployment } from './deployment.js';
import type { Environment } from './environment.js';
import type { Fault, WorkLine } from './faulty-work.js';

export function faultyElection(props: { readonly candidates: number; readonly guardian: boolean }): Assembly {
  const work = { entry: fileURLToPath(new URL('faulty-work.ts', import.meta.url)) };
  return synthesise(
    'Faulty',
    (stack) => new ServerlessElection(stack, 'Election', { election: 'faulty', work, ...props }),
  );
}

/** @param afterMs how long the work runs before it fails, for each term from the first. Later terms do not fail */
export function planFault({ heartbeaters }: Deployment, fault: Fault, afterMs: readonly number[]): void {
  for (const { variables } of heartbeaters)
    Object.assign(variables, { FAULT: fault, FAULT_AFTER_MS: JSON.stringify(afterMs) });
}

export const jsonLinesOf = ({ log }: Pick<Environment, 'log'>): Record<string, unknown>[] =>
  log.split('\n').flatMap((line) => (line.startsWith('{') && (tryParseJson(line) as Record<string, unknown>)) || []);

export const workLinesOf = ({ environments }: Deployment, work: WorkLine['work']): WorkLine[] =>
  environments.flatMap(jsonLinesOf).filter((line) => line.work === work) as unknown as WorkLine[];
