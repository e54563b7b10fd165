/**
 * `tenure template`: copies a Terraform module or a CloudFormation template out of the package. It sends no request.
 *
 * It replaces or deletes only the files that it wrote. The folder's `.gitignore` keeps the zip files in a repository
 * that otherwise ignores them, but a `.gitignore` of the user's stays as it is.
 *
 * Unlike a construct, a job prints no commands, and the dashboard does not warn of alarms without a topic. In
 * Terraform, the table is not a global table with one replica, and the resources have no CloudFormation metadata.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Argument, type Command, Option } from 'commander';
import { packageRoot } from '../../../../base/package-root.js';
import {
  type BuiltTemplate,
  TEMPLATE_FORMATS,
  TEMPLATE_KINDS,
  type TemplateFormat,
} from '../../../../names/templates.js';
import type { CommandCall, ToAction } from '../../../command.js';
import { EXIT, Failure, usage } from '../../../failure.js';
import { addRules, NO_TABLE } from '../../../option-rules.js';
import { writeFolder } from './folder.js';

interface TemplateFlags {
  readonly format: TemplateFormat;
  readonly out: string;
}

export function registerTemplate(program: Command, toAction: ToAction): void {
  const command = program
    .command('template')
    .summary('write a Terraform module or a CloudFormation template')
    .description(
      "Writes a folder to commit: the module or template, the functions' code, and a README with its inputs and " +
        'outputs. It deploys without the CDK or Node. To upgrade, write over the earlier folder. If that would replace ' +
        'a file that you have added or edited, nothing is written. Needs no credentials.',
    )
    .addArgument(new Argument('<kind>', 'what to deploy').choices(TEMPLATE_KINDS))
    .addOption(
      new Option('--format <format>', 'the format; SAM takes cloudformation')
        .choices(TEMPLATE_FORMATS)
        .makeOptionMandatory(),
    )
    .requiredOption('--out <folder>', 'the folder to write')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure template locks --format terraform --out modules/tenure-locks
  $ tenure template function-job --format cloudformation --out stacks/report`,
    )
    .action(toAction(write));
  addRules(command, [NO_TABLE]);
}

async function write({ args: [kind], options, print, json, warn }: CommandCall<TemplateFlags>): Promise<number> {
  const { format, out } = options;
  if (out === '') throw usage('--out must name a folder, such as modules/tenure, but is empty.');
  const built = join(packageRoot(), 'dist', 'templates');
  if (!existsSync(built)) throw new Failure(`There are no templates in ${built}. In a clone, run \`npm run build\`.`);
  const { files, archives }: BuiltTemplate = JSON.parse(readFileSync(join(built, `${kind}.${format}.json`), 'utf8'));
  const contents = new Map<string, Buffer>();
  for (const [name, text] of Object.entries(files)) contents.set(name, Buffer.from(text));
  for (const name of archives) contents.set(name, readFileSync(join(built, name)));
  const warning = writeFolder(out, `${kind} --format ${format}`, contents);
  if (warning !== undefined) warn(warning);
  if (options.json) json({ kind, format, out, files: [...contents.keys()] });
  else print(`Wrote ${out}. Commit the whole folder. Its README.md has the inputs and outputs.`);
  return EXIT.done;
}
