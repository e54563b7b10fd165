/**
 * Detects the exit of the npm that started this process. npm forwards SIGTERM only to its shell, and cannot forward
 * SIGKILL, so `npm start` would otherwise keep running after npm was killed.
 */
import { scriptRunner } from './run-by-npm.js';

const POLL_MS = 250;

/**
 * Calls `onExit` once, when npm or its shell has exited. It does nothing outside npm, because a background program
 * should outlive its shell. It does not keep the event loop alive.
 * @returns a function that stops watching
 */
export function watchNpmParent(onExit: () => void): () => void {
  if (process.env.npm_lifecycle_event === undefined) return () => {};
  return watchParents(scriptRunner(), onExit);
}

/** The same for the parent of this process and a known npm. */
export function watchParents(npm: number | undefined, onExit: () => void): () => void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent && (npm === undefined || isRunning(npm))) return;
    clearInterval(timer);
    onExit();
  }, POLL_MS);
  timer.unref();
  return () => clearInterval(timer);
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
