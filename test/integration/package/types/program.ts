/** A user's code whose types must keep compiling. It is never run. */
import type { Context } from 'aws-lambda';
import type { Election } from 'tenure';
import type { ScheduledJobProps } from 'tenure/cloud';
import { type LambdaContext, type LeaderHandler, leaderOnly } from 'tenure/lambda';
import { expectTypeOf } from 'vitest';

declare const election: Election;

const full = leaderOnly(election, (_event: unknown, _leadership, given: Context) => given.functionName);
expectTypeOf(full).toExtend<(event: unknown, context: Context) => Promise<string | undefined>>();

const earlier: LeaderHandler<unknown, number> = (_event, _leadership, given) => given.getRemainingTimeInMillis();
expectTypeOf(earlier).parameter(2).toEqualTypeOf<LambdaContext>();

export const nameOf = ({ work }: ScheduledJobProps) =>
  'taskDefinition' in work ? work.taskDefinition.family : work.entry;
