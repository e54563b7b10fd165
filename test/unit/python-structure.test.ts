/** No modules of the Python client import each other in a cycle, not even for types or inside a function. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { cycles } from '../support/cycles.js';

const CLIENT = fileURLToPath(new URL('../../clients/python/src/tenure/', import.meta.url));

const modules = readdirSync(CLIENT, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.py'))
  .map((file) => file.replace(/\.py$/, ''));

/** The client's modules that the code imports, at any indentation. A name of the package comes from `__init__`. */
function importsIn(source: string): string[] {
  const code = source.replace(/"""[\s\S]*?"""|#.*/g, '');
  const statement = /^ *(?:from (\S+) )?import (\([^)]*\)|.*)/gm;
  return [...code.matchAll(statement)]
    .flatMap(([, from, list]) => {
      const names = list!.replace(/\bas \w+/g, '').match(/[\w.*]+/g) ?? [];
      if (from === undefined) return names;
      const parent = from === '.' ? 'tenure' : from.replace(/^\./, 'tenure.');
      return names.map((name) => `${parent}.${name}`);
    })
    .map((path) => path.split('.'))
    .filter(([root]) => root === 'tenure')
    .map(([, name]) => modules.find((module) => module === name) ?? '__init__');
}

const importedBy = (module: string): string[] => [
  ...new Set(importsIn(readFileSync(join(CLIENT, `${module}.py`), 'utf8'))),
];

test.each([
  ['from ._term import Term', ['_term']],
  ['if TYPE_CHECKING:\n    from ._term import Term', ['_term']],
  ['def late():\n    from tenure._term import Term', ['_term']],
  ['from . import (\n    _term as term,  # (why)\n    _line,\n)', ['_term', '_line']],
  ['import os, tenure._term', ['_term']],
  ['from tenure import Term', ['__init__']],
  ['import tenure', ['__init__']],
  ['"""An example:\n\n    import tenure\n"""\nfrom typing import Any', []],
])('finds the imports of %j', (source, expected) => {
  expect(importsIn(source)).toEqual(expected);
});

test('the client has no subpackages, whose imports this file cannot resolve', () => {
  expect(modules.filter((module) => module !== basename(module))).toEqual([]);
});

test('no modules import each other in a cycle', () => {
  expect(importedBy('__init__')).not.toEqual([]);
  expect(cycles(modules, importedBy)).toEqual([]);
});
