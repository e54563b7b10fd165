import { expect, test } from 'vitest';
import { readOptions } from '../../bench/options.js';
import { PARTS } from '../../bench/parts.js';
import { filesIn } from '../support/markdown.js';

const partsAfter = (...files: string[]) => readOptions(['--since', 'base'], () => files).only;

test.each([
  ['README.md', []],
  ['lib/postgres/index.ts', ['postgres', 'postgres-raise']],
  ['lib/cells/etcd/protocol.ts', ['etcd']],
  ['lib/log/log.ts', ['zookeeper', 'etcd', 'registry']],
  ['lib/recipes/mutex.ts', ['import', 'locks', 'once', 'once-requests', 'round-trips']],
])('after a change to %s, --since measures %j', (file, parts) => {
  expect(partsAfter(file)).toEqual(parts);
});

test('every benchmark measures a file that exists', () => {
  expect(partsAfter(...filesIn('lib'), ...filesIn('clients/python/src'))).toEqual(PARTS);
});
