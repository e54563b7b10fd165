/** A call of `run()` that waits for its answer. One call of a process at a time reads the table, and answers the others. */
import { show, TenureError } from '../../base/errors.js';
import { Latch } from '../../base/latch.js';
import type { LocalLock } from '../local-lock.js';
import { onceStatusOf } from './status.js';
import type { OnceRecord } from './store.js';

export const HOW_TO_RECOVER =
  'Look up whether it had its effect. Then store its result with `resolve()`, or let it run again with `forget()`.';

export class Caller {
  readonly answered = new Latch();
  #record: OnceRecord | undefined;

  /** @param input the hash of its input */
  constructor(
    private readonly title: string,
    readonly input: string | undefined,
    readonly isRepeatable: boolean,
  ) {}

  /** Ends the wait if this record decides the call. @param isAbandoned whether the runner's lease has ended */
  offer(record: OnceRecord | undefined, isAbandoned = false): void {
    if (record === undefined || record.state === 'free' || this.answered.isSet) return;
    if (record.state === 'done' || this.#differs(record) || (isAbandoned && !this.isRepeatable)) {
      this.#record = record;
      this.answered.set();
    }
  }

  /**
   * Each caller parses the result itself, so all get equal values, and none sees another's changes.
   * @throws TenureError `InputMismatch`, `OutcomeUnknown`, or why the result was not stored
   */
  answer(): unknown {
    const { title } = this;
    const record = this.#record!;
    const { state, result, unstored } = record;
    const { token, id, changedAt } = onceStatusOf(record, 0)!;
    if (this.#differs(record)) {
      const message = `The ${title} was first used with another \`input\`, so this call has not run. Give other work its own key.`;
      throw new TenureError('InputMismatch', message, { details: { term: token } });
    }
    if (unstored !== undefined) {
      const why = unstored === 'RecordTooLarge' ? 'took more than 100 KB as JSON' : 'was not plain JSON data';
      const message = `The work of ${title} is done and will not run again, but its result ${why}, and was not stored.`;
      const remedy = `Store one with \`resolve()\` and token ${token}, and let the work return less, or only data.`;
      throw new TenureError(unstored, `${message} ${remedy}`, { details: { term: token } });
    }
    if (state === 'done') return result === undefined ? undefined : JSON.parse(result);
    throw new TenureError(
      'OutcomeUnknown',
      `The work of ${title} was started by ${show(id)} at ${new Date(changedAt).toISOString()} with token ${token}, and ` +
        `has stored no result: it has thrown, crashed or stalled. It is not repeated. ${HOW_TO_RECOVER}`,
      { details: { term: token, id, startedAt: changedAt } },
    );
  }

  /** Whether its answer is that the work is done, but has no result. */
  get lacksResult(): boolean {
    return this.#record?.unstored !== undefined;
  }

  #differs({ input }: OnceRecord): boolean {
    return input !== undefined && this.input !== undefined && input !== this.input;
  }
}

/** Not a field of `LocalLock`, because another copy of the library may have created that. */
const byLock = new WeakMap<LocalLock, Set<Caller>>();

/** The calls of this process that wait for one key. */
export function callersOf(local: LocalLock): Set<Caller> {
  const callers = byLock.get(local) ?? new Set();
  byLock.set(local, callers);
  return callers;
}
