/**
 * Checks that the tokens of shards never fall (S15), in the plan, on the fences and in the calls of the work. An owner may
 * use only the revisions in which the plan gave it the lane and had not revoked it, because a later owner starts above those.
 */
import type { Item } from '../../../../../lib/dynamo/item.js';
import type { OwnedLane } from '../../../../../lib/tasks/workforce/index.js';

/** The tokens of one assignment, and the process that has used them. */
interface Grant {
  readonly first: number;
  last: number;
  usedBy?: object;
}

export const numberIn = (item: Item | undefined, name: string): number => Number(item?.[name]?.N ?? 0);

export class TokenChecker {
  readonly #grants = new Map<number, Grant[]>();
  readonly #latest = new Map<number, OwnedLane>();

  constructor(private readonly broken: (what: string) => void) {}

  planChanged(was: Item | undefined, is: Item): void {
    const rev = numberIn(is, 'rev');
    const wasRev = numberIn(was, 'rev');
    if (rev < wasRev) this.broken(`the plan's revision fell from ${wasRev} to ${rev}`);
    const { lanes } = JSON.parse(is.lanes!.S!) as { lanes: [owner: number, token: number, drain?: number][] };
    for (const [lane, [owner, token, drain]] of lanes.entries()) {
      if (owner < 0 || drain !== undefined) continue;
      const grants = this.#grants.getOrInsert(lane, []);
      const latest = grants.at(-1);
      if (latest?.first === token) latest.last = rev;
      else if (token > (latest?.last ?? 0)) grants.push({ first: token, last: rev });
      else this.broken(`lane ${lane} was assigned with token ${token}, but its last owner could use ${latest?.last}`);
    }
  }

  fenceChanged(was: Item | undefined, is: Item): void {
    const [before, after] = [numberIn(was, 'term'), numberIn(is, 'term')];
    if (after < before) this.broken(`the fence ${is.pk!.S} fell from token ${before} to ${after}`);
  }

  called(process: object, lane: OwnedLane): void {
    const { number, token, fence } = lane;
    const grant = this.#grants.get(number)?.find(({ first, last }) => first <= token && token <= last);
    if (grant === undefined) this.broken(`lane ${number} got token ${token}, which the plan has not granted`);
    else if (grant.usedBy === undefined) grant.usedBy = process;
    else if (grant.usedBy !== process) this.broken(`two processes have used one owner's tokens of lane ${number}`);
    const latest = this.#latest.get(number);
    this.#latest.set(number, lane);
    if (latest === undefined) return;
    if (token < latest.token) this.broken(`the token of lane ${number} fell from ${latest.token} to ${token}`);
    if (token === latest.token && fence !== latest.fence) this.broken(`lane ${number} had token ${token} in two terms`);
  }
}
