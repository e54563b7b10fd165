/** What a client proves to be: its address, and users with their passwords. */
import { hash } from 'node:crypto';
import type { Identity } from '../machine/types.js';

/** So much text may the identities of a client be: some 60 users. Each of its writes carries them into the log. */
const MOST_BYTES = 4_096;

/**
 * The identities of a client after an `auth` request. Undefined if it fails.
 * @param known those that it has, its address among them
 * @param superDigest the user that may do everything, as `super:` and the hash
 */
export function authenticated(
  known: readonly Identity[],
  scheme: string,
  proof: Uint8Array,
  superDigest: string | undefined,
): readonly Identity[] | undefined {
  if (scheme === 'ip') return known;
  if (scheme !== 'digest') return undefined;
  const id = digestOf(Buffer.from(proof).toString('utf8'));
  if (known.some((one) => one.scheme === scheme && one.id === id)) return known;
  const all = [...known, ...(id === superDigest ? [{ scheme: 'super', id: '' }] : []), { scheme, id }];
  return Buffer.byteLength(JSON.stringify(all)) > MOST_BYTES ? undefined : all;
}

/** As ZooKeeper hashes `user:password`: the user, and SHA-1 of both. */
function digestOf(userAndPassword: string): string {
  const [user] = userAndPassword.split(':', 1);
  return `${user}:${hash('sha1', userAndPassword, 'base64')}`;
}

/** An IPv4 address stays one on a socket that takes both. */
export function plainAddress(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=[\d.]+$)/, '');
}
