/** Builds the repository's Markdown files as a searchable site (`npm run docs`). A dead link fails the build. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { renderMermaidSVG } from 'beautiful-mermaid';
import { type DefaultTheme, defineConfig } from 'vitepress';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const BROWSER = fileURLToPath(new URL('../try/browser.ts', import.meta.url));

/** GitHub's algorithm, so that anchors work in both places. */
const slugify = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

const indexOf = (folder: string): string => readFileSync(join(ROOT, 'docs', folder, 'README.md'), 'utf8');

/** The first link of each list item. A link to a folder's index has that index's pages below it. */
const itemsIn = (markdown: string, folder = ''): DefaultTheme.SidebarItem[] =>
  [...markdown.matchAll(/^- \[(.*?)\]\((.*?)(README)?\.md\)/gm)].map(([, text, page, index]) => ({
    text: text!,
    link: `/docs/${folder}${page}`,
    ...(index !== undefined && { collapsed: true, items: itemsIn(indexOf(page!), page) }),
  }));

/** One group per section of docs/README.md. */
const sidebar = indexOf('')
  .split('\n## ')
  .slice(1)
  .map((section) => ({ text: section.split('\n')[0]!, items: itemsIn(section) }));

export default defineConfig({
  title: 'Tenure',
  description: 'Serverless leader election on DynamoDB.',
  lang: 'en',
  // The docs link to the README and the examples, so those are pages too.
  srcDir: ROOT,
  srcExclude: ['dist/**', 'test/**', 'spec/**', 'bench/**', 'lib/**', 'coverage/**', '.engines/**'],
  outDir: join(ROOT, 'docs/site/dist'),
  cacheDir: join(ROOT, 'node_modules/.cache/vitepress'),
  rewrites: (page) => page.replace(/README\.md$/, 'index.md').replace(/^docs\/site\/(try\/)?/, ''),
  markdown: {
    anchor: { slugify },
    config(md) {
      // Point links to READMEs at index pages, and links to source files at their plain-text copies.
      md.core.ruler.push('links', ({ tokens }) => {
        for (const link of tokens
          .flatMap(({ children }) => children ?? [])
          .filter(({ type }) => type === 'link_open')) {
          const href = link.attrGet('href') ?? '';
          if (/^https?:/.test(href)) continue;
          link.attrSet(
            'href',
            href
              .replace(/README\.md/, 'index.md')
              .replace(/\.(ts|[cm]js|py|go|tf|sh|sql|service)$|Dockerfile$/, '$&.txt'),
          );
        }
      });
      const fence = md.renderer.rules.fence!;
      md.renderer.rules.fence = (tokens, at, ...more) => {
        const { info, content } = tokens[at]!;
        if (info.trim() !== 'mermaid') return fence(tokens, at, ...more);
        const colours = { bg: 'var(--vp-c-bg)', fg: 'var(--vp-c-text-1)', accent: 'var(--vp-c-brand-1)' };
        const picture = renderMermaidSVG(content, { ...colours, transparent: true });
        // Use the site's font instead of loading one from another host.
        return `<div class="diagram" v-pre>${picture.replace(/@import url\([^)]*\);/, '').replaceAll("'Inter', ", '')}</div>`;
      };
    },
  },
  /** Copies the linked files that are not pages: source code, as plain text, and data. */
  buildEnd({ outDir }) {
    for (const file of readdirSync(join(ROOT, 'examples'), { recursive: true, encoding: 'utf8' })) {
      if (/\.(ts|[cm]js|py|go|tf|sh|sql|service)$|Dockerfile$/.test(file)) {
        cpSync(join(ROOT, 'examples', file), join(outDir, 'examples', `${file}.txt`));
      }
    }
    for (const path of ['docs/openapi.json', 'docs/events', 'examples/ecs-service/package.json', 'LICENSE']) {
      cpSync(join(ROOT, path), join(outDir, path), { recursive: true });
    }
  },
  vite: {
    resolve: {
      // The try page runs the real library, with stubs for Node and the SDK.
      alias: [
        {
          find: /^(node:(async_hooks|child_process|console|crypto|dgram|diagnostics_channel|dns|events|fs|http|https|net|os|path|perf_hooks|process|stream|util|worker_threads|zlib)|@aws-sdk\/(client|util)-dynamodb)$/,
          replacement: BROWSER,
        },
      ],
    },
  },
  themeConfig: {
    search: { provider: 'local' },
    outline: [2, 3],
    nav: [
      { text: 'Tutorial', link: '/docs/elections/tutorial' },
      { text: 'Try it', link: '/try' },
      { text: 'API', link: '/api/' },
    ],
    sidebar,
  },
});
