/** The registry of the hooks through which metrics and tracing observe a process. */
import { processWide } from './process-wide.js';
import { guarded } from './thrown.js';

/** One kind of hooks, such as those of locks. Registries of the same name are the same, also in two copies of the package. */
export class HookRegistry<Hooks> {
  /** @param name see {@link processWide} */
  constructor(private readonly name: string) {}

  get #byOwner(): Map<object, Hooks> {
    return processWide(this.name, () => new Map());
  }

  get isEmpty(): boolean {
    return this.#byOwner.size === 0;
  }

  get all(): Hooks[] {
    return [...this.#byOwner.values()];
  }

  of(owner: object): Hooks | undefined {
    return this.#byOwner.get(owner);
  }

  /** Adds hooks, unless `owner` has some already. Returns a function that removes them. */
  add(owner: object, create: () => Hooks): () => void {
    if (!this.#byOwner.has(owner)) this.#byOwner.set(owner, create());
    return () => void this.#byOwner.delete(owner);
  }

  /** Calls each owner's hooks. Their errors are ignored, because a broken meter must not fail the work that it measures. */
  notify(call: (hooks: Hooks) => void): void {
    for (const hooks of this.#byOwner.values()) guarded(() => call(hooks));
  }
}
