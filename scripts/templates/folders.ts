/** The files of a template's folder, including its README. */

import { readFileSync } from 'node:fs';
import { block, Expression } from '../../lib/cli/commands/operations/print/hcl.js';
import type { BuiltTemplate, TemplateFormat } from '../../lib/names/templates.js';
import { inputsOf } from './inputs.js';
import { type Synthesised, snakeCase } from './synthesis.js';
import { terraformFiles, VERSIONS } from './terraform.js';

const { version: VERSION } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const LICENCES = 'TENURE-LICENSES.txt';

export function folderOf(synthesised: Synthesised, format: TemplateFormat, licences = ''): BuiltTemplate {
  const { template, code } = synthesised;
  const files =
    format === 'terraform' ? terraformFiles(template) : { 'template.json': `${JSON.stringify(template, null, 2)}\n` };
  return {
    files: { ...files, 'README.md': readmeOf(synthesised, format), [LICENCES]: licences },
    archives: Object.keys(code),
  };
}

function readmeOf({ kind, template }: Synthesised, format: TemplateFormat): string {
  const nameOf = (name: string): string => (format === 'terraform' ? snakeCase(name) : name);
  const inputs = inputsOf(template, format);
  const required = inputs.filter(([, input]) => !('default' in input)).map(([name]) => nameOf(name));
  const inputRows = inputs.map(([name, { type, description, default: fallback }]) => {
    const shown = fallback === undefined ? 'required' : `\`${JSON.stringify(fallback)}\``;
    return `| \`${nameOf(name)}\` | ${type} | ${shown} | ${description} |`;
  });
  const outputRows = Object.entries(template.Outputs).map(
    ([name, one]) => `| \`${nameOf(name)}\` | ${one.Description} |`,
  );
  return `# Tenure: ${kind}

${template.Description}

Tenure ${VERSION} wrote this folder. \`${LICENCES}\` has the licences of the code in the zip files.

Commit this whole folder, including the zip files and \`.tenure-template\`, and do not edit it. To upgrade, run
\`tenure template ${kind} --format ${format} --out .\` here with a later release, and deploy.
The package's \`docs/elections/templates.md\` has the limits, and the steps to remove it.

${format === 'terraform' ? terraformUse(required) : cloudFormationUse(required)}

## Inputs

| name | type | default | description |
| --- | --- | --- | --- |
${inputRows.join('\n')}

## Outputs

| name | description |
| --- | --- |
${outputRows.join('\n')}
`;
}

function terraformUse(required: readonly string[]): string {
  const settings = Object.fromEntries(required.map((name) => [name, new Expression('...')]));
  return `It needs Terraform or OpenTofu \`${VERSIONS.terraform}\`, and the AWS provider \`${VERSIONS.provider}\`.

\`\`\`hcl
${block('module "tenure"', { source: './path/to/this/folder', ...settings }).join('\n')}
\`\`\``;
}

const cloudFormationUse = (required: readonly string[]): string => `\`\`\`sh
sam deploy --template-file template.json --stack-name STACK --resolve-s3 --capabilities CAPABILITY_IAM \\
  --parameter-overrides ${required.map((name) => `${name}=...`).join(' ')}
\`\`\`

Quote a value with spaces twice, as in \`'Key="a b"'\`, and separate a list's items by commas. \`--tags\` sets tags.
Without SAM, use \`aws cloudformation package\` and \`aws cloudformation deploy\`, both with \`--s3-bucket\`.`;
