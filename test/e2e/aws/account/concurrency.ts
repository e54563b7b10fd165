/** Runs the parts side by side, or in turn if they would throttle each other's functions. */
import { GetAccountSettingsCommand, type LambdaClient } from '@aws-sdk/client-lambda';

/** All parts together can have about 25 invocations at a tick. A new account may allow only 10. */
const SIDE_BY_SIDE = 50;

export interface Pace {
  readonly isInTurn: boolean;
  /** The reason, for the plan. */
  readonly why: string;
}

export async function readPace(lambda: Pick<LambdaClient, 'send'>): Promise<Pace> {
  try {
    const { AccountLimit } = await lambda.send(new GetAccountSettingsCommand({}));
    const limit = AccountLimit?.UnreservedConcurrentExecutions ?? 0;
    return { isInTurn: limit < SIDE_BY_SIDE, why: `Lambda allows ${limit} concurrent invocations` };
  } catch (error) {
    return { isInTurn: true, why: `lambda:GetAccountSettings failed with ${(error as Error).name}` };
  }
}

export async function runAtPace<T>({ isInTurn }: Pace, runs: readonly (() => Promise<T>)[]): Promise<T[]> {
  if (!isInTurn) return Promise.all(runs.map((run) => run()));
  const results: T[] = [];
  for (const run of runs) results.push(await run());
  return results;
}
