/** Lets a client's repeated request recognise the tasks that its earlier requests have stored. */
import { hash } from 'node:crypto';
import type { Context } from 'hono';
import { SUBMISSION_ID } from '../../tasks/workforce/submit/submission.js';
import { headersOf } from '../api/request-parsing.js';
import { SubmitHeaders } from './cluster-schemas.js';

/** Gives each task a submission id that is the same in all requests of the client's call. */
export function withCallId<T extends { readonly key?: string | undefined }>(c: Context, tasks: T[]): T[] {
  const callId = headersOf(c, SubmitHeaders)['Tenure-Call-Id'];
  if (callId === undefined) return tasks;
  const keys = new Set<string>();
  return tasks.map((task) => {
    if (task.key === undefined || keys.has(task.key)) return task; // a key's second task in a list is a real repeat
    keys.add(task.key);
    return { ...task, [SUBMISSION_ID]: hash('sha256', `${callId} ${task.key}`, 'base64url').slice(0, 16) };
  });
}
