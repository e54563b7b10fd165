/** Invokes a handler once, with a timeout of a minute, on the tables of a plain `tenure dev`. */
// #region invoke
import { handler } from './handler.js';

const endAt = Date.now() + 60_000;
handler({ customers: [] }, { getRemainingTimeInMillis: () => endAt - Date.now() }).then(console.log);
// #endregion
