/**
 * Release on crash: revokes the leader when its ECS task is reported as stopped. Only on Fargate does that prove that
 * the process is dead. Elsewhere the host may still be running it, so its lease must expire first.
 */
import * as z from 'zod/mini';
import { show } from '../base/errors.js';
import { TASK_PREFIX } from '../candidate/candidate-id.js';
import type { Election } from '../election/election.js';

const STOPPED = z.object({
  source: z.literal('aws.ecs'),
  'detail-type': z.literal('ECS Task State Change'),
  detail: z.object({
    taskArn: z.string().check(z.regex(/^arn:[^:]*:ecs:[^:]*:[^:]*:task\/(?:[^/]+\/)?[0-9A-Za-z-]{8,64}$/)),
    lastStatus: z.string(),
    launchType: z.optional(z.string()),
    capacityProviderName: z.optional(z.string()),
  }),
});

/** The state of an ECS task. */
export interface EcsTaskState {
  readonly taskId: string;
  readonly stopped: boolean;
  /** Whether a stop proves that the process is dead, because no host can still be running it. */
  readonly isProof: boolean;
}

/** Parses an `ECS Task State Change` event, or returns the reason why it is malformed. */
export function parseTaskState(event: unknown): EcsTaskState | { readonly malformed: string } {
  const { data } = STOPPED.safeParse(event);
  if (data === undefined) {
    const expected = '`ECS Task State Change` of aws.ecs with `detail` {taskArn, lastStatus}';
    return { malformed: `expected an event ${expected}, but got ${show(event)}` };
  }
  const { taskArn, lastStatus, launchType, capacityProviderName } = data.detail;
  const isProof = launchType === 'FARGATE' || /^FARGATE(_SPOT)?$/.test(capacityProviderName ?? '');
  return { taskId: taskArn.slice(taskArn.lastIndexOf('/') + 1), stopped: lastStatus === 'STOPPED', isProof };
}

/** The outcome of a task event, with a sentence for the log. */
export interface TaskStopOutcome {
  readonly revoked: boolean;
  readonly why: string;
}

/**
 * Revokes the term that a stopped task holds.
 * @throws TenureError `RequestFailed` if a retry may succeed
 */
export async function revokeStoppedLeader(
  election: Election,
  { taskId, stopped, isProof }: EcsTaskState,
): Promise<TaskStopOutcome> {
  if (!stopped) return { revoked: false, why: `task ${taskId} has not stopped yet` };
  const { holder, term, reason, previous, dead } = await election.leader();
  // If the leader was already revoked without proof of its death, add the proof to the record.
  const isOfTask = (id: string | undefined) => id !== undefined && belongsTo(id, taskId);
  const late = isProof && !dead && holder === undefined && reason === 'revoked' && isOfTask(previous);
  const leader = late ? previous : holder;
  if (leader === undefined || !isOfTask(leader)) {
    return { revoked: false, why: `task ${taskId} is not the leader: ${holder ?? 'nobody'} is` };
  }
  const { revoked } = await election.revoke({ term, holder: leader, dead: isProof });
  const proof = isProof ? 'confirmed dead' : 'not confirmed dead, so its lease must expire first';
  return {
    revoked,
    why: revoked ? `revoked term ${term} of ${leader}, ${proof}` : `${leader} has already lost term ${term}`,
  };
}

/** Whether a candidate id belongs to the task: either the library's default id, or exactly the task id. */
export function belongsTo(id: string, taskId: string): boolean {
  return id === taskId || id === `${TASK_PREFIX}${taskId}` || id.startsWith(`${TASK_PREFIX}${taskId}-`);
}
