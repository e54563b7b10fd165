/** `tenure cell passwd`: sets the password of an etcd user through the table, when nobody can log in as root. */

import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import { readTextStream, type TextSource } from '../../../base/text-input.js';
import type { ToAction } from '../../command.js';
import { usage } from '../../failure.js';
import { commandLine } from '../../output/command-lines.js';
import { addMaintenanceCommand } from './protocol-cli.js';

const PASSWORD: TextSource = { name: 'Standard input', expected: 'the password as one line' };

export function addPasswdCommand(cell: Command, toAction: ToAction): void {
  addMaintenanceCommand(cell, toAction, {
    name: 'passwd',
    summary: "set an etcd user's password to the line on standard input, which ends its tokens",
    async run(options, { args, connection }) {
      const [user = 'root'] = args;
      const password = process.stdin.isTTY ? '' : (await readTextStream(process.stdin, PASSWORD)).replace(/\n$/, '');
      if (password === '' || password.includes('\n'))
        throw usage(
          `Expected the password as one line in a pipe: printf '%s' "$PASSWORD" | ` +
            commandLine(connection.flags, 'cell passwd', args, ` --cell ${options.name}`),
        );
      await (await import('../../../cells/etcd/maintenance.js')).setPassword(options, user, password);
      return { result: { user }, text: `The password of ${show(user)} is set.` };
    },
  }).argument('[user]', 'the name of the user (default: root)');
}
