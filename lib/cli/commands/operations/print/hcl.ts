/** Writes Terraform's language, laid out as `terraform fmt` would. */

/** An expression, written as it is. */
export class Expression {
  constructor(readonly text: string) {}
}

const indent = (lines: readonly string[]): string[] => lines.map((line) => line && `  ${line}`);

export function block(header: string, settings: object, blocks: readonly string[][] = []): string[] {
  const parts = [assignments(settings), ...blocks].filter((lines) => lines.length > 0);
  if (parts.length === 0) return [`${header} {}`];
  return [`${header} {`, ...indent(parts.flatMap((lines) => ['', ...lines]).slice(1)), '}'];
}

export const jsonencode = (value: object): Expression => new Expression(`jsonencode(${expression(value)})`);

/** Lines of `key = value`. The signs of consecutive one-line values are aligned. */
function assignments(settings: object): string[] {
  const runs: { key: string; text: string }[][] = [[]];
  for (const [key, value] of Object.entries(settings)) {
    const one = { key: /^[a-z]\w*$/i.test(key) ? key : expression(key), text: expression(value) };
    if (one.text.includes('\n')) runs.push([one], []);
    else runs.at(-1)!.push(one);
  }
  return runs.flatMap((run) => {
    const width = Math.max(...run.map(({ key }) => key.length));
    return run.flatMap(({ key, text }) => `${key.padEnd(width)} = ${text}`.split('\n'));
  });
}

export function expression(value: unknown): string {
  if (value instanceof Expression) return value.text;
  if (Array.isArray(value)) {
    const items = value.map(expression);
    if (value.every((item) => typeof item === 'string')) return `[${items.join(', ')}]`;
    return ['[', ...indent(items.flatMap((item) => `${item},`.split('\n'))), ']'].join('\n');
  }
  if (typeof value === 'object' && value !== null) return ['{', ...indent(assignments(value)), '}'].join('\n');
  // In a string, `${` and `%{` would start a template.
  return JSON.stringify(value).replace(/([$%])\{/g, '$1$1{');
}
