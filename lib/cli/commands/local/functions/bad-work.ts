/** Explains why the work cannot be bundled. */
import type { Message } from 'esbuild';
import { loadEsbuild } from '../../../../local/bundle-settings.js';
import { Failure } from '../../../failure.js';

/** Finds the outermost package of a path, which is the one that the work can load. pnpm's store begins with a dot. */
const PACKAGE_IN_PATH = /(?<=node_modules\/)(@[^/]+\/)?[^./][^/]*/;

/** Work that cannot be used. The details are esbuild's lines, which show the place in the source. */
export class BadWork extends Failure {
  constructor(
    message: string,
    readonly details: readonly string[] = [],
  ) {
    super(message);
  }
}

export async function badWork(work: string, errors: Message[]): Promise<BadWork> {
  if (errors.some(({ text }) => /^No matching export .* for import "lead"/.test(text))) {
    return new BadWork(`${work} does not export \`lead\`. Add \`export async function lead(leadership) { ... }\`.`);
  }
  const packages = new Set(errors.flatMap(({ location }) => PACKAGE_IN_PATH.exec(location?.file ?? '')?.[0] ?? []));
  packages.delete('tenure');
  const flags = [...packages].map((name) => `--external ${name}`).join(' ');
  const advice = flags && `. To load a package from node_modules instead, add ${flags}`;
  const details = await loadEsbuild(work).formatMessages(errors, { kind: 'error', color: false });
  return new BadWork(`${work} cannot be bundled: ${errors[0]?.text}${advice}`, details.join('').trimEnd().split('\n'));
}
