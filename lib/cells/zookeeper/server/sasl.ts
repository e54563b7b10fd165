/** The SASL login of one connection. */

import { randomBytes } from 'node:crypto';
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import { SASL_VERSION } from '../machine/acl.js';
import type { Identity, Multi, TreeOperation } from '../machine/types.js';
import type { ServerContext } from './context.js';
import { challengeOf, parseResponse, userOf, verifyResponse } from './digest-md5.js';

/** The server's answer to a token. The last one has the identities that the client gains. */
export interface SaslStep {
  readonly token: Buffer;
  readonly identities?: readonly Identity[];
}

export class SaslLogin {
  #nonce: string | undefined;
  #isComplete = false;

  /** @param ip the client's address, for the rate limit and the operator's log */
  constructor(
    private readonly context: Pick<ServerContext, 'cell' | 'settings' | 'logins' | 'logDenial'>,
    private readonly ip: string,
  ) {}

  /** Whether the client must log in before any other request. */
  get isMissing(): boolean {
    return this.context.settings.sasl?.isRequired === true && !this.#isComplete;
  }

  /**
   * Resolves with undefined if the login has failed, and logs why. After many failures, it waits in a queue, and
   * resolves with `limited` if it does not reach the front.
   * @param maxDelayMs how long a refusal may be delayed
   */
  async step(token: Uint8Array, maxDelayMs: number): Promise<SaslStep | 'limited' | undefined> {
    const { settings, cell, logins } = this.context;
    const { sasl } = settings;
    if (sasl === undefined) return this.#fail('this gateway has no SASL users. Start it with --jaas');
    // Older gateways may share the cell, and must never find a `sasl` identity in the log.
    if (cell.version < SASL_VERSION) return this.#fail(needsUpgrade(cell.version));
    if (this.#isComplete) return this.#fail('the connection has already logged in');
    const response = parseResponse(token);
    // A response without a challenge tries to resume an earlier login, and gets a new challenge.
    if (this.#nonce === undefined && (token.length === 0 || response !== undefined)) {
      this.#nonce = randomBytes(30).toString('base64');
      return { token: challengeOf(this.#nonce) };
    }
    if (response === undefined) return this.#fail('its mechanism is not DIGEST-MD5');
    const user = userOf(response);
    const password = sasl.users.get(user);
    // An unknown user takes as long as a wrong password. Its name is not logged: it may be a misplaced password.
    const proof = verifyResponse(response, this.#nonce!, password ?? '');
    const who = password === undefined ? undefined : `user ${show(user)}`;
    const outcome = await logins.attempt({ address: this.ip, user, maxDelayMs }, () => {
      if (password !== undefined && proof !== undefined) return 'accepted';
      this.#fail(password === undefined ? 'the user is unknown' : 'the response is wrong. Check its password', who);
      return 'rejected';
    });
    if (outcome === 'rejected') return undefined;
    if (outcome === 'limited') {
      this.#fail('too many logins from that address have failed. Find the client with the wrong password', who);
      return outcome;
    }
    this.#isComplete = true;
    const asSuper = sasl.superUsers?.includes(user) ? [{ scheme: 'super', id: '' }] : [];
    return { token: proof!, identities: [{ scheme: 'sasl', id: user }, ...asSuper] };
  }

  #fail(why: string, who?: string): undefined {
    this.context.logDenial?.({ from: this.ip, who, what: 'a SASL login', why });
    return undefined;
  }
}

/** Tells the operator if the cell is too old for its SASL users, or for the `sasl` ACL of this command. */
export function reportOldCell(
  { cell, settings, report }: Pick<ServerContext, 'cell' | 'settings' | 'report'>,
  command?: TreeOperation | Multi,
): void {
  if (cell.version >= SASL_VERSION) return;
  if (command === undefined ? settings.sasl === undefined : !hasSaslAcl(command)) return;
  report(new TenureError('BadOption', `SASL logins and ACLs are refused: ${needsUpgrade(cell.version)}.`));
}

const hasSaslAcl = (command: TreeOperation | Multi): boolean =>
  command.do === 'multi'
    ? command.operations.some(hasSaslAcl)
    : 'acl' in command && command.acl.some(({ scheme }) => scheme === 'sasl');

const needsUpgrade = (version: number): string =>
  `the cell is at version ${version}, and SASL needs ${SASL_VERSION}. Update all gateways, and run ${advisedForCell('upgrade')}`;
