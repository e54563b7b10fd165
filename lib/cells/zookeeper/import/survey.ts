/** Checks that a cell can hold the nodes of one pass over the source. */
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import { isValidEntry, SASL_VERSION, shared } from '../machine/acl.js';
import { nodeWeight } from '../machine/weight.js';
import type { SourceNode } from './source.js';

const MB = 1_000_000;
/** The suggested quota leaves this much room to grow. */
const HEADROOM = 1.5;

export class Survey {
  nodes = 0;
  #weight = 0;
  /** For each unsupported scheme, the number of entries and the first path that has one. */
  readonly #unsupported = new Map<string, { count: number; readonly path: string }>();

  /** @param version the version of the cell's state machine */
  constructor(
    private readonly cell: string,
    private readonly version: number,
  ) {}

  add({ path, acl, dataLength }: SourceNode): void {
    this.nodes += 1;
    this.#weight += nodeWeight(path, { data: null, acl: shared(acl) }) + 4 * Math.ceil(dataLength / 3);
    for (const { scheme } of acl.filter((entry) => !isValidEntry(entry, this.version))) {
      const found = this.#unsupported.get(scheme) ?? { count: 0, path };
      found.count += 1;
      this.#unsupported.set(scheme, found);
    }
  }

  /**
   * @param weight the size of the tree. Default: that of the added nodes
   * @throws TenureError `BadOption` that lists all problems
   */
  check(quota: number, weight = this.#weight): void {
    const problems = [...this.#unsupported].map(([scheme, { count, path }]) => {
      const found = `A cell cannot enforce ACL entries of the scheme ${show(scheme)}: found ${count}, the first on ${show(path)}.`;
      return scheme === 'sasl' && this.version < SASL_VERSION
        ? `${found} Run ${advisedForCell('upgrade', { cell: this.cell })} first.`
        : `${found} Replace them at the source with world, ip, digest or sasl entries.`;
    });
    if (weight > quota) {
      const raise = advisedForCell(`quota --mb ${Math.ceil((HEADROOM * weight) / MB)}`, { cell: this.cell });
      problems.push(
        `The tree takes ${(weight / MB).toFixed(1)} MB, but the cell's quota is ${quota / MB} MB. Raise it with ${raise}.`,
      );
    }
    if (problems.length > 0) throw new TenureError('BadOption', problems.join(' '));
  }
}
