/** Installs the ORMs that are too large, or need too new a Node, to be dependencies of the repository, and pg's cursors. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { installOnce } from '../../support/install-once.js';

const run = promisify(execFile);

const PRISMA_VERSION = '7.10.1';
const MANIFEST = JSON.stringify({
  private: true,
  dependencies: {
    '@prisma/adapter-pg': PRISMA_VERSION,
    '@prisma/client': PRISMA_VERSION,
    pg: '8.23.1',
    'pg-cursor': '2.22.1',
    'pg-query-stream': '4.17.1',
    prisma: PRISMA_VERSION,
    sequelize: '6.37.8',
    typeorm: '1.1.4',
  },
});
const SCHEMA = `generator client {
  provider = "prisma-client-js"
}
datasource db {
  provider = "postgresql"
}
`;

/** @returns the folder from which they resolve */
export const installOrms = (): Promise<string> =>
  installOnce(`orms-${hash('sha256', MANIFEST + SCHEMA).slice(0, 8)}`, async (cwd) => {
    await writeFile(join(cwd, 'package.json'), MANIFEST);
    await writeFile(join(cwd, 'schema.prisma'), SCHEMA);
    await run('npm', ['install', '--prefix', cwd, '--ignore-scripts', '--no-audit', '--no-fund'], { cwd });
    // By default, Prisma's command reports its use and downloads an engine, which only migrations need.
    const env = { ...process.env, CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
    await run(process.execPath, ['node_modules/prisma/build/index.js', 'generate', '--no-hints'], { cwd, env });
  });
