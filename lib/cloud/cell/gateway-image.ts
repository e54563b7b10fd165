/** The gateway's container image as a CDK asset. It is built at deployment. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DockerImageAsset, Platform } from 'aws-cdk-lib/aws-ecr-assets';
import { Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { isTenureError } from '../../base/errors.js';
import { synthesisError } from '../shared/errors.js';
import { writeDockerfile, writePrograms } from './image-context.js';

/** The values of a task definition's `CpuArchitecture`. */
export type Architecture = 'ARM64' | 'X86_64';

const ASSETS: Readonly<Record<Architecture, { readonly id: string; readonly platform: Platform }>> = {
  ARM64: { id: 'Image', platform: Platform.LINUX_ARM64 },
  X86_64: { id: 'ImageX86', platform: Platform.LINUX_AMD64 },
};

/** Returns the image for an architecture, of which `scope` has one. */
export function gatewayImage(scope: Construct, architecture: Architecture, baseImage?: string): DockerImageAsset {
  const { id, platform } = ASSETS[architecture];
  const present = scope.node.tryFindChild(id) as DockerImageAsset | undefined;
  if (present) return present;
  const folder = mkdtempSync(join(tmpdir(), 'tenure-gateway-'));
  try {
    writeDockerfile(folder);
    // Commands such as `cdk list` skip bundling.
    if (Stack.of(scope).bundlingRequired) writePrograms(folder);
    return new DockerImageAsset(scope, id, {
      directory: folder,
      platform,
      ...(baseImage && { buildArgs: { BASE: baseImage } }),
    });
  } catch (cause) {
    throw isTenureError(cause) ? Object.assign(synthesisError(scope, cause.message), { cause }) : cause;
  } finally {
    rmSync(folder, { recursive: true, force: true }); // CDK has copied it
  }
}
