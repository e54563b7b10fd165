/** Explains why the work cannot be bundled or loaded. */
import type { Message } from 'esbuild';
import { loadEsbuild } from '../../../../local/bundle-settings.js';
import { Failure } from '../../../failure.js';
import type { ElectionSettings } from './flags.js';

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

/** The package of the last stack frame in this output that is in one. The work has imported or called that package. */
export function outermostPackage(output: string): string | undefined {
  const frames = output.split('\n').filter((line) => /^\s+at /.test(line));
  return frames.flatMap((frame) => PACKAGE_IN_PATH.exec(frame)?.[0] ?? []).findLast((name) => name !== 'tenure');
}

/** @param failedIn the package in which the error was thrown, if any */
export function loadFailure({ work, external = [] }: ElectionSettings, failedIn: string | undefined): Failure {
  const message = `${work} failed while it was loaded, or its \`lead\` is not a function. See its log above.`;
  const isExternal = external.some((name) => name === failedIn || name === failedIn?.replace(/\/.*/, '/*'));
  if (failedIn === undefined || isExternal) return new Failure(message);
  return new Failure(
    `${message} The error was thrown in the bundled package ${failedIn}. If that needs its own files, such as a ` +
      `native addon, add --external ${failedIn}`,
  );
}
