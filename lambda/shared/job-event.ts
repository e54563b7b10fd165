/** Reads what a job sends to its function. */
import { ENVIRONMENT } from '../../lib/names/environment.js';
import { eventText, parsePayload } from '../../lib/names/job-function.js';
import type { InvokedWork } from '../../lib/serverless/jobs/function/invoker.js';
import { readInput } from './job-inputs.js';

/** A template always sets the payload, which is `null` by default. */
export function readEvent(variables: NodeJS.ProcessEnv): Omit<InvokedWork, 'lambda'> {
  const { [ENVIRONMENT.jobPayload]: payloadJson, [ENVIRONMENT.jobEvent]: eventJson } = variables;
  const payload = readInput('`payload` (`Payload`)', () => parsePayload(payloadJson || 'null', variables));
  if (!eventJson) return { payload };
  return readInput('`event` (`Event`)', () => {
    if (payload !== null) throw new Error('It excludes `payload` (`Payload`), but both are set. Remove one.');
    return { payload, event: eventText(eventJson, variables) };
  });
}
