/** Process warnings for calls that still work but should be changed. */

const emitted = new Set<string>();

/** Emits a `TenureWarning` once for each message. The ES module and CommonJS copies count separately. */
export function warnOnce(message: string, code: 'Deprecated' | 'NoEffect' = 'Deprecated'): void {
  if (emitted.has(message)) return;
  emitted.add(message);
  process.emitWarning(message, { type: 'TenureWarning', code });
}
