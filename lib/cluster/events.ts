/** The events of a cluster. An exception in a listener becomes an `error` event and stops nothing. */
import { show, TenureError } from '../base/errors.js';
import type { Member } from './member.js';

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
  /** A background failure, identified by its `code`. The cluster keeps running. Dropped if there is no listener. */
  error: TenureError;
}

/** The name of a cluster event. */
export type ClusterEventName = keyof ClusterEvents;

type Listener<N extends ClusterEventName> = (event: ClusterEvents[N]) => unknown;

export class ClusterEmitter {
  readonly #listeners = {
    brake: new Set<Listener<'brake'>>(),
    unreachable: new Set<Listener<'unreachable'>>(),
    error: new Set<Listener<'error'>>(),
  };

  /** Returns a function that removes the listener. */
  on<N extends ClusterEventName>(name: N, listener: Listener<N>): () => void {
    const listeners = this.#of(name);
    if (listeners === undefined || typeof listener !== 'function') {
      const expected = 'The event must be `brake`, `unreachable` or `error`, and its listener a function';
      throw new TenureError('BadOption', `${expected}, but they are ${show(name)} and ${show(listener)}.`);
    }
    listeners.add(listener);
    return () => listeners.delete(listener);
  }

  emit<N extends ClusterEventName>(name: N, event: ClusterEvents[N]): void {
    for (const listener of [...this.#of(name)!]) {
      void (async () => listener(event))().catch((cause) => {
        if (name === 'error') return; // avoids infinite recursion
        const message = `A listener of \`${name}\` failed and was ignored: ${show(cause?.message ?? cause)}`;
        this.emit('error', new TenureError('ListenerFailed', message, { cause }));
      });
    }
  }

  #of<N extends ClusterEventName>(name: N): Set<Listener<N>> | undefined {
    return Object.hasOwn(this.#listeners, name) ? (this.#listeners[name] as unknown as Set<Listener<N>>) : undefined;
  }
}
