/** The working tree beside an earlier release. Both are built, and take turns. */
import { execFileSync } from 'node:child_process';
import { type Engine, type StartableName, startEngine } from '../../lib/local/engine/engine.js';
import { type Build, buildRelease, builtIn } from '../../test/compat/builds.js';
import type { Options, Part } from '../options.js';
import { describeSetting, FASTEST_ENGINE, load, ROOT } from '../setup.js';
import { budgetP99Ms } from './budget.js';
import { idleReads, snapshotCpuMs, snapshotShare } from './cells.js';
import { measure as handOverMs } from './hand-over.js';
import type { BesideRelease, ReleaseRow } from './report.js';
import { commandCpuMs, importRatio } from './start-up.js';
import { measure as taskRatio } from './task-cpu.js';

const RELEASE = { version: '0.4', commit: 'ca12654a' };

interface Measurement {
  readonly title: string;
  /** The samples of each build in a full run. `counted` is one, of both builds at once, because the load does not change it. */
  readonly samples: number | 'counted';
  readonly engine?: StartableName;
  measure(build: Build, endpoint: string, isQuick: boolean, release: Build): Promise<number>;
}

const MEASUREMENTS: Readonly<Record<Extract<Part, `release-${string}`>, Measurement>> = {
  'release-task': { title: "a worker's CPU time per task, in bare SDK calls", samples: 3, measure: taskRatio },
  'release-import': { title: 'CPU time to import, against the SDK alone', samples: 21, measure: importRatio },
  'release-command': { title: 'CPU time of `tenure --version`, ms', samples: 11, measure: commandCpuMs },
  'release-hand-over': {
    title: "a new process's hand-over, ms",
    samples: 9,
    engine: 'dynamodb-local',
    measure: handOverMs,
  },
  'release-budget': {
    title: 'p99 of a write with a budget of 20, ms',
    samples: 'counted',
    measure: (build, _, isQuick) => budgetP99Ms(build, isQuick),
  },
  'release-snapshot-share': {
    title: "snapshots' share of the write units with few hot keys, %",
    samples: 'counted',
    measure: snapshotShare,
  },
  'release-snapshot-cpu': {
    title: 'CPU time for a snapshot of a full cell, ms',
    samples: 1,
    measure: async (build, endpoint, isQuick) => (await snapshotCpuMs(build, endpoint, isQuick)).ordinary,
  },
  'release-snapshot-cpu-checked': {
    title: 'CPU time for a snapshot of a full cell that is checked against the table, ms',
    samples: 1,
    measure: async (build, endpoint, isQuick) => (await snapshotCpuMs(build, endpoint, isQuick)).checked,
  },
  'release-snapshot-cpu-old': {
    title: `CPU time for a snapshot of a full cell that ${RELEASE.version} created, ms`,
    samples: 1,
    measure: async (...given) => (await snapshotCpuMs(...given)).ordinary,
  },
  'release-idle': { title: 'reads a second of two idle gateways', samples: 'counted', measure: idleReads },
};

export async function besideRelease(
  options: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<BesideRelease> {
  log(`building this tree, and release ${RELEASE.version} unless it is built`);
  execFileSync('npm', ['run', 'build'], { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] });
  const release = await buildRelease(RELEASE.commit);
  const builds = { before: release, now: builtIn(ROOT) };
  const setting = await describeSetting(args, 'the built packages');
  const rows: ReleaseRow[] = [];
  for (const [part, { title, samples, engine: wanted, measure }] of Object.entries(MEASUREMENTS)) {
    if (!options.only.includes(part as Part)) continue;
    const beganAt = performance.now();
    const engine: Engine = await startEngine({ engine: options.engine ?? wanted ?? FASTEST_ENGINE });
    const row = { title, before: [] as number[], now: [] as number[] };
    const sample = async (side: keyof typeof builds) => {
      const figure = await measure(builds[side], engine.endpoint, options.quick, release);
      row[side].push(figure);
    };
    try {
      if (samples === 'counted') await Promise.all([sample('before'), sample('now')]);
      else
        for (let n = options.quick ? 1 : samples; n > 0; n -= 1) {
          await sample('before');
          await sample('now');
        }
    } finally {
      await engine.stop();
    }
    rows.push(row);
    const seconds = Math.round((performance.now() - beganAt) / 1_000);
    const listed = (figures: number[]) => figures.map((figure) => Number(figure.toPrecision(3))).join(' ');
    log(`${part}, in ${seconds} s: ${listed(row.before)} in ${RELEASE.version}, and ${listed(row.now)} now`);
  }
  setting.load.after = load();
  return { setting, version: RELEASE.version, rows };
}
