/** Copies keys and instances into a registry cell as ordinary writes. It deletes nothing, so it can be repeated. */
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import type { JoinCellOptions } from '../../gateway/join.js';
import { MigrationTarget } from '../../gateway/migration.js';
import { weightOfEntry } from '../machine/key-store.js';
import type { RegistryTypes } from '../machine/machine.js';
import { instanceKey, type State, weightOf } from '../machine/state.js';
import type { Command, Result } from '../machine/types.js';
import { registryProtocol } from '../protocol.js';
import type { Content } from './source.js';

type Target = MigrationTarget<RegistryTypes>;

interface CopyOptions {
  /** Replaces keys that differ in the cell. */
  readonly overwrite: boolean;
  onCopied(count: number): void;
}

/** The writes that are in flight together: up to this many, or this weight. */
const WINDOW_WRITES = 1_000;
const WINDOW_WEIGHT = 500_000;

/** @throws TenureError `BadOption` before it has written, if a key would be replaced or the quota is too small */
export async function copyInto(to: JoinCellOptions, content: Content, options: CopyOptions): Promise<void> {
  const target = await MigrationTarget.join(registryProtocol, to);
  try {
    const writes = plan(target.state, content, options.overwrite);
    // Clients keep the source's indexes for blocking queries and check-and-set. The only entry that raises the index
    // also ends all sessions and disconnects everyone, so a cell that is in use keeps its own.
    const skip = content.index - target.state.index;
    if (skip <= 0 || !target.isAlone || target.state.sessions.size > 0) return await writeAll(target, writes, options);
    await target.restore(skip);
  } finally {
    await target.close();
  }
  return copyInto(to, { ...content, index: 0 }, options);
}

interface Write {
  readonly command: Command;
  readonly weight: number;
}

function plan(state: State, { keys, instances }: Content, overwrite: boolean): Write[] {
  const writes: Write[] = [];
  let needed = state.weight;
  for (const entry of keys) {
    const before = state.keys.get(entry.key);
    if (before?.value === entry.value && before.flags === entry.flags) continue;
    if (before?.session !== undefined)
      throw refusal(`Key ${show(entry.key)} differs in the cell, where a session holds it.`, 'Stop its holder first.');
    if (before !== undefined && !overwrite)
      throw refusal(`Key ${show(entry.key)} differs in the cell.`, 'To replace such keys, add --overwrite.');
    const operation = { verb: 'cas', index: before?.modifyIndex ?? 0, ...entry } as const;
    writes.push({ command: { do: 'kv', operations: [operation] }, weight: weightOfEntry(entry) });
    needed += weightOfEntry(entry) - weightOfEntry(before);
  }
  for (const instance of instances) {
    const before = state.instances.get(instanceKey(instance.app, instance.id));
    if (before !== undefined && before.dirtyAt >= instance.dirtyAt) continue;
    writes.push({ command: { do: 'registerInstance', instance }, weight: weightOf(instance) });
    // Consul's catalog has it too, with a node and a check.
    if (before === undefined) needed += 3 * weightOf(instance);
  }
  if (needed > state.quota && needed > state.weight) {
    const mb = Math.ceil(needed / 1_000_000);
    const advice = `Raise it with ${advisedForCell(`quota --mb ${mb}`)}, or more.`;
    throw refusal(`The data needs about ${mb} MB, but the cell's quota is ${state.quota / 1_000_000} MB.`, advice);
  }
  return writes;
}

const refusal = (what: string, advice: string) => new TenureError('BadOption', `${what} Nothing was copied. ${advice}`);

async function writeAll(target: Target, writes: readonly Write[], { onCopied }: CopyOptions): Promise<void> {
  for (let next = 0; next < writes.length;) {
    const window: Promise<Result>[] = [];
    for (let weight = 0; next < writes.length && window.length < WINDOW_WRITES && weight < WINDOW_WEIGHT; next += 1) {
      window.push(target.write(writes[next]!.command));
      weight += writes[next]!.weight;
    }
    const { error } = (await Promise.all(window)).find(({ error }) => error) ?? {};
    if (error !== undefined) {
      const why = error === 'full' ? "The cell's quota is used up" : 'A client has changed a key in the cell meanwhile';
      throw new TenureError('RequestFailed', `${why}, so only a part was copied. Run the import again.`);
    }
    onCopied(window.length);
  }
}
