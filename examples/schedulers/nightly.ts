/** Start it on any number of hosts: each night, or as SCHEDULE says, one of them sends the invoices. */
import cron from 'node-cron';
import { onOneHost } from './on-one-host.js';

cron.schedule(process.env.SCHEDULE ?? '0 3 * * *', ({ date }) =>
  onOneHost('invoices', date, ({ term }, { period }) => {
    console.log(JSON.stringify({ sent: period, term })); // your job
  }),
);
