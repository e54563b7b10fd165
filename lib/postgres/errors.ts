/** Recognises PostgreSQL's errors, however a driver or an ORM has wrapped them. */

type Wrapped = { message?: unknown; code?: unknown; meta?: { code?: unknown }; cause?: unknown };

const REFUSAL = /Tenure: term \d+ is fenced off/;

/** The error and its causes. The depth is limited, because they may form a cycle. */
const chainOf = (error: unknown, depth = 8): Wrapped[] =>
  error && depth > 0 ? [error as Wrapped, ...chainOf((error as Wrapped).cause, depth - 1)] : [];

/** Returns whether the fence has refused a raise or a transaction, also in an ORM's error. Nothing was committed. */
export function isFencedOff(error: unknown): boolean {
  return chainOf(error).some(({ message }) => typeof message === 'string' && REFUSAL.test(message));
}

const SQL_STATES = {
  serializationFailure: '40001',
  insufficientPrivilege: '42501',
  undefinedTable: '42P01',
  sessionEnded: '57P01',
  poolerLostServer: '08P01',
};

export const hasState = (error: unknown, state: keyof typeof SQL_STATES): boolean =>
  chainOf(error).some(({ code, meta }) => code === SQL_STATES[state] || meta?.code === SQL_STATES[state]);
