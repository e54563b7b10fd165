/** The rehearsal's interpreter of Dockerfiles. If it ignored a line or a file's mode, a broken image would pass. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildImage, permitAs } from '../../robustness/rehearsal/fargate/dockerfile.js';

/** Builds from a context whose one program only its owner may read. */
function build(...lines: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-dockerfile-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const context = join(folder, 'context');
  mkdirSync(context);
  writeFileSync(
    join(context, 'Dockerfile'),
    ['ARG BASE=node:24.1.0-slim@sha256:00', 'FROM $BASE', ...lines].join('\n'),
  );
  writeFileSync(join(context, 'a.mjs'), '');
  chmodSync(join(context, 'a.mjs'), 0o600);
  return buildImage(context, join(folder, 'root'));
}

test('the image has the Node, the files and the settings that the Dockerfile names', () => {
  const image = build(
    '# comment',
    'WORKDIR /app',
    'ENV A="1 2" \\',
    ' B=3',
    'COPY *.mjs ./',
    'USER node',
    'ENTRYPOINT ["node", "a.mjs"]',
  );
  expect(image).toMatchObject({
    nodeVersion: '24.1.0',
    user: 'node',
    workdir: '/app',
    env: { A: '1 2', B: '3' },
    entrypoint: ['node', 'a.mjs'],
  });
  expect(Object.keys(image.files)).toEqual(['/app/a.mjs']);
});

test.each([
  ['COPY *.mjs /', 'node', false],
  ['COPY *.mjs /', 'root', true],
  ['COPY --chown=node:node *.mjs /', 'node', true],
  ['COPY --chown=node:node *.mjs /', '1234', false],
  ['COPY --chmod=644 *.mjs /', '1234', true],
])('after `%s`, whether the user %s can read a private file is %s', (line, user, canRead) => {
  const image = build(line);
  permitAs(user, image);
  expect((statSync(join(image.root, 'a.mjs')).mode & 0o400) !== 0).toBe(canRead);
});

test.each(['RUN true', 'FROM node:22.0.0-slim', 'COPY --from=other a.mjs /', 'COPY b.mjs /'])(
  '`%s` is an error',
  (line) => {
    expect(() => build(line)).toThrow(/cannot interpret|finds no file/);
  },
);
