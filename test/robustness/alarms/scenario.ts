/** A scenario deploys one set-up in an account of its own, and checks what follows from one fault. */
import type { Account } from '../../support/account/account.js';
import type { Assembly } from '../../support/account/template.js';

export interface SetUp {
  /** `table.ts` maps it to a table of the manual. */
  readonly name: string;
  /** Set-ups of one kind have the same alarms. */
  readonly kind: 'election' | 'job' | 'SAM' | 'once' | 'cluster' | 'cell';
  readonly assembly: () => Assembly;
}

/** What the manual promises for a fault. */
export interface Expectation {
  /** The alarm that must fire. Without one, the work must go on, and no alarm may fire. */
  readonly alarm?: string;
  /** Counted from the start of the fault. */
  readonly minutes: number;
}

export interface Scenario {
  readonly setUp: SetUp;
  /** The fault, as in the manual's table, or else what is tried. */
  readonly title: string;
  /** Its row in the manual's table. */
  readonly expectations?: readonly Expectation[];
  readonly startsAt?: string;
  /** @returns a remark for the report, such as the time that the alarm took */
  run(account: Account): Promise<string | undefined>;
}

/** Synthesises a stack when its first scenario runs. */
export function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
