/** The settings that a `ScheduledJob` passes to the function that invokes its work. */
import { valueVariable } from './job-container.js';

export interface FunctionTarget {
  /** The ARN of the function, or of its alias or version. */
  readonly arn: string;
  /** The partition's domain, such as `amazonaws.com`. */
  readonly urlSuffix: string;
}

/** A payload or an event has `{ [VALUE_KEY]: index }` in place of a string that is known only at deployment. */
export const VALUE_KEY = 'tenure:value';

/** Parses a payload, and fills in those strings. */
export const parsePayload = (json: string, variables: Readonly<Record<string, string | undefined>>): unknown =>
  JSON.parse(json, (_, value) =>
    value?.[VALUE_KEY] === undefined ? value : variables[valueVariable(value[VALUE_KEY])],
  );

/**
 * Fills in those strings of an event, and keeps the rest of its text. Parsing would round a long id.
 * @throws SyntaxError if it is not JSON
 */
export function eventText(json: string, variables: Readonly<Record<string, string | undefined>>): string {
  JSON.parse(json);
  return json.replace(new RegExp(String.raw`\{"${VALUE_KEY}":(\d+)\}`, 'g'), (text, index) => {
    const value = variables[valueVariable(Number(index))];
    return value === undefined ? text : JSON.stringify(value);
  });
}

/** The remedy for a function whose timeout is too long. It leaves a minute for throttled calls and retries. */
export const TIMEOUT_ADVICE = "Keep it 80 s below the job's `timeout`, or use a container.";
