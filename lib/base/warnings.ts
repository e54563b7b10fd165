/** Process warnings for calls that still work but should be changed. */

type WarningCode = 'Deprecated' | 'NoEffect' | 'DirectRequestsRefused' | 'WorkEndsAtOnce';

const emitted = new Set<string>();

/** Emits a `TenureWarning` once for each `key`. The ES module and CommonJS copies count separately. */
export function warnOnce(message: string, code: WarningCode = 'Deprecated', key: string = message): void {
  if (emitted.has(key)) return;
  emitted.add(key);
  process.emitWarning(message, { type: 'TenureWarning', code });
}
