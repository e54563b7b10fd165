/**
 * Work with Knex on PostgreSQL, which the `PG*` variables name. Knex cannot be bundled, so run it with
 * `tenure dev --work work.ts --watch --file dev.db --external knex`.
 */
import { setTimeout as wait } from 'node:timers/promises';
import knex from 'knex';
import type { Leadership } from 'tenure';
import { createFenceTable, raiseFence } from 'tenure/postgres';

const database = knex({ client: 'pg', connection: {} });
const run = (text: string) => database.raw(text);

export async function lead(leadership: Leadership): Promise<void> {
  await createFenceTable(run);
  const fence = await raiseFence(run, leadership);
  while (!leadership.signal.aborted) {
    const charged = await database.transaction(async (tx) => {
      await tx.raw(fence.sql);
      return tx('orders').where({ charged: false }).update({ charged: true });
    });
    console.log(`charged ${charged} orders in term ${leadership.term}`);
    await wait(1_000);
  }
}
