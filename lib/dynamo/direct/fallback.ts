/** When a client stops sending directly: an endpoint has refused a direct request, and accepted the SDK's. */
import { warnOnce } from '../../base/warnings.js';
import { refusesClock, refusesCredentials } from '../refusals.js';
import type { Reply } from './exchange.js';
import type { Route } from './route.js';
import { DIRECT_REQUESTS } from './setting.js';

const MALFORMED_NAMES: readonly string[] = [
  'InvalidAction',
  'MalformedHttpRequestException',
  'SerializationException',
  'UnknownOperationException',
  'ValidationError',
  'ValidationException',
];

/** The statuses with which a proxy or a firewall refuses a request's form. */
const MALFORMED_STATUSES: readonly number[] = [400, 401, 403, 404, 405, 406, 407, 411, 412, 415, 417, 431];

/**
 * Whether the request was refused in a way that its form or signature could explain. Such a request had no effect, so
 * even a write can be sent again. That is not so after a timeout, a broken connection or a server's error.
 * @param error the SDK's reading of `reply`
 */
export function mayBeMalformed({ statusCode, headers, body }: Reply, error: Error): boolean {
  if (!MALFORMED_STATUSES.includes(statusCode) || body instanceof Error) return false;
  const { name, message } = error;
  if (refusesClock(error) || name.startsWith('ExpiredToken')) return false;
  // DynamoDB's guide gives this name to a wrong signature too.
  if (name === 'AccessDeniedException') return !/not authorized|^KMS/i.test(message);
  // A copy, because the SDK has changed the class of the buffer.
  const isUnnamed = !Buffer.from(body).includes('__type') && !('x-amzn-errortype' in headers);
  return isUnnamed || refusesCredentials(error) || MALFORMED_NAMES.includes(name);
}

export class Fallback {
  isActive = false;
  /** Whether the SDK's request was accepted after a direct one's credentials were refused. */
  isSignatureSuspect = false;
  #hasAcceptedSignature = false;

  /** Call it when a direct request has been accepted. */
  onDirectAccepted(): void {
    this.#hasAcceptedSignature = true;
  }

  /**
   * Call it when the SDK's request was accepted after a direct one was refused. A refusal of the credentials may simply
   * have ended between the two. It counts only if it recurs, and no direct request has ever been accepted.
   * @param wasSuspect {@link isSignatureSuspect} when the direct request was sent
   */
  onOnlySdkAccepted(route: Route, refusal: Error, wasSuspect: boolean): void {
    if (!refusesCredentials(refusal) || (wasSuspect && !this.#hasAcceptedSignature)) this.#activate(route);
    else this.isSignatureSuspect = true;
  }

  #activate({ headers }: Route): void {
    this.isActive = true;
    warnOnce(
      `${headers.host} refused a direct request and accepted the same from the AWS SDK, so Tenure now uses the SDK, ` +
        `which takes more CPU time. Set ${DIRECT_REQUESTS}=false to do so from the start, and report this with the ` +
        'output of `tenure doctor`.',
      'DirectRequestsRefused',
    );
  }
}

const fallbacks = new WeakMap<object, Fallback>();

/** The same for every use of one client. */
export function fallbackOf(client: object): Fallback {
  if (!fallbacks.has(client)) fallbacks.set(client, new Fallback());
  return fallbacks.get(client)!;
}
