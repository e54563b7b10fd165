/** The events of a cluster. An exception in a listener becomes an `error` event and stops nothing. */
import { isCredentialLapse, type TenureError, type TenureErrorCode } from '../../base/errors.js';
import { EventHub } from '../../base/event-hub.js';
import type { Trace } from '../../base/trace.js';
import { emitWarning } from '../../base/warnings.js';
import type { Member } from './member.js';
import type { Outages } from './outages.js';

/** The events of a {@link Cluster}, by name. */
export interface ClusterEvents {
  /**
   * The brake engaged (`on: true`) because many members stopped sending heartbeats at once, or it disengaged (`on:
   * false`). The usual cause is the network or the table, so alert on it. Only the registrar emits it. When the
   * registrar's term ends, it emits `on: false` with counts of 0, and its successor decides afresh.
   */
  brake: { readonly on: boolean; readonly silent: number; readonly members: number };
  /**
   * A member answers none of its peers (`on: true`), or answers again (`on: false`). Only members that joined with
   * `peers` emit it. It is a hint: the member keeps its lease and lanes, and may be healthy. If that member leaves,
   * `watch()` reports it. A reporting member withdraws its reports when it leaves or rejoins.
   */
  unreachable: { readonly on: boolean; readonly member: Member };
  /**
   * A background failure, identified by its `code`. The cluster keeps running. An outage of the table is reported once, with
   * the first request that it fails. Without a listener, only an outage of 30 s, a refused worker and the first failure
   * of a lane's work become process warnings.
   */
  error: TenureError;
}

/** The name of a cluster event. */
export type ClusterEventName = keyof ClusterEvents;

/** Without a listener, the first error of each of these codes is a warning, because nothing else would show it. */
const WARNED_ONCE: readonly TenureErrorCode[] = ['GuardianFailed', 'BadOption', 'WorkFailed', 'WorkOverran'];

export class ClusterEmitter extends EventHub<ClusterEvents> {
  readonly #unwarned = new Set(WARNED_ONCE);

  constructor(
    private readonly outages: Outages,
    trace?: Trace,
  ) {
    super(
      ['brake', 'unreachable', 'error'],
      (error, name) => {
        if (name !== 'error') this.emit('error', error); // avoids infinite recursion
      },
      trace,
    );
  }

  override emit<N extends ClusterEventName>(name: N, event: ClusterEvents[N]): boolean {
    if (name !== 'error') return super.emit(name, event);
    const error = event as TenureError;
    const isReported = this.outages.isRepeat(error) || super.emit(name, event);
    // A request without credentials is retried, perhaps for ever.
    if (!isReported && (isCredentialLapse(error) || this.#unwarned.delete(error.code))) emitWarning(error);
    return isReported;
  }
}
