/** The declarations show their `@internal` members, so each keeps its name. The types behind them are free to change. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type TS from '../../scripts/reference/node_modules/typescript/lib/typescript.js';
import { ROOT } from './builds.js';

// The project's own compiler has no API.
const ts: typeof TS = createRequire(join(ROOT, 'scripts/reference/package.json'))('typescript');

/** By the release that first shipped them. */
const SHIPPED: Readonly<Record<string, readonly string[]>> = {
  '0.4 or earlier': [
    'Agreement.constructor',
    'Barrier.constructor',
    'CellMonitoring.constructor',
    'Cluster.constructor',
    'Cluster.context',
    'Cluster.presence',
    'ClusterMonitoring.addFunction',
    'ClusterMonitoring.addPool',
    'ClusterMonitoring.constructor',
    'ClusterMonitoring.expectMembers',
    'ClusterMonitoring.expectWorkers',
    'ClusterMonitoring.functionName',
    'ClusterMonitoring.leaseMs',
    'ClusterMonitoring.tableName',
    'Configuration.constructor',
    'Fence.constructor',
    'FencedLease.constructor',
    'Gateways.constructor',
    'LambdaWorker.constructor',
    'Leadership.constructor',
    'Lease.constructor',
    'Lock.constructor',
    'Membership.clusterName',
    'Membership.constructor',
    'Mutex.constructor',
    'ReadWriteLock.constructor',
    'Registrar.constructor',
    'Semaphore.constructor',
    'TaskFence.attempt',
    'TaskFence.completes',
    'TaskFence.constructor',
    'TestCandidate.constructor',
    'WorkPool.constructor',
    'Worker.constructor',
    'Workforce.context',
    'Workforce.dropIdleConnections',
  ],
  '0.5': ['CellMonitoring.readLog', 'Monitoring.expectRuns', 'MonitoringProps.modeOfAll', 'Worker.expire'],
};

/** The names of the declarations at and below a node that are marked `@internal`, such as `Cluster.context`. */
function internalsOf(node: TS.Node, owners: readonly string[]): string[] {
  const name = ts.isConstructorDeclaration(node) ? 'constructor' : (node as TS.NamedDeclaration).name?.getText();
  const path = name === undefined ? owners : [...owners, name];
  if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return [path.join('.')];
  const found: string[] = [];
  node.forEachChild((child) => void found.push(...internalsOf(child, path)));
  return found;
}

/** Reads the sources, which takes no build. The compiler copies their comments into the declarations. */
function internalMembers(): string[] {
  const files = readdirSync(join(ROOT, 'lib'), { recursive: true, encoding: 'utf8' });
  return files
    .filter((file) => file.endsWith('.ts'))
    .map((file) => ({ file, text: readFileSync(join(ROOT, 'lib', file), 'utf8') }))
    .filter(({ text }) => text.includes('@internal'))
    .flatMap(({ file, text }) => internalsOf(ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true), []));
}

test('no internal member is added to the declarations, and none is removed', () => {
  const advice = 'Keep a released member. Make a new one private, or put it in a module that no entry point exports.';
  expect(internalMembers().sort(), advice).toEqual(Object.values(SHIPPED).flat().sort());
});
