/** Stubs of a checkpoint as users write them. The declarations have no internal members, so a stub needs none. */
import type { Checkpoint, Leadership } from 'tenure';

export const inferred: Checkpoint = { value: 1, save: async (value, effects) => void [value, effects?.items] };
export const narrow: Checkpoint = { value: 1, async save(_value: number) {} };
export const optional: Checkpoint = { value: 1, save: async (_value?: string) => {} };
export const part: Pick<Leadership, 'checkpoint'> = { checkpoint: { value: undefined, save: async () => {} } };
export const spy: Checkpoint['save'] = (...given) => inferred.save(...given);
export const passes = (...given: Parameters<Checkpoint['save']>) => spy(...given);
// @ts-expect-error An empty batch has no last id.
export const erases = (ids: number[]) => inferred.save(ids.at(-1));
export class Fake implements Checkpoint {
  value: number | undefined;
  async save(_value: number | undefined) {}
}
