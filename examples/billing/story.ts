/**
 * A demonstration with real processes on a local engine: run `npx tsx examples/billing/story.ts` in the clone. The same
 * kill, pause and failover happen twice, without the fence and with it.
 */
import { createTable } from 'tenure';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { bill, type Payment } from './run.js';

const tableName = process.env.TENURE_TABLE ?? 'tenure-billing';
const log = (line = '') => console.log(line);

function showLedger(ledger: string, payments: readonly Payment[]): void {
  log(`  the ledger ${ledger}:`);
  for (const { subscriber, amount, term, by } of payments) {
    const others = payments.filter((other) => other.subscriber === subscriber).length - 1;
    log(`    ${subscriber}  ${amount}  in term ${term} by ${by}${others > 0 ? '   <- charged twice' : ''}`);
  }
  const names = new Set(payments.map(({ subscriber }) => subscriber));
  const sum = payments.reduce((total, { amount }) => total + amount, 0);
  log(`  ${names.size} subscribers, ${payments.length} payments, ${sum} charged`);
}

const engine = await startEngine({ prefer: 'dynoxide', onProgress: log });
log(engine.line);
const client = engineClient(engine.endpoint);
await createTable({ client, tableName, stream: false });
client.destroy();
const run = Date.now().toString(36); // a new ledger for each run, in case the engine is reused
for (const fenced of [false, true]) {
  log(fenced ? '\nWith the fence' : '\nWithout the fence');
  const ledger = `${run}-${fenced ? 'fenced' : 'unfenced'}`;
  const payments = await bill({
    endpoint: engine.endpoint,
    tableName,
    ledger,
    fenced,
    log: (line) => log(`  ${line}`),
  });
  showLedger(ledger, payments);
}
await engine.stop();
