/** Tells from the source's keys whether its clients write more at once than the cell's limits allow. */
import { advisedForCell } from '../../../base/advised-command.js';
import { HIGHEST_LIMITS, type RequestLimits } from '../machine/request-limits.js';
import type { KeyValue } from '../machine/types.js';
import { byteLength } from '../machine/weight.js';

export class LargeWrites {
  /** Twice the largest that were reported, so that a growing source causes few warnings. */
  #puts = 0;
  #bytes = 0;

  constructor(
    private readonly cell: string,
    private readonly warn: (message: string) => void,
  ) {}

  /** Keys with the same revision were written by one request. Overwritten keys are gone, so this is a lower bound. */
  check(keys: Iterable<KeyValue | undefined>, limits: RequestLimits): void {
    const requests = new Map<number, { puts: number; bytes: number }>();
    let puts = 0;
    let bytes = 0;
    for (const kv of keys) {
      if (kv === undefined) continue;
      const request = requests.get(kv.modRevision) ?? { puts: 0, bytes: 0 };
      requests.set(kv.modRevision, request);
      request.puts += 1;
      request.bytes += kv.key.length + byteLength(kv.value);
      puts = Math.max(puts, request.puts);
      bytes = Math.max(bytes, request.bytes);
    }
    if (puts > Math.max(limits.maxTxnOps, this.#puts)) {
      this.#puts = 2 * puts;
      this.#report(`a transaction of ${puts} keys`, '--max-txn-ops', limits.maxTxnOps, HIGHEST_LIMITS.maxTxnOps);
    }
    if (bytes > Math.max(limits.maxRequestBytes, this.#bytes)) {
      this.#bytes = 2 * bytes;
      const most = HIGHEST_LIMITS.maxRequestBytes;
      this.#report(`a request of ${bytes} bytes`, '--max-request-bytes', limits.maxRequestBytes, most);
    }
  }

  #report(what: string, flag: string, limit: number, most: number): void {
    this.warn(
      `The source has taken ${what}, but the cell's ${flag} is ${limit}. The keys are copied, but such a write would be refused. ` +
        `Before the cut-over, run ${advisedForCell(`limits ${flag} N`, { cell: this.cell })} with the source's setting, up to ${most}.`,
    );
  }
}
