/** Formatting of durations and timestamps. */

/** Formats a measurement to the millisecond: `3,412 ms`. */
export function formatExactMs(ms: number): string {
  return `${Math.round(ms).toLocaleString('en-US')} ms`;
}

/** Formats a duration in seconds with fixed decimals, for columns and countdowns: `7.2 s`. */
export function formatSeconds(ms: number, decimals = 1): string {
  return `${(ms / 1000).toFixed(decimals)} s`;
}

/** Formats a duration in a suitable unit: `850 ms`, `7.2 s`, `42 s`, `3 min 5 s`, `2 h 10 min`, `4 d 3 h`. */
export function formatDuration(ms: number): string {
  if (ms < 0) return `-${formatDuration(-ms)}`;
  if (ms < 995) return `${Math.round(ms)} ms`;
  if (ms < 9_950) return formatSeconds(ms);
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return inTwoUnits(seconds, 60, 'min', 's');
  if (seconds < 86_400) return inTwoUnits(Math.round(seconds / 60), 60, 'h', 'min');
  return inTwoUnits(Math.round(seconds / 3600), 24, 'd', 'h');
}

function inTwoUnits(whole: number, per: number, large: string, small: string): string {
  const rest = whole % per;
  return `${Math.floor(whole / per)} ${large}${rest === 0 ? '' : ` ${rest} ${small}`}`;
}

/** The end of the year 9999. A record may hold a later timestamp, which cannot be shown as a date. */
const MAX_TIMESTAMP = Date.UTC(9999, 11, 31);

/** Formats a timestamp in UTC: `2026-11-21 10:24:06Z`. */
export function formatTime(at: number): string {
  if (!(Math.abs(at) <= MAX_TIMESTAMP)) return 'at no date';
  return new Date(at)
    .toISOString()
    .replace('T', ' ')
    .replace(/\.\d+Z$/, 'Z');
}
