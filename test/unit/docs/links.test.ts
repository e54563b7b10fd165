/** Links in the docs, and references to the docs from the source, lead to existing files and headings. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { anchorsOf, filesIn, linksOf, PAGES, ROOT, read } from '../../support/markdown.js';

function resolves(target: string, anchor?: string): boolean {
  if (!existsSync(join(ROOT, target))) return false;
  if (!target.endsWith('.md')) return true;
  return anchor === undefined || anchorsOf(target).includes(anchor);
}

test('relative links in Markdown files resolve', () => {
  const broken = [...PAGES, 'test/README.md'].flatMap((page) =>
    linksOf(page)
      .filter(({ target, anchor }) => !resolves(target, anchor))
      .map(({ target, anchor }) => `${page} -> ${target}${anchor ? `#${anchor}` : ''}`),
  );
  expect(broken).toEqual([]);
});

test('pages that the source cites exist', () => {
  const sources = ['lib', 'demo', 'lambda', 'bin', 'scripts']
    .flatMap(filesIn)
    .filter((path) => /\.(ts|m?js|html)$/.test(path));
  const broken = sources.flatMap((source) =>
    [...read(source).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]
      .filter(([, target, anchor]) => !resolves(target!, anchor))
      .map(([citation]) => `${source} -> ${citation}`),
  );
  expect(broken).toEqual([]);
});

/** Addresses that released messages, alarms, templates and doc comments cite. Deployed code goes on printing them, so keep at least those of the last release. */
const CITED_BY_A_RELEASE = [
  'CHANGELOG.md#upgrading-from-06',
  'docs/cells/alarms.md',
  'docs/cells/deploy.md#without-a-load-balancer',
  'docs/cells/guarantees.md',
  'docs/cells/recovery.md',
  'docs/elections/alarms.md',
  'docs/elections/alarms.md#find-the-leader',
  'docs/elections/alarms.md#job-alarms',
  'docs/elections/containers.md',
  'docs/elections/deploy.md',
  'docs/elections/guarantees.md',
  'docs/elections/guide.md#use-your-own-sdk-client',
  'docs/elections/lambda.md#native-packages',
  'docs/elections/python.md',
  'docs/elections/templates.md',
  'docs/elections/testing.md',
  'docs/internals/cluster.md',
  'docs/internals/election.md',
  'docs/reference/cli.md',
  'docs/reference/doctor.md',
  'docs/reference/errors.md',
  'docs/reference/http.md',
  'docs/reference/iam.md',
  'docs/reference/monitoring.md#metrics-of-elections-jobs-and-tasks',
  'docs/reference/monitoring.md#metrics-of-locks',
  'docs/reference/monitoring.md#react-to-events',
  'docs/reference/monitoring.md#several-stacks-with-one-name',
  'docs/tasks/alarms.md',
  'docs/tasks/deploy.md#scaling-workers',
  'docs/tasks/guide.md',
];

test('pages and headings that a release has cited still exist', () => {
  const broken = CITED_BY_A_RELEASE.filter((citation) => {
    const [target, anchor] = citation.split('#');
    return !resolves(target!, anchor);
  });
  expect(broken).toEqual([]);
});

test("the index links to every page of the manual, itself or through a folder's index", () => {
  const targetsOf = (page: string) => linksOf(page).map(({ target }) => target);
  const direct = targetsOf('docs/README.md');
  const indexes = direct.filter((page) => page.endsWith('/README.md'));
  const listed = ['docs/README.md', ...direct, ...indexes.flatMap(targetsOf)];
  const manual = PAGES.filter((page) => page.startsWith('docs/'));
  expect(manual.filter((page) => !listed.includes(page))).toEqual([]);
});
