/** A map with a maximum size. The entry that was set longest ago makes room, and reading an entry does not renew it. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  constructor(private readonly maxSize: number) {
    super();
  }

  override set(key: Key, value: Value): this {
    this.delete(key); // a map keeps the order of insertion, so this makes the key the newest
    super.set(key, value);
    if (this.size > this.maxSize) this.delete(this.keys().next().value!);
    return this;
  }
}
