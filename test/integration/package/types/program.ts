/** A user's code whose types must keep compiling. It is never run. */
import type { Context } from 'aws-lambda';
import type { Election } from 'tenure';
import type { ScheduledJobProps } from 'tenure/cloud';
import { type LambdaContext, type LeaderHandler, leaderOnly } from 'tenure/lambda';
import type { Once } from 'tenure/recipes';
import { expectTypeOf } from 'vitest';
import type { debitOrder } from '../../../../examples/once/payment.js';

declare const election: Election;
declare const once: Once;

const full = leaderOnly(election, (_event: unknown, _leadership, given: Context) => given.functionName);
expectTypeOf(full).toExtend<(event: unknown, context: Context) => Promise<string | undefined>>();

const earlier: LeaderHandler<unknown, number> = (_event, _leadership, given) => given.getRemainingTimeInMillis();
expectTypeOf(earlier).parameter(2).toEqualTypeOf<LambdaContext>();

// The result of a `Once` has been through JSON, and that of a fenced completion keeps its type.
const stamped = await once.run(() => ({ at: new Date(0) }), { safeToRepeat: false });
expectTypeOf(stamped).toEqualTypeOf<{ at: string }>();
expectTypeOf<Awaited<ReturnType<typeof debitOrder>>>().toEqualTypeOf<{ paid: number }>();

export const nameOf = ({ work }: ScheduledJobProps) =>
  'taskDefinition' in work ? work.taskDefinition.family : work.entry;
