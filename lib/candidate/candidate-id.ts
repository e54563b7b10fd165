/** Candidate ids: validation, the default id, and the new id of a clone. */
import { hostname } from 'node:os';
import { show, TenureError } from '../base/errors.js';
import { isPlain, PLAIN_TEXT_RULE } from '../base/plain-text.js';
import { kernelBytes, type Random } from '../base/random.js';
import { MAX_ID_BYTES } from '../lease/record.js';

/** Validates an id that will be stored. `option` names it in the error message. */
export function checkId(option: string, id: unknown): string {
  const isShort = typeof id === 'string' && id !== '' && Buffer.byteLength(id) <= MAX_ID_BYTES;
  if (isShort && isPlain(id)) return id;
  const expected = isShort ? `text ${PLAIN_TEXT_RULE}` : `a string of 1 to ${MAX_ID_BYTES} bytes`;
  throw new TenureError('BadOption', `\`${option}\` must be ${expected}, but is ${show(id)}.`, {
    details: { expected, found: id },
  });
}

/** Host name, process id and four random bytes. */
export function defaultId(): string {
  return processPrefix() + kernelBytes(4).toString('hex');
}

/** Whether this process generated the id. */
export const isOwnDefaultId = (id: string): boolean => id.startsWith(processPrefix());

const processPrefix = (): string => `${hostname().slice(0, 64)}-${process.pid}-`;

/** The host name of a default id. Any other id is returned unchanged. */
export const machineOf = (id: string): string => id.replace(/-\d+-[0-9a-f]{8}$/, '');

/** Separates an id from the suffix that a clone adds. */
const CLONE_SEPARATOR = '~';
const CLONE_SUFFIX_CHARS = 8;

/** A new id for a clone: the original's id with a random suffix. */
export function cloneId(id: string, random: Random): string {
  const suffix = CLONE_SEPARATOR + random.id().slice(0, CLONE_SUFFIX_CHARS);
  let stem = id.replace(/~[\w-]{1,8}$/, '');
  while (Buffer.byteLength(stem + suffix) > MAX_ID_BYTES || !isPlain(stem)) stem = stem.slice(0, -1);
  return stem + suffix;
}

/** The prefix of a candidate or member id that contains an ECS task id. Release on crash matches ids by it. */
export const TASK_PREFIX = 'task-';
