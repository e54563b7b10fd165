/**
 * Kills child processes when this process exits, even by `kill -9`.
 *
 * A process cannot clean up after its own SIGKILL, so a small `sh` reaper does it. The reaper reads pids from a pipe
 * whose write end only this process holds, and treats end-of-file as the death of this process.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { reap, unrefChild } from '../../base/helper-process.js';

// The reaper ignores signals because it must outlive its parent. It still exits when the pipe closes. It sends SIGKILL,
// the only signal that also ends a stopped process.
const SCRIPT = `
trap '' HUP INT QUIT TERM
pids=' '
while read -r line; do
  pid=\${line#?}
  case $line in
    +*) pids="$pids$pid " ;;
    -*) case $pids in *" $pid "*) pids="\${pids%%" $pid "*} \${pids#*" $pid "}" ;; esac ;;
  esac
done
for pid in $pids; do kill -s KILL -- "$pid"; done
`;

const tied = new Set<number>();
let reaper: ChildProcess | undefined;

/**
 * Kills `child`, or its whole process group, when this process exits. Call it right after `spawn`. It does not keep the
 * event loop alive. It needs `sh`, so it has no effect on Windows.
 */
export function endWithParent(child: ChildProcess, { group = false } = {}): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const pid = group ? -child.pid : child.pid;
  reaper ??= startReaper();
  tied.add(pid);
  reaper.stdin?.write(`+${pid}\n`);
  // Deregister promptly, because the system may reuse the pid. A group can outlive its leader, and then holds its pipes.
  child.once(group ? 'close' : 'exit', () => {
    tied.delete(pid);
    if (tied.size > 0) return void reaper?.stdin?.write(`-${pid}\n`);
    void reap(reaper);
    reaper = undefined;
  });
}

function startReaper(): ChildProcess {
  // In its own session, the reaper receives neither Ctrl-C nor the hang-up of a closing terminal.
  const env = { PATH: process.env.PATH };
  const started = spawn('sh', ['-c', SCRIPT], { detached: true, stdio: ['pipe', 'ignore', 'ignore'], env });
  const forget = () => {
    if (reaper === started) reaper = undefined;
  };
  started.on('error', forget).on('exit', forget).stdin.on('error', forget);
  unrefChild(started);
  // If an earlier reaper was killed, the new one takes over its pids.
  for (const pid of tied) started.stdin.write(`+${pid}\n`);
  return started;
}
