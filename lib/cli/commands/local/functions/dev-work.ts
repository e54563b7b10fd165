/** Connects a local election to the terminal of `tenure dev --work`. */

import { fileURLToPath } from 'node:url';
import { flagsOf } from '../../../../base/advised-command.js';
import { formatDuration } from '../../../../base/durations.js';
import { commandWith } from '../../../../base/shell.js';
import { programBeside } from '../../../../base/thread.js';
import { isFree } from '../../../../local/engine/server.js';
import { runnable } from '../../../../local/process/runnable.js';
import type { CommandCall } from '../../../command.js';
import { Failure } from '../../../failure.js';
import { BadWork } from './bad-work.js';
import type { ElectionSettings } from './flags.js';
import { LocalElection } from './local-election.js';
import { type LogEntry, linesOf, sourceWidth } from './log.js';

/** Bundles the work. Nothing is started or written until `run()`. */
export async function prepareWork(
  settings: ElectionSettings,
  { options, print, note, json, style }: CommandCall<object>,
): Promise<Pick<LocalElection, 'run' | 'stop'>> {
  // Node would only warn, and the user's debugger would attach to the other program.
  if (settings.inspect && !(await isFree(settings.inspect, '127.0.0.1'))) {
    throw new Failure(`Port ${settings.inspect} of 127.0.0.1 is in use or not permitted. Give --inspect another port.`);
  }
  const programs = {
    runtime: runnable(programBeside(import.meta.url, 'runtime-program')),
    handlers: fileURLToPath(new URL('../../../../../lambda', import.meta.url)),
  };
  const printEntry = (entry: LogEntry) => {
    const time = `${new Date(entry.at).toTimeString().slice(0, 8)}.${String(entry.at % 1000).padStart(3, '0')}`;
    for (const line of linesOf(entry, sourceWidth(settings.election))) {
      print(`${style.dim(time)} ${entry.step ? style.bold(line) : line}`);
    }
  };
  const election = await LocalElection.bundle(settings, programs, options.json ? json : printEntry).catch((error) => {
    if (error instanceof BadWork) for (const line of error.details) note(line);
    throw error;
  });
  return {
    run(table) {
      const { election: name, work, mode, timings, timeoutMs } = settings;
      if (!options.json) {
        note(
          `Election ${name} runs ${work} in mode ${mode}, with a lease of ${formatDuration(timings.leaseMs)}, a timeout ` +
            `of ${formatDuration(timeoutMs)} and a tick every ${formatDuration(election.tickMs)}.`,
        );
        const flags = flagsOf({ table: table.tableName, region: table.region, endpoint: table.endpoint });
        const local = (command: string, ...args: string[]) => `\`${commandWith(command, args, flags)}\``;
        note(
          `Try ${local('status', name)}, ${local('failover', name)}, ${local('console')}, or \`kill -9\` on the leader's process.`,
        );
      }
      return election.run(table);
    },
    stop: () => election.stop(),
  };
}
