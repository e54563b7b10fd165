/** Recognises a function across its cold starts, each of which may give its candidate another id. */
import { hash } from 'node:crypto';
import { isOwnDefaultId } from '../candidate/candidate-id.js';
import { ENVIRONMENT } from '../names/environment.js';
import type { InvocationContext } from './lambda.js';

/** Returns 8 characters that all environments of the function share, or `undefined` if its id is known to be stable. */
export function functionKeyOf(id: string, context: Partial<InvocationContext>): string | undefined {
  const { AWS_LAMBDA_FUNCTION_NAME: name, AWS_REGION: region, [ENVIRONMENT.candidate]: declared } = process.env;
  if (id === declared || (name === undefined && !isOwnDefaultId(id))) return undefined;
  const account = context.invokedFunctionArn?.split(':')[4];
  return hash('sha256', `${account}/${region}/${name}`).slice(0, 8);
}
