/** Draws apps from a seed. An app is plain data, and does not depend on the build. */
import type { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { drawSettings, type Settings } from './options.js';
import * as tenure from './parts/tenure.js';
import * as users from './parts/users.js';
import { SURROUNDINGS, type Surroundings } from './surroundings.js';

export const KINDS = { ...tenure, ...users };
type KindName = keyof typeof KINDS;

interface Part {
  readonly kind: KindName;
  readonly id: string;
  readonly stack: string;
  readonly otherStack: string;
  /** The ids of earlier parts. */
  readonly uses: readonly string[];
  readonly settings: Settings;
}

export interface GeneratedApp {
  /** Whether the stacks name their account and Region. */
  readonly hasEnvironment: boolean;
  /** Whether stacks refer to each other through exports, whatever `cdk init` would choose. */
  readonly hasExports: boolean;
  readonly parts: readonly Part[];
  /** Without them, the app has only its parts. */
  readonly surroundings?: Surroundings;
}

export const PLAIN_APP: GeneratedApp = {
  hasEnvironment: false,
  hasExports: false,
  parts: [{ kind: 'election', id: 'Election', stack: 'Core', otherStack: 'Core', uses: [], settings: {} }],
};

export const STACKS = ['Data', 'Core', 'Service'];
const TABLES = ['leaseTable', 'leaseTable', 'importedTable', 'usersTable'] as const;
const WORKLOADS = [
  'connectedFunction',
  'connectedFunction',
  'connectedTask',
  'connectedTask',
  'connectedRole',
] as const;

/** The parts of an app so far. */
class Draft {
  readonly stacks: readonly string[];
  readonly #parts: Part[] = [];
  readonly #random: SeededRandom;

  constructor(random: SeededRandom, stackCount: number) {
    this.#random = random;
    this.stacks = STACKS.slice(0, stackCount);
  }

  /** By default a part is in the stack of the parts that it uses or in a later one, which avoids dependency cycles. */
  add(kind: KindName, uses: readonly Part[] = [], among = this.#stacksFrom(uses)): Part {
    const stack = this.#random.pick(among);
    return this.#append({
      kind,
      stack,
      otherStack: this.#random.pick([stack, ...this.stacks.slice(0, this.stacks.indexOf(stack) + 1)]),
      uses: uses.map(({ id }) => id),
      settings: drawSettings(this.#random, KINDS[kind].options),
    });
  }

  /** Adds equal parts, which keep more of their defaults than a single one does. */
  addMany(count: number, kind: KindName, used: Part): void {
    const drawn = Object.entries(drawSettings(this.#random, KINDS[kind].options));
    const settings = Object.fromEntries(drawn.filter(() => this.#random.withProbability(0.3)));
    const part = { kind, stack: used.stack, otherStack: used.stack, uses: [used.id], settings };
    for (let made = 0; made < count; made++) this.#append(part);
  }

  finish(): GeneratedApp {
    const hasEnvironment = this.#random.withProbability(0.7);
    return { hasEnvironment, hasExports: this.#random.withProbability(0.5), parts: this.#parts };
  }

  #stacksFrom(uses: readonly Part[]): readonly string[] {
    return this.stacks.slice(Math.max(0, ...uses.map(({ stack }) => this.stacks.indexOf(stack))));
  }

  #append(part: Omit<Part, 'id'>): Part {
    const number = this.#parts.filter(({ kind }) => kind === part.kind).length + 1;
    this.#parts.push({ ...part, id: `${part.kind[0]!.toUpperCase()}${part.kind.slice(1)}${number}` });
    return this.#parts.at(-1)!;
  }
}

/** A few constructs in up to three stacks, with the user's workloads and alarms around them. */
export function drawApp(random: SeededRandom): GeneratedApp {
  const draft = new Draft(random, random.pick([1, 2, 2, 3, 3]));
  const some = (counts: readonly number[], add: () => Part) => Array.from({ length: random.pick(counts) }, add);
  const tables = some([0, 1, 1, 1], () => draft.add(random.pick(TABLES), [], STACKS.slice(0, 1)));
  const onTable = (kind: KindName) => () => draft.add(kind, random.withProbability(0.85) ? tables : []);

  const jobs = some([0, 0, 0, 1, 1, 2], onTable('job'));
  const elections = some(jobs.length > 0 ? [0, 1, 1] : [1, 1, 2, 3], onTable('election'));
  const clusters = some([0, 0, 0, 1], onTable('cluster'));
  const cells = some([0, 0, 0, 0, 0, 1], () => draft.add('cell'));
  some([0, 0, 0, 1], () => draft.add('leaseApi', [random.pick([...tables, ...elections, ...jobs])]));
  for (const joined of [...elections, ...clusters]) {
    // A workload refers to the table, so it may be in an earlier stack than an election that does not own its table.
    const among = joined.uses.length > 0 ? draft.stacks : undefined;
    some([0, 1, 2, 2], () => draft.add(random.pick(WORKLOADS), [joined], among));
  }
  for (const monitored of [...elections, ...jobs, ...clusters, ...cells])
    some([0, 0, 1], () => draft.add('compositeAlarm', [monitored]));
  return draft.finish();
}

/** An app among the user's aspects and other resources. One function is connected from another stack than its election's. */
export function drawSurroundedApp(random: SeededRandom): GeneratedApp {
  const draft = new Draft(random, STACKS.length);
  const table = draft.add(random.pick(TABLES), [], STACKS.slice(0, 1));
  const election = draft.add('election', [table]);
  const otherStacks = STACKS.filter((stack) => stack !== election.stack);
  draft.add('connectedFunction', [election], otherStacks);
  draft.add(random.pick(WORKLOADS), [election]);
  draft.add(random.pick(['job', 'cluster'] as const), [table]);
  if (random.withProbability(0.4)) draft.add('compositeAlarm', [election]);
  return { ...draft.finish(), surroundings: drawSettings(random, SURROUNDINGS) as Surroundings };
}

/** One stack with an election or a job for each of many tenants, which comes close to CloudFormation's quota of resources. */
export function drawLargeApp(random: SeededRandom, kind: 'election' | 'job'): GeneratedApp {
  const draft = new Draft(random, 1);
  const table = draft.add(random.pick(TABLES));
  if (kind === 'job') draft.addMany(Math.floor(random.between(30, 50)), 'job', table);
  else draft.addMany(Math.floor(random.between(12, 18)), 'election', table);
  return draft.finish();
}

/** The app with one property set, unset or given another value. */
export function drawChange(random: SeededRandom, app: GeneratedApp) {
  const properties = app.parts.flatMap((part) =>
    Object.entries(KINDS[part.kind].options).map(([name, { values }]) => ({ part, name, values })),
  );
  const { part, name, values } = random.pick(properties);
  const was = part.settings[name];
  const now = random.pick([undefined, ...values].filter((value) => value !== was));
  const changed = { ...part, settings: { ...part.settings, [name]: now } };
  return {
    change: `${part.id}.${name} from ${was ?? 'unset'} to ${now ?? 'unset'}`,
    changed: { ...app, parts: app.parts.map((one) => (one === part ? changed : one)) },
  };
}

export function describeApp({ hasEnvironment, hasExports, parts, surroundings }: GeneratedApp): string {
  const described = parts.map(({ id, stack, otherStack, uses, settings }) => {
    const details = [
      ...uses.map((used) => `uses ${used}`),
      ...(otherStack === stack ? [] : [`given resources of ${otherStack}`]),
      ...Object.entries(settings).map(([name, value]) => `${name}: ${value}`),
    ];
    return { name: `${stack}/${id}`, details: details.join(', ') };
  });
  const lines = described.map(({ name, details }, index) =>
    details && details === described[index - 1]?.details ? `${name} (the same)` : `${name} (${details})`,
  );
  if (surroundings) lines.push(`surroundings: ${JSON.stringify(surroundings)}`);
  return [...lines, `hasEnvironment: ${hasEnvironment}`, `hasExports: ${hasExports}`].join('; ');
}
