/** Formats numbers, durations and times. It does not use the DOM. */

export const number = (n) => n.toLocaleString('en-US');
export const count = (n, what) => `${number(n)} ${what}${n === 1 ? '' : 's'}`;

export const ms = (duration) => `${Math.round(duration).toLocaleString('en-US')} ms`;

/** Formats as 0.8 s, 3 min 5 s, 2 h 4 min or 4 d 3 h. It truncates, so that the remaining lease is never overstated. */
export function span(duration) {
  const seconds = Math.floor(Math.max(0, duration) / 100) / 10;
  if (seconds < 60) return `${seconds.toFixed(1)} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min ${Math.floor(seconds % 60)} s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours} h ${minutes % 60} min`;
  return `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** Formats a time as the command does: `2026-11-21 10:24:06Z`. All times on all pages are in UTC. */
export const fullTime = (at) => new Date(at).toJSON()?.replace('T', ' ').replace(/\.\d+/, '') ?? 'at no date';

/** Formats a time, with the date unless it is today. */
export const moment = (at) => fullTime(at).replace(fullTime(Date.now()).slice(0, 11), '');
