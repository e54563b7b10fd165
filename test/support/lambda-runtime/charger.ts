/** A function that charges an order once. With `leavesWork`, it returns while its work runs, and Lambda freezes it. */
import { setTimeout as wait } from 'node:timers/promises';
import { Once } from '../../../lib/recipes/index.js';

interface Event {
  readonly order: string;
  readonly safeToRepeat?: boolean;
  readonly leavesWork?: boolean;
  /** Finishes the work that an earlier invocation has left. */
  readonly resumes?: boolean;
}

let left: { readonly finish: () => void; readonly ended: Promise<unknown> } | undefined;

export async function handler({ order, safeToRepeat = false, leavesWork, resumes }: Event): Promise<unknown> {
  if (resumes) {
    left!.finish();
    return left!.ended;
  }
  const [started, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const once = new Once({ name: 'charges', key: order, tableName: process.env.TENURE_TABLE!, leaseMs: 8_000 });
  async function charge(): Promise<{ charge: string }> {
    console.log(`${order} is charged`);
    started.resolve();
    await (leavesWork ? finished.promise : wait(200));
    return { charge: leavesWork ? 'frozen' : crypto.randomUUID() };
  }
  const ended = once.run(charge, { safeToRepeat }).catch(({ code, returned }) => ({ code, returned }));
  if (!leavesWork) return ended;
  left = { finish: finished.resolve, ended };
  await started.promise;
  return {};
}
