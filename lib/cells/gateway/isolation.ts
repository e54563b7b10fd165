/**
 * Tells a gateway without a lease whether it alone is cut off from the table. It asks the members that it knew. One
 * that serves and has evicted it answers, because the eviction shows that the table took a write after the lease had lapsed.
 * One that has just lost its own lease does not, because then the table fails for both. A gateway that the table keeps
 * denying asks in the same way, and one that is denied itself does not answer.
 */
import { randomBytes } from 'node:crypto';
import { type Clock, every } from '../../base/clock.js';
import { NAME_PATTERN } from '../../base/option-checks.js';
import type { CellView } from '../cell/types.js';

const MESSAGE = new RegExp(String.raw`^tenure-(evicted\?|evicted) (${NAME_PATTERN}) (\d{1,15}) ([\da-f]{16})$`);
const QUESTIONS_PER_LEASE = 6;
/** Each round asks the next members in turn. */
const MEMBERS_PER_ROUND = 8;

type Member = Pick<CellView<unknown, unknown, unknown>, 'isServing' | 'gateway' | 'gateways' | 'disruptions'>;

export class Isolation {
  /** An answer must repeat it, so that only a receiver of the question can make this gateway refuse its clients. */
  readonly #nonce = randomBytes(8).toString('hex');
  #answeredAt = Number.NEGATIVE_INFINITY;
  #asked = 0;
  readonly close: () => void;

  constructor(
    private readonly name: string,
    private readonly cell: Member,
    private readonly send: (text: string, to: string) => void,
    private readonly clock: Clock,
    private readonly leaseMs: number,
  ) {
    this.close = every(clock, Math.ceil(leaseMs / QUESTIONS_PER_LEASE), () => this.#ask());
  }

  /** Whether another gateway has served within the last lease, while the table answered none of this one's requests. */
  get isAlone(): boolean {
    const { isServing, disruptions } = this.cell;
    // If some get through, the other gateway may only have been luckier in an outage that hits both.
    if (isServing || disruptions?.reachesTable) return false;
    return this.#isAnswered;
  }

  /** Whether another gateway has served within the last lease, while the table kept denying this one. */
  get isDeniedAlone(): boolean {
    return this.#isDenied && this.#isAnswered;
  }

  get #isAnswered(): boolean {
    return this.clock.now().mono - this.#answeredAt < this.leaseMs;
  }

  get #isDenied(): boolean {
    return this.cell.disruptions?.denials.areLasting === true;
  }

  /** Takes a datagram, which anyone can send. An answer is shorter than its question. */
  receive(text: string, from: string): void {
    const [, kind, name, gateway, nonce] = MESSAGE.exec(text) ?? [];
    if (name !== this.name) return;
    if (kind === 'evicted') {
      if (nonce === this.#nonce) this.#answeredAt = this.clock.now().mono;
    } else if (
      this.cell.isServing &&
      this.cell.disruptions?.isSteady !== false &&
      !this.cell.disruptions?.denials.haveBegun &&
      !this.cell.gateways.has(Number(gateway))
    )
      this.send(`tenure-evicted ${name} ${gateway} ${nonce}`, from);
  }

  #ask(): void {
    const { isServing, gateway, gateways } = this.cell;
    if (isServing && !this.#isDenied) return;
    // One that may only write is never evicted, so it asks as no member.
    const asker = this.#isDenied ? 0 : gateway;
    const others = [...gateways].flatMap(([id, { pokedAt }]) => (id === gateway ? [] : (pokedAt ?? [])));
    for (let n = 0; n < Math.min(others.length, MEMBERS_PER_ROUND); n += 1)
      this.send(`tenure-evicted? ${this.name} ${asker} ${this.#nonce}`, others[this.#asked++ % others.length]!);
  }
}
