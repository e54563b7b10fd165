/**
 * Reads the doc comments of the package's entry points. TypeDoc uses this workspace's older TypeScript, because the
 * project's compiler has no API for it.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Application, Converter, ReflectionKind } from 'typedoc';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const { paths } = JSON.parse(readFileSync(join(ROOT, 'tsconfig.json'), 'utf8')).compilerOptions;
/** The name by which programs import each entry point, by its file. */
const ENTRIES = new Map(
  Object.entries(paths)
    .filter(([name]) => /^tenure(\/|$)/.test(name))
    .map(([name, [file]]) => [join(ROOT, file), name]),
);

/** A TypeDoc application whose modules have the names of the entry points. */
export async function createApp(options = {}) {
  const app = await Application.bootstrapWithPlugins({
    entryPoints: [...ENTRIES.keys()],
    tsconfig: join(ROOT, 'scripts/reference/tsconfig.json'),
    logLevel: 'Warn',
    readme: 'none',
    skipErrorChecking: true, // the project's compiler checks types
    excludeExternals: true, // omits the members that constructs inherit from the CDK
    excludeInternal: true,
    excludePrivate: true,
    excludeProtected: true,
    disableSources: true,
    sort: ['source-order'],
    validation: { notExported: false, invalidLink: true, notDocumented: true },
    requiredToBeDocumented: ['Class', 'Interface', 'TypeAlias', 'Function', 'Variable', 'Method', 'Accessor'],
    ...options,
  });
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, it) => {
    if (!it.kindOf(ReflectionKind.Module)) return;
    it.name = ENTRIES.get(context.getSymbolFromReflection(it).declarations[0].fileName) ?? it.name;
  });
  // Destructured parameters have no name. Doc comments call them `options`.
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const signature of project.getReflectionsByKind(ReflectionKind.SomeSignature)) {
      for (const it of signature.parameters ?? []) {
        if (it.name !== '__namedParameters') continue;
        it.name = signature.parameters.some(({ name }) => name === 'options') ? 'more' : 'options';
      }
    }
  });
  return app;
}

/** @throws if TypeDoc reports an error */
export async function projectOf(app) {
  const project = await app.convert();
  if (project !== undefined) app.validate(project);
  if (project === undefined || app.logger.hasErrors()) throw new Error('TypeDoc could not read the doc comments.');
  return project;
}
