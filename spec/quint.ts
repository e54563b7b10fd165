/**
 * The Quint checks: types, random traces with all invariants, witnesses of what the traces reach, and mutants. Seeds
 * are printed, and repeat their run.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MUTANTS } from './mutants.js';
import { type Ran, run, sideBySide } from './programs.js';
import { grouped, type Result } from './result.js';

export const MODEL = fileURLToPath(new URL('tenure.qnt', import.meta.url));
const INVARIANTS = ['S1', 'S2', 'S3', 'S4', 'S5', 'S6', 'S7', 'S10', 'S11', 'S28'];
/** The number of processes. It is fixed, so that results depend only on the seed. */
const SHARES = 2;
/** Steps per trace: enough for several terms. */
const STEPS = 50;
/**
 * The model's steps for leaders with a backup thread and for pauses, by the bound that enables the same in Spin. Each
 * has traces of its own, which leaves those of other seeds as they are.
 */
export const EXTRA_STEPS: Readonly<Record<string, string>> = { EXTENDS: 'stepWithBackup', PAUSES: 'stepWithPauses' };
/** How many traces each of these steps adds, as a share of the others. */
export const EXTRA_SHARE = 0.1;

const QUINT = join(
  dirname(createRequire(import.meta.url).resolve('@informalsystems/quint/package.json')),
  'dist/src/cli.js',
);

/** A larger young generation makes Quint a third faster. */
const ROOM = ['--min-semi-space-size=64', '--max-semi-space-size=64'];

/** Runs Quint once. */
export const quint = (...args: readonly string[]): Promise<Ran> => run(process.execPath, [...ROOM, QUINT, ...args]);

export const simulation = (seed: number, samples: number, step = 'step'): string[] => [
  '--backend=typescript',
  `--seed=0x${seed.toString(16)}`,
  `--max-samples=${samples}`,
  `--max-steps=${STEPS}`,
  `--step=${step}`,
];

/** The model's definitions with this prefix. */
async function defined(prefix: string): Promise<string[]> {
  const text = await readFile(MODEL, 'utf8');
  return [...text.matchAll(new RegExp(`^  val (${prefix}\\w+) =`, 'gm'))].map(([, name]) => name!);
}

function witnessed(output: string): Map<string, number> {
  return new Map([...output.matchAll(/^(\w+) was observed in (\d+) trace/gm)].map(([, name, n]) => [name!, Number(n)]));
}

export async function typeCheck(): Promise<Result> {
  const { code, output, seconds } = await quint('typecheck', MODEL);
  return {
    part: 'quint: type check',
    checked: 'tenure.qnt',
    seconds,
    fine: code === 0,
    detail: code === 0 ? '' : output,
  };
}

/** Checks the correct protocol, with one seed for each process. */
export async function randomTraces(traces: number, seed: number): Promise<Result[]> {
  const began = performance.now();
  const witnesses = await defined('saw');
  const shares = Array.from({ length: SHARES }, (_, index) => ({
    seed: seed + index,
    samples: Math.ceil((traces * (index + 1)) / SHARES) - Math.ceil((traces * index) / SHARES),
  })).filter(({ samples }) => samples > 0);
  const samples = Math.ceil(traces * EXTRA_SHARE);
  const extras = Object.values(EXTRA_STEPS).map((step) => ({ seed, samples, step }));
  const args = (share: { seed: number; samples: number; step?: string }) => [
    ...['run', MODEL, '--main=good', ...simulation(share.seed, share.samples, share.step)],
    ...['--invariants', ...INVARIANTS, '--witnesses', ...witnesses],
  ];
  const runs = await sideBySide([...shares, ...extras], async (share) => ({
    share,
    ran: await quint(...args(share)),
  }));
  const seconds = (performance.now() - began) / 1000;
  const broken = runs.filter(({ ran }) => ran.code !== 0);
  const detail = broken.map(
    ({ share, ran }) => `${ran.output.slice(-3_000)}\n  repeat it: npx quint ${args(share).join(' ')}`,
  );
  const seen = runs.map(({ ran }) => witnessed(ran.output));
  const reached = witnesses.map((name) => ({ name, times: seen.reduce((sum, map) => sum + (map.get(name) ?? 0), 0) }));
  const missing = reached.filter(({ times }) => times === 0).map(({ name }) => name);
  const seeds = shares.map((share) => `0x${share.seed.toString(16)}`).join(', ');
  return [
    {
      part: 'quint: random traces',
      checked: `${grouped(traces)} traces and ${grouped(samples)} each with a backup and with pauses, seeds ${seeds}`,
      seconds,
      fine: broken.length === 0,
      detail: detail.join('\n'),
    },
    {
      part: 'quint: witnesses',
      checked: `${witnesses.length} states`,
      seconds: 0,
      fine: missing.length === 0,
      detail:
        missing.length === 0
          ? reached.map(({ name, times }) => `${name.slice(3)} ${times}`).join(', ')
          : `never reached: ${missing.join(', ')}; run more traces: npm run models -- quint --traces ${traces * 4}`,
    },
  ];
}

/** Writes a module in which each trace picks one of these mutants. */
export async function moduleOf(numbers: readonly number[], folder: string): Promise<string> {
  const file = join(folder, `only${numbers.join('_')}.qnt`);
  const from = relative(folder, MODEL).replace(/\.qnt$/, '');
  const killed = numbers.map((number) => `  val killed${number} = omitted == ${number} and not(safe)\n`);
  const imported = `  import tenure(VARIANTS = Set(${numbers.join(', ')})).* from ${JSON.stringify(from)}\n`;
  await writeFile(file, `module only {\n${imported}${killed.join('')}}\n`);
  return file;
}

/** Traces per mutant in the shared run, which catches most of them. */
const TOGETHER = 25;
/** The limit of traces for each remaining mutant, which runs alone until it is caught. */
const ALONE = 900;
const ALONE_AT_NIGHT = 4_000;
/** How many traces of the shared run caught each mutant. */
async function foundTogether(numbers: readonly number[], seed: number, folder: string): Promise<number[]> {
  if (numbers.length === 0) return [];
  const file = await moduleOf(numbers, folder);
  const shares = Array.from({ length: SHARES }, (_, index) => seed + index);
  const witnesses = numbers.map((number) => `killed${number}`);
  const samples = Math.ceil((TOGETHER * numbers.length) / SHARES);
  const runs = await sideBySide(shares, (share) =>
    quint(...['run', file, '--main=only', ...simulation(share, samples)], ...['--witnesses', ...witnesses]),
  );
  const seen = runs.map(({ output }) => witnessed(output));
  return numbers.map((number) => seen.reduce((sum, map) => sum + (map.get(`killed${number}`) ?? 0), 0));
}

/** The extra step that this mutant needs, if any. */
function stepOf(number: number): string | undefined {
  const { spin } = MUTANTS.find((one) => one.number === number)!;
  return Object.entries(EXTRA_STEPS).find(([bound]) => spin !== 'not modelled' && bound in spin)?.[1];
}

/** The number of traces needed to catch it. Undefined if it survives. */
async function foundAlone(number: number, most: number, seed: number, folder: string): Promise<number | undefined> {
  const file = await moduleOf([number], folder);
  const step = stepOf(number);
  const { output } = await quint(
    ...['run', file, '--main=only', ...simulation(seed, most, step), '--invariant=safe', '--witnesses=sawWork'],
  );
  if (!output.includes('Invariant violated')) return undefined;
  return Number(/out of (\d+) explored/.exec(output)?.[1] ?? 0);
}

/** Checks the mutants that random traces must catch. */
export async function variants(
  folder: string,
  options: { nightly: boolean; only: readonly number[]; seed: number },
): Promise<Result> {
  const began = performance.now();
  const { nightly, only, seed } = options;
  const ours = MUTANTS.filter(({ number, quint: reach }) =>
    only.length > 0
      ? only.includes(number) && reach !== 'not modelled'
      : reach === 'default' || (nightly && reach === 'nightly'),
  );
  const kills = new Map<number, string>();
  const killed = (number: number, how: string) => {
    const name = ours.find((variant) => variant.number === number)!.name;
    console.log(`  ${String(number).padStart(3)} ${name}: killed ${how}`);
    kills.set(number, how);
  };
  const numbers = ours.map(({ number }) => number);
  const together = numbers.filter((number) => stepOf(number) === undefined);
  const times = await foundTogether(together, seed, folder);
  for (const [index, number] of together.entries()) {
    if (times[index]! > 0) killed(number, `by ${times[index]} of ${TOGETHER}`);
  }
  const most = nightly ? ALONE_AT_NIGHT : ALONE;
  await sideBySide(
    numbers.filter((number) => !kills.has(number)),
    async (number) => {
      const after = await foundAlone(number, most, seed + SHARES, folder);
      if (after !== undefined) killed(number, `after ${after}`);
    },
  );
  const alive = numbers.filter((number) => !kills.has(number));
  const again = `${nightly ? ' --nightly' : ''} --seed ${seed}`;
  return {
    part: 'quint: variants',
    checked: `${ours.length} mutants`,
    seconds: (performance.now() - began) / 1000,
    fine: alive.length === 0,
    detail:
      alive.length === 0
        ? `killed by so many traces: ${numbers.map((number) => `${number} (${kills.get(number)})`).join(', ')}`
        : alive
            .map((number) => `mutant ${number} survived: npm run models -- quint --only ${number}${again}`)
            .join('; '),
  };
}
