/** The container image of a gateway: Node.js, the command line `tenure` as one file, and its snapshot thread. It is built when the app is deployed. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DockerImageAsset, Platform } from 'aws-cdk-lib/aws-ecr-assets';
import { Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import type { ProtocolDescription } from '../../names/protocols.js';
import { refusal } from '../shared/errors.js';

/** No step runs anything, so any machine can build it for any processor. */
const DOCKERFILE = `FROM public.ecr.aws/docker/library/node:24-slim
COPY *.mjs /
USER node
ENTRYPOINT ["node", "/tenure.mjs"]
`;

/** CommonJS packages call \`require\`, which a module does not have. */
const REQUIRE = "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);";

/** Makes the image from this package, as it is installed here. */
export function gatewayImage(scope: Construct, protocol: ProtocolDescription): DockerImageAsset {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-gateway-'));
  try {
    writeFileSync(join(folder, 'Dockerfile'), DOCKERFILE);
    // Not for `cdk list` and the like, which build nothing.
    if (Stack.of(scope).bundlingRequired) bundle(scope, protocol, folder);
    return new DockerImageAsset(scope, 'Image', { directory: folder, platform: Platform.LINUX_ARM64 });
  } finally {
    rmSync(folder, { recursive: true, force: true }); // CDK has copied it
  }
}

/** A module of this package, in the sources or built. */
function moduleOf(scope: Construct, path: string): string {
  const base = fileURLToPath(new URL(`../../../${path}`, import.meta.url));
  const entry = [`${base}.ts`, `${base}.js`].find((file) => existsSync(file));
  if (entry === undefined) throw refusal(scope, `${base}.js is missing: the package is incomplete. Install it again.`);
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

/** An optional dependency: an app without functions may not have it. */
function esbuildOf(scope: Construct): typeof import('esbuild') {
  try {
    return createRequire(import.meta.url)('esbuild');
  } catch (cause) {
    const message =
      'the image of the gateways is bundled by esbuild, which is not installed: npm install --save-dev esbuild.';
    throw Object.assign(refusal(scope, message), { cause });
  }
}
