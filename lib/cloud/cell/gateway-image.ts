/**
 * The gateway's container image: Node.js, the bundled `tenure` CLI, and its snapshot worker. It is built at deployment.
 */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DockerImageAsset, Platform } from 'aws-cdk-lib/aws-ecr-assets';
import { Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import type { ProtocolDescription } from '../../names/protocols.js';
import { synthesisError } from '../shared/errors.js';

/** There is no `RUN` step, so any machine can build the image for any architecture. */
const DOCKERFILE = `FROM public.ecr.aws/docker/library/node:24-slim
COPY *.mjs /
USER node
ENTRYPOINT ["node", "/tenure.mjs"]
`;

/** CommonJS packages call `require`, which an ES module lacks. */
const REQUIRE = "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);";

/** Builds the image from the installed copy of this package. */
export function gatewayImage(scope: Construct, protocol: ProtocolDescription): DockerImageAsset {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-gateway-'));
  try {
    writeFileSync(join(folder, 'Dockerfile'), DOCKERFILE);
    // Commands such as `cdk list` skip bundling.
    if (Stack.of(scope).bundlingRequired) bundle(scope, protocol, folder);
    return new DockerImageAsset(scope, 'Image', { directory: folder, platform: Platform.LINUX_ARM64 });
  } finally {
    rmSync(folder, { recursive: true, force: true }); // CDK has copied it
  }
}

/** Resolves a module of this package, in the sources or in the build. */
function moduleOf(scope: Construct, path: string): string {
  const base = fileURLToPath(new URL(`../../../${path}`, import.meta.url));
  const entry = [`${base}.ts`, `${base}.js`].find((file) => existsSync(file));
  if (entry === undefined)
    throw synthesisError(scope, `${base}.js is missing: the package is incomplete. Install it again.`);
  return entry;
}

function bundle(scope: Construct, protocol: ProtocolDescription, outdir: string): void {
  esbuildOf(scope).buildSync({
    entryPoints: ['bin/tenure', protocol.snapshotProgram].map((path) => moduleOf(scope, path)),
    outdir,
    entryNames: '[name]',
    outExtension: { '.js': '.mjs' },
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    mainFields: ['module', 'main'],
    banner: { js: REQUIRE },
    logLevel: 'error',
  });
}

/** esbuild is an optional dependency, which an app without functions may lack. */
function esbuildOf(scope: Construct): typeof import('esbuild') {
  try {
    return createRequire(import.meta.url)('esbuild');
  } catch (cause) {
    const message = 'bundling the gateway image needs esbuild, which is not installed: npm install --save-dev esbuild.';
    throw Object.assign(synthesisError(scope, message), { cause });
  }
}
