/** Which candidate a function is, so that the dashboard can call it by its id. */
import type { IFunction } from 'aws-cdk-lib/aws-lambda';
import { processWide } from '../../base/process-wide.js';

const IDS = processWide('candidate-ids', () => new WeakMap<IFunction, string>());

export function noteCandidateId(fn: IFunction, id: string): void {
  IDS.set(fn, id);
}

/** Undefined for a function that no `Heartbeater` has set up. */
export const candidateIdOf = (fn: IFunction): string | undefined => IDS.get(fn);
