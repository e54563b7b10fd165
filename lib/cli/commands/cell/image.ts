/** `tenure cell image`: the gateway's image, for deployments without the CDK. It sends no request. */
import { mkdirSync, readdirSync } from 'node:fs';
import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { addRules, NO_TABLE } from '../../option-rules.js';

export function addImageCommand(cell: Command, toAction: ToAction): void {
  const command = cell
    .command('image <folder>')
    .summary("write a Dockerfile and the programs for a gateway's image")
    .description(
      'Writes the Docker build context of the image that the CDK construct uses into a new or empty folder. The image runs ' +
        '`tenure` as a user without privileges, on amd64 or arm64. Needs esbuild, and no credentials.',
    )
    .addHelpText('after', '\nExamples:\n  $ tenure cell image gateway && docker build --tag tenure gateway')
    .action(toAction(writeImage));
  addRules(command, [NO_TABLE]);
}

async function writeImage({ args, options, print, json }: CommandCall<object>): Promise<number> {
  const folder = args[0]!;
  if (filesIn(folder).length > 0) throw usage(`The folder ${show(folder)} is not empty. Name a new one, or empty it.`);
  const { writeDockerfile, writePrograms } = await import('../../../cloud/cell/image-context.js');
  writePrograms(folder);
  writeDockerfile(folder);
  if (options.json) json({ folder, files: filesIn(folder) });
  else print(`Wrote ${filesIn(folder).join(', ')}. Build the image with: docker build --tag tenure ${folder}`);
  return EXIT.done;
}

/** Creates the folder if it is missing. */
function filesIn(folder: string): string[] {
  try {
    mkdirSync(folder, { recursive: true });
    return readdirSync(folder);
  } catch (error) {
    throw usage(`The folder ${show(folder)} cannot be created or read: ${(error as Error).message}. Name another.`);
  }
}
