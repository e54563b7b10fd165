/**
 * The value of a template's setting if the optional input that chooses it has its default. A deployment of an earlier
 * release sets no new input, so this is what it gets. Any other expression stays as it is.
 */
import { isDeepStrictEqual } from 'node:util';

export function cloudFormationDefault(value, { Parameters, Conditions }) {
  if (value?.Ref === 'AWS::NoValue') return undefined;
  if (value?.['Fn::If'] === undefined) return Parameters[value?.Ref]?.Default ?? value;
  const [condition, then, otherwise] = value['Fn::If'];
  const resolve = (one) => cloudFormationDefault(one, { Parameters, Conditions });
  const [left, right] = Conditions[condition]['Fn::Not'][0]['Fn::Equals'].map(resolve);
  return resolve(isDeepStrictEqual(left, right) ? otherwise : then);
}

/** @param variables as hcl2json parses them */
export function terraformDefault(value, variables) {
  const [, name, other = 'false', then, otherwise] =
    /^\$\{var\.(\w+)(?: != (\S+))?(?: \? (\S+) : (\S+))?\}$/.exec(value) ?? [];
  const given = variables[name]?.[0].default;
  if (given === undefined || then === undefined) return given ?? value;
  const chosen = given === JSON.parse(other) ? otherwise : then;
  return chosen === 'null' ? undefined : chosen;
}
