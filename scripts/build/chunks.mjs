/** Decides which modules share a file. Node takes longer to find and link many small files than to run them. */
import { relative, sep } from 'node:path';

/**
 * Two modules share a chunk if the same inputs load them and they need the same packages. Everything that one of `mains`
 * loads counts as loaded by all inputs except the `mains` before it, because most load much of it. So no input loads a
 * package that it does not need, and since a module's imports have at least its inputs and at most its packages, chunks
 * form no cycles. Rollup places what only `import()` reaches.
 *
 * @param {string} folder holds the modules
 * @param {readonly string[]} inputs the modules that are loaded by their path
 * @param {readonly string[]} mains the inputs that should load the fewest files
 * @param {(id: string) => import('rollup').ModuleInfo} infoOf
 * @returns {Map<string, string>} the name of each module's chunk
 */
export function assignChunks(folder, inputs, mains, infoOf) {
  const loadedBy = (id) => {
    const loaded = new Set([id]);
    for (const one of loaded) for (const next of infoOf(one).importedIds) loaded.add(next);
    return loaded;
  };
  const needs = new Map();
  const packagesOf = (id) => {
    if (infoOf(id).isExternal) return id.startsWith('node:') ? [] : [/^(@[^/]+\/)?[^/]+/.exec(id)[0]];
    if (!needs.has(id)) {
      needs.set(id, []); // ends an import cycle, which Rollup reports
      needs.set(id, [...new Set(infoOf(id).importedIds.flatMap(packagesOf))].sort());
    }
    return needs.get(id);
  };
  const loads = new Map(inputs.map((input) => [input, loadedBy(input)]));
  const groups = new Map();
  for (const id of new Set([...loads.values()].flatMap((loaded) => [...loaded]))) {
    // An input that nothing imports keeps its own file. A program's top-level `await` would block a chunk's other importers.
    if (infoOf(id).isExternal || infoOf(id).importers.length === 0) continue;
    const isUser = (input) => loads.get(input).has(id);
    const users = mains.find(isUser) ?? inputs.filter(isUser);
    const key = JSON.stringify([users, packagesOf(id)]);
    groups.set(key, [...(groups.get(key) ?? []), id]);
  }
  const chunks = new Map();
  const uses = new Map();
  for (const ids of [...groups.values()].sort((one, other) => other.length - one.length)) {
    const name = commonestFolder(folder, ids);
    uses.set(name, (uses.get(name) ?? 0) + 1);
    for (const id of ids) chunks.set(id, `${name}-${uses.get(name)}`);
  }
  return chunks;
}

/** The folder of `lib` that has most of the modules, such as `election`. */
function commonestFolder(folder, ids) {
  const names = ids.map((id) => relative(folder, id).split(sep)[1].replace(/\.js$/, ''));
  const count = (name) => names.filter((one) => one === name).length;
  return [...new Set(names)].sort((one, other) => count(other) - count(one))[0];
}
