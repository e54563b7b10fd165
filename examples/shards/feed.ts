/** A stand-in for your source, such as a database or a partner's API. Each partition gets a payment every second. */
import { wait } from 'tenure';

export interface Payment {
  /** It rises within a partition. */
  readonly id: number;
  readonly amount: number;
}

/** Waits for the partition's first payment after the cursor. */
export type NextPayment = (partition: number, cursor: number, signal: AbortSignal) => Promise<Payment>;

export const nextPayment: NextPayment = async (partition, cursor, signal) => {
  console.log(`partition ${partition} is at ${cursor}`);
  return wait(1_000, { id: cursor + 1, amount: 5 }, { signal });
};
