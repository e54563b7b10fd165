/** dynoxide: the DynamoDB API on SQLite, one static binary, an optional dependency. Starts in milliseconds. */
import { accessSync, chmodSync, constants, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { packageRoot } from '../../base/package-root.js';
import type { EngineProbe } from './server.js';

export async function findDynoxide(): Promise<EngineProbe> {
  const platform = `${process.platform}-${process.arch}`;
  const manifest = resolve(`@dynoxide/${platform}/package.json`);
  if (manifest === undefined) return { title: 'dynoxide', missing: `no dynoxide binary is installed for ${platform}` };

  const binary = join(dirname(manifest), process.platform === 'win32' ? 'dynoxide.exe' : 'dynoxide');
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { version: string };
  return {
    title: `dynoxide ${version}`,
    traits: 'in memory; starts in milliseconds',
    allowsAnyOrigin: true,
    found: `npm installed the binary for ${platform}`,
    prepare: async (_onProgress, file) => {
      makeExecutable(binary);
      // Without a path it keeps everything in memory.
      const storage = file === undefined ? [] : ['--db-path', file];
      return (port, host) => ({ file: binary, args: ['--host', host, '--port', String(port), ...storage] });
    },
  };
}

function resolve(request: string): string | undefined {
  try {
    return createRequire(join(packageRoot(), 'package.json')).resolve(request);
  } catch {
    return undefined;
  }
}

/** Some installers and archives drop the executable bit. */
function makeExecutable(file: string): void {
  try {
    accessSync(file, constants.X_OK);
  } catch {
    chmodSync(file, 0o755);
  }
}
