/** A function that charges an order once. With `leavesWork`, it returns while its work runs, and Lambda freezes it. */
import { setTimeout as wait } from 'node:timers/promises';
import type { Context } from 'aws-lambda';
import { Once } from '../../../lib/recipes/index.js';

interface Event {
  readonly order: string;
  readonly safeToRepeat?: boolean;
  readonly passesContext?: boolean;
  /** Its work outlasts the timeout. */
  readonly hangs?: boolean;
  readonly leavesWork?: boolean;
  /** Finishes the work that an earlier invocation has left. */
  readonly resumes?: boolean;
}

let left: { readonly finish: () => void; readonly ended: Promise<unknown> } | undefined;

export async function handler(event: Event, context: Context): Promise<unknown> {
  const { order, safeToRepeat = false, passesContext, hangs, leavesWork, resumes } = event;
  if (resumes) {
    left!.finish();
    return left!.ended;
  }
  const [started, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { TENURE_TABLE, LEASE_MS } = process.env;
  const once = new Once({ name: 'charges', key: order, tableName: TENURE_TABLE!, leaseMs: Number(LEASE_MS) });
  async function charge(): Promise<{ charge: string }> {
    console.log(`${order} is charged`);
    started.resolve();
    await (leavesWork || hangs ? finished.promise : wait(200));
    return { charge: leavesWork ? 'frozen' : crypto.randomUUID() };
  }
  const options = { safeToRepeat, ...(passesContext && { context }) };
  const ended = once.run(charge, options).catch(({ code, returned }) => ({ code, returned }));
  if (!leavesWork) return ended;
  left = { finish: finished.resolve, ended };
  await started.promise;
  return {};
}
