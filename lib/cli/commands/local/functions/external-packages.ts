/** Makes the packages of `--external` available to the bundle. */
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { closest } from '../../../../local/bundle-settings.js';

/**
 * Links each package into `folder`, as the construct's `nodeModules` would install it. One that is not installed is
 * left out, because it may be another package's optional dependency.
 * @param names packages, or whole scopes as `@scope/*`
 */
export function linkPackages(work: string, names: readonly string[], folder: string): void {
  for (const name of names) {
    const path = join('node_modules', name.replace('/*', ''));
    const project = closest(dirname(resolve(work)), [path]);
    if (!existsSync(join(project, path))) continue;
    // A scope is not linked itself, or a later link would be written through it, into the user's project.
    const paths = name.endsWith('/*') ? readdirSync(join(project, path)).map((one) => join(path, one)) : [path];
    for (const one of paths.filter((one) => !existsSync(join(folder, one)))) {
      mkdirSync(dirname(join(folder, one)), { recursive: true });
      symlinkSync(join(project, one), join(folder, one), 'junction');
    }
  }
}
