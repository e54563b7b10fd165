/** The cycles that a depth-first search finds, each as a path. Empty only if there is none. */
export function cycles(nodes: Iterable<string>, importedBy: (node: string) => string[]): string[] {
  const found: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) found.push([...path.slice(path.indexOf(file)), file].join(' -> '));
    if (visited.has(file)) return;
    visited.add(file);
    for (const next of importedBy(file)) visit(next, [...path, file]);
  };
  for (const node of nodes) visit(node, []);
  return found;
}
