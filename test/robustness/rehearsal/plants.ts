/** Bugs that are planted in the image's programs, to prove that the rehearsal can fail. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const PLANTS = {
  /** One Put blocks the serving thread for 3.5 s, which is just over the default lease. */
  'blocked-put': {
    protocol: 'etcd',
    file: 'tenure.mjs',
    after: 'counts.put += 1;',
    code: 'if (counts.put === 100) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);',
  },
} as const;

export type PlantName = keyof typeof PLANTS;

/** @param context the image's build context */
export function plant(name: PlantName, context: string): void {
  const { file, after, code } = PLANTS[name];
  const parts = readFileSync(join(context, file), 'utf8').split(after);
  if (parts.length !== 2)
    throw new Error(`The plant ${name} needs \`${after}\` once in ${file}, but found it ${parts.length - 1} times.`);
  writeFileSync(join(context, file), parts.join(`${after} ${code}`));
}
