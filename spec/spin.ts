/**
 * The Spin checks: every state of each model within its bounds, and every mutant. Each model is compiled to a C program
 * that stores 4-byte hashes of its states.
 */
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Bounds, type Configuration, type Model, MUTANTS } from './mutants.js';
import { run, sideBySide } from './programs.js';
import { grouped, type Result } from './result.js';

const COMPILE = ['-w', '-DSAFETY', '-DHC4', '-DNOFAIR', '-DNOREDUCE', '-DNOBOUNDCHECK'];
/** Every mutant must be caught within this much CPU time. */
const VARIANT_LIMIT = 15;
/** A search that takes longer is stopped, and fails. */
const LIMIT = 1_800;

/** A message if Spin or the C compiler is missing. */
export async function missingPrograms(): Promise<string | undefined> {
  const isThere = async (program: string) => (await run(program, [program === 'spin' ? '-V' : '--version'])).code === 0;
  const missing = (await Promise.all(['spin', 'gcc'].map(async (p) => ((await isThere(p)) ? [] : [p])))).flat();
  if (missing.length === 0) return undefined;
  return `${missing.join(' and ')} is not here. On Debian and Ubuntu: apt-get install spin gcc`;
}

const macros = (bounds: Bounds, variant?: number): string[] => [
  ...Object.entries(bounds).map(([name, value]) => `-D${name}=${value}`),
  ...(variant === undefined ? [] : [`-DVARIANT_${variant}`]),
];

interface Searched {
  readonly built: boolean;
  readonly states: number;
  /** The violated assertion. */
  readonly violated: string | undefined;
  /** The search hit neither its time limit nor its depth limit. */
  readonly complete: boolean;
  /** CPU time. */
  readonly seconds: number;
  readonly output: string;
}

async function search(
  folder: string,
  {
    model = 'tenure.pml',
    bounds,
    variant,
    slots,
    optimise,
    limit,
  }: { model?: Model | undefined; bounds: Bounds; variant?: number; slots: number; optimise: string; limit: number },
): Promise<Searched> {
  await mkdir(folder, { recursive: true });
  await copyFile(fileURLToPath(new URL(model, import.meta.url)), join(folder, model));
  const generated = await run('spin', [...macros(bounds, variant), '-a', model], { cwd: folder });
  const compiled = await run('gcc', [optimise, ...COMPILE, '-o', 'pan', 'pan.c'], { cwd: folder });
  if (generated.code !== 0 || compiled.code !== 0) {
    const output = generated.output + compiled.output;
    return { built: false, states: 0, violated: undefined, complete: false, seconds: 0, output };
  }
  // `times` reports CPU time, which unlike elapsed time does not depend on load.
  const command = `ulimit -t ${limit}; ./pan -E -m100000 -w${slots}; times`;
  const { output } = await run('sh', ['-c', command], { cwd: folder });
  const [, minutes, rest] = /(\d+)m([\d.]+)s \S+\s*$/.exec(output) ?? [];
  const seconds = Number(minutes ?? 0) * 60 + Number(rest ?? 0);
  return {
    built: true,
    states: Number(/^\s*([\d.e+]+) states, stored/m.exec(output)?.[1] ?? 0),
    violated: /assertion violated (.*)/.exec(output)?.[1],
    complete: /errors: 0/.test(output) && !/max search depth too small|Search not completed/.test(output),
    seconds,
    output,
  };
}

/** Searches each configuration of the correct protocol exhaustively. */
export async function exhaust(configurations: readonly Configuration[], folder: string): Promise<Result[]> {
  return sideBySide(configurations, async ({ name, model, bounds, slots }) => {
    const at = join(folder, name.replace(/\W+/g, '-'));
    const found = await search(at, { model, bounds, slots, optimise: '-O1', limit: LIMIT });
    const text = Object.entries(bounds).map(([key, value]) => `${key} ${value}`);
    const why = found.violated ?? (found.built ? 'the search was not completed' : found.output.slice(-1_000));
    return {
      part: `spin: ${name}`,
      checked: `${grouped(found.states)} states`,
      seconds: found.seconds,
      fine: found.complete,
      detail: found.complete
        ? text.join(', ').toLowerCase()
        : `${why}\n  repeat it: npm run models -- spin --only ${JSON.stringify(name)} --keep`,
    };
  });
}

/** Every mutant must quickly violate an assertion. */
export async function catchMutants(folder: string, only: readonly number[]): Promise<Result> {
  const began = performance.now();
  const ours = MUTANTS.flatMap(({ number, name, spin, model }) =>
    spin === 'not modelled' || (only.length > 0 && !only.includes(number))
      ? []
      : [{ number, name, model, bounds: spin }],
  );
  const results = await sideBySide(ours, async ({ number, name, model, bounds }) => {
    const found = await search(join(folder, `variant-${number}`), {
      model,
      bounds,
      variant: number,
      slots: 22,
      optimise: '-O0', // most are caught at once, so compile time dominates
      limit: VARIANT_LIMIT,
    });
    const how =
      found.violated === undefined ? 'SURVIVED' : `${found.seconds.toFixed(1)} s, ${grouped(found.states)} states`;
    console.log(`  ${String(number).padStart(3)} ${name}: ${how}`);
    return { number, alive: found.violated === undefined, seconds: found.seconds };
  });
  const alive = results.filter((result) => result.alive);
  const slowest = results.reduce((a, b) => (b.seconds > a.seconds ? b : a));
  return {
    part: 'spin: variants',
    checked: `${ours.length} mutants`,
    seconds: (performance.now() - began) / 1000,
    fine: alive.length === 0,
    detail:
      alive.length === 0
        ? `all killed, the slowest (${slowest.number}) in ${slowest.seconds.toFixed(1)} s`
        : alive
            .map(({ number }) => `mutant ${number} survived: npm run models -- spin --only ${number} --keep`)
            .join('; '),
  };
}
