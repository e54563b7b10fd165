/** A leader's code, made testable by passing in the election and the wait function. */
// #region invoices
import type { Election } from 'tenure';

export async function sendInvoices(
  election: Election,
  send: (term: number) => void,
  wait: (ms: number) => Promise<unknown>,
) {
  await election.run(async (leadership) => {
    while (!leadership.signal.aborted) {
      send(leadership.term);
      await wait(1_000);
    }
  });
}
// #endregion
