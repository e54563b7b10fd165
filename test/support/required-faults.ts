/**
 * Fails a test whose fault has never happened, because such a test passes whatever the code does under that fault.
 *
 * Benchmarks, the nemesis and bundled simulations use the same helpers, so this file does not import vitest. Outside
 * {@link checkingFaults}, it checks nothing.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { processWide } from '../../lib/base/process-wide.js';

/** Chooses the fault of a request. It returns the fault or throws it, and a falsy result means none. */
type Rule = (...request: never[]) => unknown;

/** For each fault of the current test that has not happened yet, an error whose stack shows where it was set. */
const pending = processWide('test-pending-faults', () => new AsyncLocalStorage<Set<Error>>());
const optionalRules = processWide('test-optional-rules', () => new WeakSet<Rule>());

/** @throws Error if the test has ended without one of its faults */
export async function checkingFaults<Result>(test: () => Promise<Result>): Promise<Result> {
  const errors = new Set<Error>();
  const result = await pending.run(errors, test);
  const [first] = errors;
  if (first !== undefined) throw first;
  return result;
}

/** Requires a fault in the current test. @returns the function to call when it happens */
export function requireFault(description: string): () => void {
  const errors = pending.getStore();
  if (errors === undefined) return () => {};
  const error = new Error(`This fault has never happened: ${description}`);
  errors.add(error);
  return () => void errors.delete(error);
}

/** Returns the same rule, which must now choose a fault at least once, unless it is {@link optional}. */
export function required<Given extends Rule>(rule: Given): Given {
  if (isOptional(rule)) return rule;
  const onFault = requireFault(`${rule}`);
  const watched: Rule = (...request) => {
    try {
      const fault = rule(...request);
      if (fault) onFault();
      return fault;
    } catch (error) {
      onFault();
      throw error;
    }
  };
  return optional(watched as Given); // it is watched already
}

/** Exempts a rule that only watches requests, that draws random faults, or that no request is meant to match. */
export function optional<Given extends Rule>(rule: Given): Given {
  const exempt: Rule = (...request) => rule(...request); // other tests may require the same function
  optionalRules.add(exempt);
  return exempt as Given;
}

export const isOptional = (rule: Rule): boolean => optionalRules.has(rule);

/** The rule that ends a fault. */
export const NO_FAULT: () => undefined = optional(() => undefined);

/** A rule that lets every request pass, and causes another fault, such as a pause, at each one that matches. */
export function triggerAt<Request>(
  matches: (request: Request) => boolean,
  cause: () => unknown,
): (request: Request) => undefined {
  const isDue = required(matches);
  return optional((request: Request): undefined => {
    if (isDue(request)) cause();
  });
}
