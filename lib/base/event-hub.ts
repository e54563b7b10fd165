/** Typed events. A listener runs in the async context of its `on()`. An exception in a listener is reported, and stops nothing. */

import { bindContext } from './async-context.js';
import { show, TenureError } from './errors.js';
import { isObject, messageOf } from './thrown.js';
import type { Trace } from './trace.js';

type Listener<Event> = (event: Event) => unknown;

export class EventHub<Events> {
  /** Maps each listener to its bound form. */
  readonly #listeners: ReadonlyMap<keyof Events, Map<Listener<never>, Listener<never>>>;

  /** @param report receives a `ListenerFailed` error, and the name of the event */
  constructor(
    names: readonly (keyof Events & string)[],
    private readonly report: (error: TenureError, name: keyof Events) => void,
    private readonly trace?: Trace,
  ) {
    this.#listeners = new Map(names.map((name) => [name, new Map()]));
  }

  /** Returns a function that removes the listener. */
  on<N extends keyof Events>(name: N, listener: Listener<Events[N]>): () => void {
    const listeners = this.#listeners.get(name);
    if (listeners === undefined || typeof listener !== 'function') {
      const names = [...this.#listeners.keys()].map((known) => `\`${String(known)}\``);
      const expected = `The event must be ${names.slice(0, -1).join(', ')} or ${names.at(-1)}, and its listener a function`;
      throw new TenureError('BadOption', `${expected}, but they are ${show(name)} and ${show(listener)}.`);
    }
    if (!listeners.has(listener)) listeners.set(listener, bindContext(listener));
    return () => listeners.delete(listener);
  }

  hasListener(name: keyof Events): boolean {
    return this.#listeners.get(name)!.size > 0;
  }

  /** Returns whether the event has a listener. */
  emit<N extends keyof Events>(name: N, event: Events[N]): boolean {
    this.trace?.(String(name), event);
    const listeners = [...this.#listeners.get(name)!.values()] as Listener<Events[N]>[];
    for (const listener of listeners) {
      void (async () => listener(event))().catch((cause) => {
        const message = `A listener of \`${String(name)}\` failed and was ignored: ${isObject(cause) ? show(messageOf(cause)) : show(cause)}`;
        this.report(new TenureError('ListenerFailed', message, { cause }), name);
      });
    }
    return listeners.length > 0;
  }
}
