import type { Emulator } from './emulator.js';
import type { Report } from './report.js';

/** Runs `steps`, and checks that transactions went through DynamoDB's rule for conflicts meanwhile. */
export async function behindConflictRule<T>(emulator: Emulator, report: Report, steps: () => Promise<T>): Promise<T> {
  const before = await emulator.conflicts();
  const result = await steps();
  const after = await emulator.conflicts();
  const transactions = after.transactions - before.transactions;
  const conflicts = after.cancelled + after.refused - before.cancelled - before.refused;
  report.check(`the rule for conflicts saw ${transactions} transactions and ${conflicts} conflicts`, transactions > 0);
  return result;
}
