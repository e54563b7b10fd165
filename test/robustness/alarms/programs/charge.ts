/** A function that charges an order once, or settles its key. */
import { Once } from 'tenure/recipes';

export interface Charge {
  readonly key: string;
  /** `hang` runs until the function's timeout kills it. */
  readonly action: 'pay' | 'hang' | 'resolve';
}

export async function handler({ key, action }: Charge): Promise<unknown> {
  const once = new Once({ name: 'charges', key, tableName: process.env.LOCKS_TABLE! });
  if (action === 'resolve') return once.resolve((await once.status())!, 'paid');
  return once.run(() => (action === 'pay' ? 'paid' : new Promise(() => {})), { safeToRepeat: false });
}
