/** Describes whatever a handler throws, in a form that can always be stored. */
import { types } from 'node:util';
import { show } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { truncateText } from '../../../base/plain-text.js';
import { guarded } from '../../../base/thrown.js';
import type { TaskRecord } from './task-record.js';

/** The error that a handler threw. Long texts, lists and chains of causes are cut, to at most 2 KB in total. */
export interface TaskFailure {
  /** The error's name, such as `TypeError`. For a value that is not an error, its type, such as `string`. */
  readonly name: string;
  readonly message: string;
  /** The error's `code`, such as `ECONNREFUSED`. */
  readonly code?: string;
  readonly cause?: TaskFailure;
  /** The parts of an `AggregateError`. */
  readonly errors?: readonly TaskFailure[];
}

/** Longer error messages are truncated. */
export const MAX_ERROR_CHARS = 400;
const MAX_FAILURE_BYTES = 2048;
const MAX_STACK_BYTES = 2048;
const MAX_NAME_CHARS = 60;
const MAX_PARTS = 10;

/** From generous to small. The last always fits. */
const LIMITS = [
  { chars: 1000, errors: 16 },
  { chars: 200, errors: 12 },
  { chars: 80, errors: 6 },
  { chars: 80, errors: 1 },
];

export function describeFailure(thrown: unknown): TaskFailure {
  let failure: TaskFailure | undefined;
  for (const { chars, errors } of LIMITS) {
    failure = describe(thrown, chars, { left: errors, seen: new Set() });
    if (Buffer.byteLength(JSON.stringify(failure)) <= MAX_FAILURE_BYTES) break;
  }
  return failure!;
}

function describe(value: unknown, chars: number, budget: { left: number; seen: Set<unknown> }): TaskFailure {
  budget.left -= 1;
  if (!guarded(() => value instanceof Error || types.isNativeError(value))) {
    return { name: typeof value, message: storable(shown(value), chars) };
  }
  budget.seen.add(value);
  const read = (name: string) => guarded(() => (value as Record<string, unknown>)[name]);
  const textOf = (part: unknown, max: number) => storable(typeof part === 'string' ? part : shown(part), max);
  const within = (part: unknown) => (budget.left > 0 && !budget.seen.has(part) ? [describe(part, chars, budget)] : []);
  const code = read('code');
  const cause = read('cause');
  const parts = read('errors');
  const [described] = cause === undefined ? [] : within(cause);
  const errors = (guarded(() => (Array.isArray(parts) ? [...parts.slice(0, MAX_PARTS)] : [])) ?? []).flatMap(within);
  return {
    name: textOf(read('name') ?? 'Error', MAX_NAME_CHARS),
    message: textOf(read('message') ?? '', chars),
    ...((typeof code === 'string' || typeof code === 'number') && { code: textOf(code, MAX_NAME_CHARS) }),
    ...(described !== undefined && { cause: described }),
    ...(errors.length > 0 && { errors }),
  };
}

/** The task's `error`: the message, followed by those of its causes and parts that it does not repeat already. */
export function summaryOf({ name, message, code, cause, errors = [] }: TaskFailure): string {
  const inner = [...(cause === undefined ? [] : [cause]), ...errors].map(summaryOf);
  const reasons = [...new Set(inner)].filter((reason) => !message.includes(reason)).join('; ');
  const isEmpty = message.trim() === '';
  const head = isEmpty ? name || 'Error' : message;
  const tail = reasons || (isEmpty && code);
  if (!tail) return storable(head, MAX_ERROR_CHARS);
  // A long message leaves the reasons half of the room.
  const shortened = storable(head, Math.max(MAX_ERROR_CHARS / 2, MAX_ERROR_CHARS - tail.length - 2));
  return storable(`${shortened.replace(/[.:]$/, '')}: ${tail}`, MAX_ERROR_CHARS);
}

/** The details of a failure for people, one error per line. Empty if its message says it all. */
export function failureLines(failure: TaskFailure | undefined): string[] {
  const linesOf = (
    { name, code, message, cause, errors = [] }: TaskFailure,
    prefix: string,
    indent: string,
  ): string[] => [
    `${indent}${prefix}${name}${code === undefined ? '' : ` (${code})`}${message === '' ? '' : `: ${message}`}`,
    ...errors.flatMap((part) => linesOf(part, '', `${indent}  `)),
    ...(cause === undefined ? [] : linesOf(cause, 'caused by ', `${indent}  `)),
  ];
  const lines = failure === undefined ? [] : linesOf(failure, '', '');
  return lines.join() === `Error: ${failure?.message}` ? [] : lines;
}

/** The details of a task's failure, or else its `error`. */
export function errorLines(task: Pick<TaskRecord, 'error'> & { readonly failure?: TaskFailure | undefined }): string[] {
  const lines = failureLines(task.failure);
  const message = task.failure?.message || task.error;
  return lines.length > 0 || message === undefined ? lines : [message];
}

/** Includes the number of the try, because a worker of release 0.2 replaces `error` and leaves this attribute. */
export const encodeFailure = (tries: number, failure: TaskFailure): string => JSON.stringify({ tries, ...failure });

/** The failure that a task's `error` summarizes, if it is known. */
export function failureOf({ state, error, tries, failure: text }: TaskRecord): TaskFailure | undefined {
  if (text === undefined || error === undefined || state === 'dead' || state === 'done') return undefined;
  const { tries: ofTry, ...failure } = (tryParseJson(text) ?? {}) as TaskFailure & { tries?: number };
  return ofTry === tries && isFailure(failure) ? failure : undefined;
}

/**
 * The first frames of a thrown error's stack, without its message. They follow the task's `by`, because a retry by an
 * earlier release leaves the attribute in place.
 */
export function encodeStack({ by }: Pick<TaskRecord, 'by'>, thrown: unknown): string | undefined {
  const stack = guarded(() => (thrown as Error).stack);
  if (typeof stack !== 'string') return undefined;
  const afterMessage = guarded(() => stack.replace((thrown as Error).message, '')) ?? stack;
  let text = by;
  for (const [frame] of afterMessage.matchAll(/(?<=^ {4})at .+/gm)) {
    const longer = `${text}\n${storable(frame, MAX_ERROR_CHARS)}`;
    if (Buffer.byteLength(longer) > MAX_STACK_BYTES) break;
    text = longer;
  }
  return text === by ? undefined : text;
}

/** The stack of the error that ended a failed task, if it is known. */
export const stackOf = ({ state, by, stack }: TaskRecord): string | undefined =>
  state === 'failed' && stack?.startsWith(`${by}\n`) ? stack.slice(by.length + 1) : undefined;

/** An item may have been edited by hand. */
function isFailure(value: unknown): boolean {
  const { name, message, cause, errors = [] } = (value ?? {}) as Partial<TaskFailure>;
  const hasValidParts = Array.isArray(errors) && errors.every(isFailure) && (cause === undefined || isFailure(cause));
  return typeof name === 'string' && typeof message === 'string' && hasValidParts;
}

/** Replaces lone surrogates, which DynamoDB rejects. */
const storable = (text: string, max: number): string => Buffer.from(truncateText(text, max)).toString();

const shown = (value: unknown): string => guarded(() => show(value)) ?? 'a value that cannot be shown';
