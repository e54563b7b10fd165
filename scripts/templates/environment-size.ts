/** Terraform's check that a function job's variables fit into Lambda's 4 KB. Lambda measures them as a JSON object. */
import { expression } from '../../lib/cli/commands/operations/print/hcl.js';

const MAX_BYTES = 4096;
/** The size of that object without the inputs' values. The suite `templates` compares it with a deployed function's. */
const FIXED_BYTES = { payload: 345, event: 371 };
/** The second is part of the table's name. */
const OTHER_INPUTS = [
  'var.name',
  'substr(var.name, 0, 32)',
  'var.schedule',
  'var.time_zone',
  'var.suspended',
  'var.max_tries',
  // The member `catchUpMs` takes 18 bytes beside these digits.
  `var.catch_up_seconds == 0 ? "" : format("${'.'.repeat(18)}%s", var.catch_up_seconds)`,
];
/** The characters of a JSON text that take two bytes in a JSON string. `jsonencode` would also escape `<`, `>` and `&`. */
const ESCAPED = String.raw`/["\\\n\r\t]/`;

export const TOO_LARGE =
  "With the job's other settings, it exceeds Lambda's 4 KB for variables, in which each quote, backslash, tab and " +
  'line break counts twice. Store long values elsewhere, and pass their location.';

const bytesOf = (text: string): string => `floor(length(trim(base64encode(${text}), "=")) * 3 / 4)`;

/**
 * The conditions for one input. Terraform postpones a condition with an unknown value, such as the ARN of a new
 * function, so the first leaves that out.
 */
export function fitsEnvironment(input: keyof typeof FIXED_BYTES): string[] {
  const texts = [`replace(var.${input}, ${expression(ESCAPED)}, "..")`, ...OTHER_INPUTS];
  const bytes = bytesOf(`join("", [${texts.join(', ')}])`);
  const room = MAX_BYTES - FIXED_BYTES[input];
  return [`${bytes} <= ${room}`, `${bytes} + length(var.function_arn) <= ${room}`];
}
