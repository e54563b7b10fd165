/** Generates the site's API reference from the doc comments, in the given folder or in `docs/site/api`. */
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Converter, FileRegistry } from 'typedoc';
import { createApp, projectOf, ROOT } from './project.mjs';

const app = await createApp({
  plugin: [fileURLToPath(import.meta.resolve('typedoc-plugin-markdown'))],
  name: 'API reference',
  out: resolve(process.argv[2] ?? join(ROOT, 'docs/site/api')),
  router: 'module',
  hidePageHeader: true,
  hideBreadcrumbs: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  // The site would take angle brackets and braces for Vue's syntax.
  sanitizeComments: true,
  useHTMLEncodedBrackets: true,
});
// A link to the manual leads to its page on the site. TypeDoc would copy that page instead.
app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
  for (const { comment } of Object.values(project.reflections)) {
    for (const part of [comment?.summary ?? [], ...(comment?.blockTags ?? []).map(({ content }) => content)].flat()) {
      if (part.kind === 'relative-link')
        Object.assign(part, { kind: 'text', text: part.text.replace(/^(\.\.\/)+/, '/') });
    }
  }
});
const project = await projectOf(app);
project.files = new FileRegistry();
await app.generateOutputs(project);
