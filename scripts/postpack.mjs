/**
 * The `postpack` script: removes `prepare` from the manifest in the tarball, because npm warns of it on each install.
 * The clone's own manifest must keep it, as no other script builds an install from git or from a folder.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

const BLOCK_BYTES = 512;

const { env } = process;
const hasWrittenTarball =
  env.npm_config_user_agent?.startsWith('npm/') && env.npm_command === 'pack' && env.npm_config_dry_run !== 'true';

if (hasWrittenTarball) {
  const name = `${env.npm_package_name.replace(/^@/, '').replace('/', '-')}-${env.npm_package_version}.tgz`;
  const file = resolve(env.INIT_CWD, env.npm_config_pack_destination ?? '.', name);
  const archive = gunzipSync(readFileSync(file));
  const content = contentOf(archive, 'package/package.json');
  const manifest = JSON.parse(content.toString());
  delete manifest.scripts.prepare;
  delete manifest.scripts.postpack;
  // The padding keeps the file's size, so that no header of the archive changes.
  content.fill(' ').write(`${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(file, gzipSync(archive, { level: 9 }));
  if (env.npm_config_loglevel !== 'silent')
    console.error(`Removed the script \`prepare\` from ${name}. The checksums that npm prints are from before that.`);
}

/**
 * The part of a tar archive that holds one file.
 * @param {Buffer} archive
 * @param {string} path
 * @returns {Buffer}
 */
function contentOf(archive, path) {
  for (let header = 0; header < archive.length;) {
    const start = header + BLOCK_BYTES;
    const size = Number.parseInt(archive.toString('latin1', header + 124, header + 136), 8);
    if (archive.toString('latin1', header, header + 100).startsWith(`${path}\0`))
      return archive.subarray(start, start + size);
    header = start + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  }
  throw new Error(`Expected ${path} in the tarball, but it is not there. Run \`npm pack\` again.`);
}
