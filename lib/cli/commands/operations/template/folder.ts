/** Writes generated files over their earlier versions, and over nothing else. A manifest in the folder tells them apart. */
import { hash } from 'node:crypto';
import { lstatSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { show } from '../../../../base/errors.js';
import { tryParseJson } from '../../../../base/json-text.js';
import { decodeText } from '../../../../base/text-input.js';
import { Failure } from '../../../failure.js';
import { includeInGit } from './gitignore.js';

const MANIFEST = '.tenure-template';

interface Manifest {
  readonly template: string;
  /** The digest of each file, by its name. */
  readonly files: Readonly<Record<string, string>>;
}

/** Ignores line endings, which git may convert. */
const digestOf = (content: Buffer): string => hash('sha256', content.toString('latin1').replaceAll('\r\n', '\n'));

/**
 * @param template identifies what the folder holds. Deploying another one from it would destroy the first one's resources
 * @returns a warning, if git may leave out some of the files
 * @throws Failure before any change, if a file is in the way
 */
export function writeFolder(
  folder: string,
  template: string,
  contents: ReadonlyMap<string, Buffer>,
): string | undefined {
  try {
    mkdirSync(folder, { recursive: true });
    const files = Object.fromEntries([...contents].map(([name, content]) => [name, digestOf(content)]));
    const earlier = readManifest(folder) ?? { template, files: {} };
    checkUpgrade(folder, earlier, { template, files });
    for (const [name, content] of contents) writeFileSync(join(folder, name), content);
    for (const name of Object.keys(earlier.files)) if (!contents.has(name)) rmSync(join(folder, name), { force: true });
    // Last, so that an interrupted upgrade can be repeated.
    writeFileSync(join(folder, MANIFEST), `${JSON.stringify({ template, files }, null, 2)}\n`);
    return includeInGit(folder, [...contents.keys(), MANIFEST]);
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw new Failure(`--out must be a folder that you can write, but ${show(folder)} is not: ${error.message}`);
  }
}

function checkUpgrade(folder: string, earlier: Manifest, next: Manifest): void {
  if (earlier.template !== next.template) {
    throw new Failure(
      `Nothing was written: ${folder} holds the template ${show(earlier.template)}. Choose another folder.`,
    );
  }
  const foreign = Object.keys({ ...earlier.files, ...next.files }).filter((name) => {
    const path = join(folder, name);
    const found = lstatSync(path, { throwIfNoEntry: false });
    return found && !(found.isFile() && [earlier.files[name], next.files[name]].includes(digestOf(readFileSync(path))));
  });
  if (foreign.length === 0) return;
  throw new Failure(
    `Nothing was written: ${folder} has files that this command did not write, or that were edited since: ` +
      `${foreign.join(', ')}. Move or delete them, or choose another folder.`,
  );
}

function readManifest(folder: string): Manifest | undefined {
  const path = join(folder, MANIFEST);
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
  const { template, files } = (tryParseJson(decodeText(readFileSync(path), path)) ?? {}) as Partial<Manifest>;
  const isInFolder = (name: string): boolean => /^\w[\w.-]*$/.test(name);
  if (typeof template === 'string' && files && Object.keys(files).every(isInFolder)) return { template, files };
  throw new Failure(
    `Nothing was written: ${path} is damaged. Restore it from version control, or choose another folder.`,
  );
}
