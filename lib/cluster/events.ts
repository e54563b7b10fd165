/** The events of a cluster. A listener can stop nothing: what it throws becomes an `error` event. */
import { show, TenureError } from '../base/errors.js';
import type { Member } from './member.js';

/** Every event of a {@link Cluster}, by name. */
export interface ClusterEvents {
  /**
   * Only in the process that is the registrar: so many members fell silent at once that none of them is expired for now (`on: true`),
   * or that is over (`on: false`). As a rule the network or the table has failed then, and not the members. Alert on it.
   * It also goes off, with counts of 0, when the registrar's term ends: the next one judges anew.
   */
  brake: { readonly on: boolean; readonly silent: number; readonly members: number };
  /**
   * Only in a member that joined with `peers`: a member answers none of the others (`on: true`), or it does so again (`on: false`). A
   * hint: it keeps its lease and its lanes, and may be well. If it leaves, `watch()` says so. A member that leaves or joins again
   * takes its reports back.
   */
  unreachable: { readonly on: boolean; readonly member: Member };
  /** Something went wrong; its `code` says what. The cluster goes on. Without a listener it is dropped. */
  error: TenureError;
}

/** The name of an event of a cluster. */
export type ClusterEventName = keyof ClusterEvents;

type Listener<N extends ClusterEventName> = (event: ClusterEvents[N]) => unknown;

export class ClusterEmitter {
  readonly #listeners = {
    brake: new Set<Listener<'brake'>>(),
    unreachable: new Set<Listener<'unreachable'>>(),
    error: new Set<Listener<'error'>>(),
  };

  /** Returns the way to take the listener off again. */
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
        if (name === 'error') return; // reported to itself, it would never end
        const message = `A listener of \`${name}\` failed and was ignored: ${show(cause?.message ?? cause)}`;
        this.emit('error', new TenureError('ListenerFailed', message, { cause }));
      });
    }
  }

  #of<N extends ClusterEventName>(name: N): Set<Listener<N>> | undefined {
    return Object.hasOwn(this.#listeners, name) ? (this.#listeners[name] as unknown as Set<Listener<N>>) : undefined;
  }
}
