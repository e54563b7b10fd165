/**
 * A token is a user's name, its epoch and the time of the login, signed with the key of its password. Nothing is stored
 * for it, so a login writes nothing, and every gateway can check it.
 *
 * A new password changes the epoch. A shared signing key would have to be in the table or be distributed, and stored
 * tokens would cost a write for each login.
 */
import { type KeyObject, sign, verify } from 'node:crypto';
import { BoundedMap } from '../../../base/bounded-map.js';
import type { Clock } from '../../../base/clock.js';
import type { Auth } from '../machine/auth.js';
import type { Principal } from '../machine/types.js';
import { publicKeyOf } from './passwords.js';

const TOKEN = /^(([\w-]{1,340})\.(\d{1,15})\.(\d{1,12}))\.([\w-]{86})$/;
/** Checking a signature takes longer than a Put, so the tokens that were used last are remembered. */
const MAX_REMEMBERED = 10_000;

interface Checked {
  readonly principal: readonly [name: string, epoch: number];
  /** The time of its last use at this gateway. */
  usedAt: number;
}

export class Tokens {
  readonly #checked = new BoundedMap<string, Checked>(MAX_REMEMBERED);

  /** @param ttlMs a token is valid for this long after the login, and at this gateway also after its last use */
  constructor(
    private readonly clock: Clock,
    private readonly ttlMs: number,
  ) {}

  issue(name: string, epoch: number, privateKey: KeyObject): string {
    const claim = `${Buffer.from(name).toString('base64url')}.${epoch}.${Math.ceil(this.clock.now().wall / 1_000)}`;
    return `${claim}.${sign(null, Buffer.from(claim), privateKey).toString('base64url')}`;
  }

  /** Undefined if the token is not genuine or has expired. The caller must compare the epoch with the user's. */
  principalOf(token: string, auth: Auth): Principal | undefined {
    const now = this.clock.now().wall;
    const known = this.#checked.get(token);
    if (known !== undefined && known.usedAt >= now - 100) return known.principal;
    const checked = known ?? this.#check(token, auth);
    if (checked === undefined || now - checked.usedAt >= this.ttlMs) {
      this.#checked.delete(token);
      return undefined;
    }
    checked.usedAt = Math.max(checked.usedAt, now);
    this.#checked.set(token, checked);
    return checked.principal;
  }

  #check(token: string, auth: Auth): Checked | undefined {
    const [, claim = '', encodedName = '', epoch, seconds, signature = ''] = TOKEN.exec(token) ?? [];
    const name = Buffer.from(encodedName, 'base64url').toString();
    const user = auth.users.get(name);
    if (user?.verifier === undefined || user.epoch !== Number(epoch)) return undefined;
    const isGenuine = verify(null, Buffer.from(claim), publicKeyOf(user.verifier), Buffer.from(signature, 'base64url'));
    return isGenuine ? { principal: [name, user.epoch], usedAt: Number(seconds) * 1_000 } : undefined;
  }
}
