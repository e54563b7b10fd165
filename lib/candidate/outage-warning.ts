/** The process warning for a wait that cannot reach its table, and whose failures nobody listens to. */
import { BoundedMap } from '../base/bounded-map.js';
import type { Clock } from '../base/clock.js';
import { TenureError } from '../base/errors.js';
import { emitWarning } from '../base/warnings.js';

const WARN_AFTER_MS = 30_000;

/** The subjects whose current outage has had its warning. All keys of a lock are one subject. */
const warned = new BoundedMap<string, true>(1_000);

/** Names the election or lock and its table. Returns undefined if its errors have a listener. */
export type OutageSubject = () => string | undefined;

/** Follows the polls of one wait. */
export class OutageWarning {
  /** When to warn, in monotonic ms, while polls are failing. */
  #due: number | undefined;

  constructor(
    private readonly context: { readonly clock: Clock; readonly outageSubject?: OutageSubject | undefined },
  ) {}

  onSuccess(): void {
    this.#due = undefined;
    if (warned.size > 0) warned.delete(this.context.outageSubject?.() ?? '');
  }

  onFailure({ code, message }: TenureError): void {
    if (code !== 'RequestFailed') return; // the others reject the call, or have a warning of their own
    const now = this.context.clock.now().mono;
    this.#due ??= now + WARN_AFTER_MS;
    const subject = now < this.#due ? undefined : this.context.outageSubject?.();
    if (subject === undefined) return;
    this.#due = Number.POSITIVE_INFINITY;
    if (warned.has(subject)) return;
    warned.set(subject, true);
    const what = `Requests for ${subject} have failed for ${WARN_AFTER_MS / 1000} s, and Tenure keeps trying.`;
    const advice = 'If they get no reply, check the route to DynamoDB: a private subnet needs a VPC endpoint or NAT.';
    emitWarning(new TenureError(code, `${what} ${advice} The last failure: ${message}`));
  }
}
