/** The signals that ask `tenure run` and `tenure work` to shut down. */
export const SHUTDOWN_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;

export type ShutdownSignal = (typeof SHUTDOWN_SIGNALS)[number];

export const isShutdownSignal = (name: string | null): name is ShutdownSignal =>
  SHUTDOWN_SIGNALS.some((signal) => signal === name);

/** Explains why a command's exit code does not count. */
export const describeSignalToAll = (signal: ShutdownSignal): string =>
  `${signal} may have gone to all processes, and cut the command short. ` +
  'Set KillMode=mixed and TimeoutStopSec in systemd, or treekill: false and kill_timeout in PM2';
