/** A leader's code, made testable by passing in the election and the wait function. */
// #region invoices
import { type Election, type Wait, wait } from 'tenure';

export async function sendInvoices(election: Election, send: (term: number) => void, sleep: Wait = wait) {
  await election.run(async ({ term, signal }) => {
    while (!signal.aborted) {
      send(term);
      await sleep(60_000, undefined, { signal }); // rejects on abort, which run() takes for a clean stop
    }
  });
}
// #endregion
