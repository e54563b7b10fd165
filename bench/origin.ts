/** Describes where the tables were measured: the usual machine once, and then only the tables that differ. */
import { needsIdleMachine } from './idle.js';
import type { Part } from './parts.js';
import type { Setting } from './setup.js';

export interface MeasuredTable {
  readonly part: Part;
  readonly title: string;
  readonly setting: Setting;
}

const machineOf = ({ setting }: MeasuredTable): string => `${setting.machine}, Node ${setting.node}`;
const titlesOf = (tables: readonly MeasuredTable[]): string => tables.map(({ title }) => `“${title}”`).join(', ');

export function origin(tables: readonly MeasuredTable[]): string {
  const [usual, ...others] = [...Map.groupBy(tables, machineOf)].sort(([, a], [, b]) => b.length - a.length);
  if (usual === undefined) return '';
  const idleLoads = tables.filter(({ part }) => needsIdleMachine(part)).map(({ setting }) => setting.load);
  const maxLoad = Math.max(...(idleLoads.length > 0 ? idleLoads : tables.map(({ setting }) => setting.load)));
  const busy = Map.groupBy(
    tables.filter(({ setting }) => setting.load > maxLoad),
    ({ setting }) => setting.load,
  );
  const exceptions = [
    ...others.map(([machine, some]) => `- On ${machine}: ${titlesOf(some)}.`),
    ...[...busy].map(([load, some]) => `- With a load average of ${load}: ${titlesOf(some)}.`),
  ];
  const rule = `Measured on ${usual[0]}, with a load average of at most ${maxLoad} before each run.`;
  return exceptions.length === 0 ? rule : `${rule} These tables differ:\n\n${exceptions.join('\n')}`;
}
