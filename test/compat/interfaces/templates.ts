/** The names in the folders of `tenure template`: addresses, logical ids, inputs and outputs. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from '@cdktf/hcl2json';
import { folderOf } from '../../../bin/templates/folders.js';
import { synthesise } from '../../../bin/templates/synthesis.js';
import { TEMPLATE_KINDS } from '../../../lib/names/templates.js';
import { type Build, ROOT, readJson } from '../builds.js';
import { changedValues } from '../shapes.js';

const mapValues = (object, each) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, each(value)]));

/** @param filesIn returns the text files of a format */
export async function namesOf(filesIn) {
  const { Resources, Parameters, Outputs } = JSON.parse(filesIn('cloudformation')['template.json']);
  const module = Object.entries(filesIn('terraform')).flatMap(([name, text]) => (name.endsWith('.tf') ? [text] : []));
  const { resource, variable, output } = await parse('main.tf', module.join('\n'));
  return {
    cloudformation: {
      ids: mapValues(Resources, ({ Type }) => Type),
      inputs: mapValues(Parameters, ({ Type, Default }) => ({
        type: Type,
        ...(Default !== undefined && { default: Default }),
      })),
      outputs: mapValues(Outputs, () => true),
    },
    terraform: {
      // A new physical name would replace the resource too.
      addresses: mapValues(resource, (ofType) => mapValues(ofType, ([one]) => one.name ?? one.function_name ?? true)),
      inputs: mapValues(variable, ([{ description: _, validation: __, ...rest }]) => rest),
      outputs: mapValues(output, () => true),
    },
  };
}

export async function describeTemplates({ root }: Build) {
  const names = {};
  if (root === ROOT) {
    const assembly = mkdtempSync(join(tmpdir(), 'templates-'));
    for (const one of synthesise(assembly, { bundles: false }))
      names[one.kind] = await namesOf((format) => folderOf(one, format).files);
    rmSync(assembly, { recursive: true });
  } else if (existsSync(join(root, 'dist/templates'))) {
    for (const kind of TEMPLATE_KINDS)
      names[kind] = await namesOf((format) => readJson(root, `dist/templates/${kind}.${format}.json`).files);
  }
  return names;
}

export function compareTemplates(before, after): string[] {
  const required = Object.entries(before).flatMap(([kind, formats]) =>
    Object.entries(formats).flatMap(([format, { inputs }]) =>
      Object.entries(after[kind]?.[format].inputs ?? {})
        .filter(([name, input]) => !(name in inputs) && !('default' in input))
        .map(([name]) => `${kind}.${format}.inputs.${name} is new and required`),
    ),
  );
  return [...changedValues(before, after), ...required];
}
