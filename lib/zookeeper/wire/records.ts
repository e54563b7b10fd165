/** The records that several requests and answers share. */
import type { Access, Stat } from '../machine/types.js';
import type { JuteReader, JuteWriter } from './jute.js';

export function readAcl(packet: JuteReader): Access[] {
  return packet.list(() => {
    const perms = packet.int();
    // Some clients send an empty text as null: `auth` has no id.
    return { perms, scheme: packet.textOrNull() ?? '', id: packet.textOrNull() ?? '' };
  });
}

export function writeAcl(reply: JuteWriter, acl: readonly Access[]): void {
  reply.list(acl, ({ perms, scheme, id }) => reply.int(perms).text(scheme).text(id));
}

export function writeStat(reply: JuteWriter, stat: Stat): void {
  reply.long(stat.czxid).long(stat.mzxid).long(stat.ctime).long(stat.mtime);
  reply.int(stat.version).int(stat.cversion).int(stat.aversion);
  // Containers and `ttl` nodes say 0, too: clients of ZooKeeper do not see what they are.
  reply.long(stat.session).int(stat.dataLength).int(stat.numChildren).long(stat.pzxid);
}

export function dataOf(bytes: Buffer | null): string | null {
  return bytes === null ? null : bytes.toString('base64');
}

export function bytesOf(data: string | null | undefined): Buffer | null {
  return data === null || data === undefined ? null : Buffer.from(data, 'base64');
}

/** What a client sees of a node. Its session is that of another server: all that counts is whether there is one. */
export interface SeenStat extends Pick<Stat, 'ctime' | 'mtime' | 'version' | 'cversion' | 'aversion' | 'numChildren'> {
  readonly isEphemeral: boolean;
}

export function readStat(answer: JuteReader): SeenStat {
  answer.long(); // The numbers of the changes that made it, and changed it last.
  answer.long();
  const [ctime, mtime] = [answer.long(), answer.long()];
  const [version, cversion, aversion] = [answer.int(), answer.int(), answer.int()];
  const isEphemeral = answer.long() !== 0;
  answer.int(); // The length of the data.
  return { ctime, mtime, version, cversion, aversion, isEphemeral, numChildren: answer.int() };
}
