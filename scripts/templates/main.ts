/** A step of the build: writes the templates and their functions' archives to the given folder. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { TEMPLATE_FORMATS } from '../../lib/names/templates.js';
import { folderOf } from './folders.js';
import { licencesOf, packagesIn } from './licences.js';
import { synthesise } from './synthesis.js';

/** The same bytes on every machine: a zip file stores local times. Lambda needs files that all users can read. */
const ZIP_OPTIONS = { mtime: new Date(2000, 0, 1, 12), os: 3, attrs: 0o100644 * 0x10000 };

const zipOf = (folder: string): Uint8Array =>
  zipSync(Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name))])), ZIP_OPTIONS);

const out = process.argv[2]!;
const assembly = mkdtempSync(join(tmpdir(), 'tenure-templates-'));
try {
  mkdirSync(out, { recursive: true });
  for (const one of synthesise(assembly)) {
    for (const [archive, folder] of Object.entries(one.code)) writeFileSync(join(out, archive), zipOf(folder));
    const packages = Object.entries(one.code).flatMap(([archive, folder]) =>
      packagesIn(join(folder, 'index.mjs'), join('lambda', archive.replace(/zip$/, 'ts'))),
    );
    const licences = licencesOf(packages);
    for (const format of TEMPLATE_FORMATS)
      writeFileSync(join(out, `${one.kind}.${format}.json`), JSON.stringify(folderOf(one, format, licences)));
  }
} finally {
  rmSync(assembly, { recursive: true, force: true });
}
