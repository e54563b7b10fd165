/** The rule for the recursors of Consul's DNS interface, which a gateway and the construct share. */
import { isIP } from 'node:net';

const MAX_RECURSORS = 3;

export const RECURSOR_LIST = `a list of up to ${MAX_RECURSORS} IP addresses, each with an optional port, such as 10.0.0.2, 127.0.0.1:5353 or [fd00::2]:53`;

/** @param isPending whether an item has no value yet, and so cannot be checked */
export const isRecursorList = (list: unknown, isPending: (item: string) => boolean = () => false): boolean =>
  Array.isArray(list) &&
  list.length <= MAX_RECURSORS &&
  list.every((item) => typeof item === 'string' && (isPending(item) || isRecursor(item)));

function isRecursor(text: string): boolean {
  if (isIP(text) !== 0) return !text.includes('%');
  const [, six, four, port] = /^(?:\[([\da-f:.]+)\]|([\d.]+)):([1-9]\d{0,4})$/i.exec(text) ?? [];
  return isIP(six ?? four ?? '') === (six ? 6 : 4) && Number(port) <= 65_535;
}
