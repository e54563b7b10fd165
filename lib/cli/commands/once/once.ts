/** `tenure once`: a command that runs once for each key, and an operator's view of those keys. */
import type { Command } from 'commander';
import type { ToAction } from '../../command.js';
import { registerOnceList } from './list.js';
import { registerOnceRun } from './run.js';
import { registerOnceSettling } from './settle.js';
import { registerOnceStatus } from './status.js';

export function registerOnce(program: Command, toAction: ToAction): void {
  const once = program
    .command('once')
    .summary('run a command once for a key, or settle an unknown outcome')
    .description(
      'Shares its keys with the class Once of tenure/recipes. Put a key that starts with a dash last, after `--`.',
    );
  for (const register of [registerOnceRun, registerOnceStatus, registerOnceList, registerOnceSettling])
    register(once, toAction);
}
