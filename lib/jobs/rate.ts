/** EventBridge's rate expressions, which deployed jobs accept as their schedule. */

const UNIT_MS: Readonly<Record<string, number>> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };

/** The period of a text such as `rate(5 minutes)`, or undefined for any other. */
export function periodOfRate(text: string): number | undefined {
  const [, count, unit] = /^rate\(([1-9]\d*) (minute|hour|day)s?\)$/.exec(text.trim()) ?? [];
  return unit === undefined ? undefined : Number(count) * UNIT_MS[unit]!;
}

/** Whether a period can do without this zone, because periods are counted in it anyway. */
export const isUtc = (timeZone: unknown): boolean => timeZone === 'UTC' || timeZone === 'Etc/UTC';
