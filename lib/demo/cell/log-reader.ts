/** A cell as its log tells it: who stands for election there, whose sessions live where, and how many began, moved and ended. */

import { type CellTable, type ObservedCell, observeCell } from '../../cell/options.js';
import type { Ran } from '../../cell/replicated-state.js';
import type { SessionHandle } from '../../cell/types.js';
import { zookeeper } from '../../zookeeper/machine/machine.js';
import type { Tree } from '../../zookeeper/machine/tree.js';
import type { AnyCommand, Result, TreeEvent } from '../../zookeeper/machine/types.js';

/** Where the candidates of the example stand. */
const ELECTION = '/election';

export interface ElectionNode {
  /** What its node says. */
  readonly name: string;
  readonly node: string;
  readonly session: number;
  /** The gateway that serves the session; 0 while none does. */
  readonly gateway: number;
}

export class CellLogReader {
  /** Sessions that have gone on at another gateway. */
  readonly moved = new Set<number>();
  expired = 0;
  /** How many writes the log has. */
  slots = 0;
  /** The gateway at which each session was last. */
  readonly #gateways = new Map<number, number>();
  #cell: ObservedCell<Tree, AnyCommand, Result, TreeEvent> | undefined;

  constructor(private readonly cell: CellTable & { readonly name: string }) {}

  /** Who stands, in the order of succession, and the gateways that take part. */
  async read(): Promise<{ readonly nodes: readonly ElectionNode[]; readonly gateways: readonly number[] }> {
    // An observer has no lease to lose: the longest one only gives its reads time on a busy machine.
    this.#cell ??= await observeCell({ ...this.cell, leaseMs: 60_000 }, zookeeper, (ran) => this.#count(ran));
    if (this.#cell === undefined) return { nodes: [], gateways: [] };
    const { state, sessions, gateways, slot } = await this.#cell.observer.look();
    this.slots = slot;
    const nodes = [...(state.at(ELECTION)?.children ?? [])].sort().map((node) => {
      const { data, session } = state.at(`${ELECTION}/${node}`)!;
      const name = Buffer.from(data ?? '', 'base64').toString();
      return { name, node, session, gateway: sessions.get(session)?.gateway ?? 0 };
    });
    return { nodes, gateways: [...gateways.keys()] };
  }

  /** How many sessions were opened. */
  get opened(): number {
    return this.#gateways.size;
  }

  close(): void {
    this.#cell?.close();
  }

  #count({ entry, outcome, gateway }: Ran<AnyCommand, TreeEvent>): void {
    if (!outcome.ok) return;
    if (entry.do === 'expire') this.expired += 1;
    if (entry.do !== 'open' && entry.do !== 'attach') return;
    const { id } = outcome.value as SessionHandle;
    if (![undefined, gateway].includes(this.#gateways.get(id))) this.moved.add(id);
    this.#gateways.set(id, gateway);
  }
}
