/**
 * The documentation as a site: the same Markdown files that are read in the repository, with search and a dark mode.
 * `npm run docs` builds and serves it. A link to a page that is not there fails the build.
 */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { renderMermaidSVG } from 'beautiful-mermaid';
import { defineConfig } from 'vitepress';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const BROWSER = fileURLToPath(new URL('../try/browser.ts', import.meta.url));

/** As GitHub makes them: links to headings work in both places. */
const slugify = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

const pages = (names: Record<string, string>) =>
  Object.entries(names).map(([text, page]) => ({ text, link: `/docs/${page}` }));

export default defineConfig({
  title: 'Tenure',
  description: 'Leader election without servers, on one DynamoDB table.',
  lang: 'en',
  // Pages link to the examples and to the README: all of them are pages here.
  srcDir: ROOT,
  srcExclude: ['dist/**', 'test/**', 'spec/**', 'bench/**', 'lib/**', 'coverage/**', '.engines/**'],
  outDir: join(ROOT, 'docs/site/dist'),
  cacheDir: join(ROOT, 'node_modules/.cache/vitepress'),
  rewrites: (page) => page.replace(/README\.md$/, 'index.md').replace('docs/site/try/', ''),
  markdown: {
    anchor: { slugify },
    config(md) {
      // Before the pages are made: folders have an index here, and code is shown as text.
      md.core.ruler.push('links', ({ tokens }) => {
        for (const link of tokens
          .flatMap(({ children }) => children ?? [])
          .filter(({ type }) => type === 'link_open')) {
          const href = link.attrGet('href') ?? '';
          if (/^https?:/.test(href)) continue;
          link.attrSet('href', href.replace(/README\.md/, 'index.md').replace(/\.(ts|py|sh)$|Dockerfile$/, '$&.txt'));
        }
      });
      const fence = md.renderer.rules.fence!;
      md.renderer.rules.fence = (tokens, at, ...more) => {
        const { info, content } = tokens[at]!;
        if (info.trim() !== 'mermaid') return fence(tokens, at, ...more);
        const colours = { bg: 'var(--vp-c-bg)', fg: 'var(--vp-c-text-1)', accent: 'var(--vp-c-brand-1)' };
        const picture = renderMermaidSVG(content, { ...colours, transparent: true });
        // The page has a font, and asks for nothing elsewhere.
        return `<div class="diagram" v-pre>${picture.replace(/@import url\([^)]*\);/, '').replaceAll("'Inter', ", '')}</div>`;
      };
    },
  },
  /** What pages link to and is no page: code as text, and data. */
  buildEnd({ outDir }) {
    for (const file of readdirSync(join(ROOT, 'examples'), { recursive: true, encoding: 'utf8' })) {
      if (/\.(ts|py|sh)$|Dockerfile$/.test(file)) {
        cpSync(join(ROOT, 'examples', file), join(outDir, 'examples', `${file}.txt`));
      }
    }
    for (const path of ['docs/openapi.json', 'docs/events', 'examples/ecs-service/package.json', 'LICENSE']) {
      cpSync(join(ROOT, path), join(outDir, path), { recursive: true });
    }
  },
  vite: {
    resolve: {
      // The page that runs elections runs the code that ships; what it needs of Node is there in small.
      alias: [
        {
          find: /^(node:(child_process|crypto|dgram|events|fs|http|https|net|os|path|process|util)|@aws-sdk\/(client|util)-dynamodb|#(dynamodb|sqs))$/,
          replacement: BROWSER,
        },
      ],
    },
  },
  themeConfig: {
    search: { provider: 'local' },
    outline: [2, 3],
    nav: [
      { text: 'Tutorial', link: '/docs/tutorial' },
      { text: 'Try it', link: '/try' },
      { text: 'Reference', link: '/docs/reference/' },
    ],
    sidebar: [
      {
        text: 'Learn',
        items: [
          ...pages({ Tutorial: 'tutorial', 'Tutorial: shared work': 'cluster-tutorial', Concepts: 'concepts' }),
          { text: 'Try it in the browser', link: '/try' },
          ...pages({ 'Coming from other systems': 'coming-from', 'ZooKeeper without ZooKeeper': 'zookeeper' }),
        ],
      },
      {
        text: 'How to',
        items: pages({
          'Run it anywhere': 'howto',
          'Test your own code': 'testing',
          'Choose the timings': 'timings',
          'Use functions': 'functions',
          'React to events': 'events',
          'Know the members of a cluster': 'cluster',
          'Let members look after each other': 'peers',
          'Share work among them': 'workforce',
          'Clusters on AWS': 'cluster-on-aws',
          'Cells on AWS': 'cell-on-aws',
          'Move from ZooKeeper': 'moving-from-zookeeper',
        }),
      },
      {
        text: 'Recipes',
        items: pages({
          'All recipes': 'recipes',
          Mutex: 'mutex',
          Semaphore: 'semaphore',
          'Read-write lock': 'read-write-lock',
          Barrier: 'barrier',
          Agreement: 'agreement',
          Configuration: 'configuration',
        }),
      },
      { text: 'Command line', items: pages({ Commands: 'cli', Simulate: 'simulate', 'The console': 'console' }) },
      { text: 'HTTP', items: pages({ 'The lease API': 'http' }) },
      {
        text: 'Operating',
        items: pages({
          Deploying: 'deploying',
          Operating: 'operating',
          Permissions: 'iam',
          Security: 'security',
          Compatibility: 'compatibility',
          Costs: 'costs',
          Clones: 'clones',
          "The SDK's client": 'sdk-client',
        }),
      },
      {
        text: 'Reference',
        items: pages({
          'The API on one page': 'api',
          tenure: 'reference/tenure',
          'tenure/cluster': 'reference/cluster',
          'tenure/workforce': 'reference/workforce',
          'tenure/recipes': 'reference/recipes',
          'tenure/testing': 'reference/testing',
          'tenure/http': 'reference/http',
          'tenure/cloud': 'reference/cloud',
          "ZooKeeper's protocol": 'zookeeper-protocol',
        }),
      },
      {
        text: 'Why trust it',
        items: pages({
          Verification: 'verification',
          Protocol: 'protocol',
          'The cell': 'cell',
          Models: 'models',
          Pace: 'pace',
        }),
      },
    ],
  },
});
