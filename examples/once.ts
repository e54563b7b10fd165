/** The README's program for work that runs once. Start it several times at once, and all print the same receipt. */
// #region once
import { randomUUID } from 'node:crypto';
import { Once } from 'tenure/recipes';

const order = { id: 'order-17', cents: 3_000 };
const once = new Once({ name: 'charges', key: order.id, tableName: 'tenure' });

const receipt = await once.run(
  async () => {
    console.log('charging'); // your request to the payment provider
    return { charge: randomUUID() };
  },
  { input: order, safeToRepeat: false },
);
console.log(`the receipt is ${receipt.charge}`);
// #endregion
