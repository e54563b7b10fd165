/**
 * The agent's bearer token, which keeps out other local users and web pages. It is kept in a private file, where
 * clients find it without configuration and where it does not appear in process listings.
 */
import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { show, TenureError } from '../../base/errors.js';
import { badOption } from '../../base/option-checks.js';
import { badText, readTextFile } from '../../base/text-input.js';
import { MIN_TOKEN_LENGTH } from '../server/guard.js';

export interface AgentToken {
  /** Undefined if authentication is disabled. */
  readonly text: string | undefined;
  readonly file: string | undefined;
}

interface TokenOptions {
  readonly token?: string | false | undefined;
  readonly tokenFile?: string | undefined;
}

/** @throws TenureError `BadOption` if the token is too short or its file is accessible to other users */
export function agentToken({ token, tokenFile }: TokenOptions): AgentToken {
  if (token !== undefined && tokenFile !== undefined)
    throw badOption('`tokenFile`', 'omitted when `token` is set', tokenFile);
  if (token === false) return { text: undefined, file: undefined };
  if (token !== undefined) return { text: checked(token), file: undefined };
  const file = tokenFile ?? defaultTokenFile();
  return { text: checked(readToken(file), `The token in ${show(file)}`), file };
}

function checked(given: unknown, what = 'The token'): string {
  // The value is not echoed, because it may be a mistyped secret.
  if (typeof given === 'string' && given.length >= MIN_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(given)) return given;
  throw new TenureError(
    'BadOption',
    `${what} must have ${MIN_TOKEN_LENGTH} or more visible ASCII characters. Generate one with: openssl rand ` +
      '-hex 32',
  );
}

function readToken(file: string): string {
  const source = { name: `The token file ${show(file)}`, expected: 'a readable `tokenFile` that holds the token' };
  const text = readTextFile(file, source);
  const { mode } = statSync(file);
  // Windows has no POSIX file modes.
  if (process.platform !== 'win32' && (mode & FORBIDDEN_MODE) !== 0) {
    const found = (mode & 0o777).toString(8).padStart(4, '0');
    throw new TenureError(
      'BadOption',
      `The token file must not be accessible to other users, but ${file} has mode ${found}. Fix it with: chmod ` +
        `600 ${file}`,
    );
  }
  if (text.trim() === '') throw badText(source, 'is empty');
  return text.trim();
}

/** Group read is allowed, because orchestrators mount secrets that way for non-root processes. */
const FORBIDDEN_MODE = 0o027;

/**
 * Creates the default token file if it is missing. Creation is atomic, so agents that start together share one token.
 */
function defaultTokenFile(): string {
  const file = join(homedir(), '.tenure', 'agent-token');
  const draft = `${file}.${randomBytes(6).toString('hex')}`;
  try {
    if (statSync(file, { throwIfNoEntry: false }) !== undefined) return file;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(draft, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600, flag: 'wx' });
    linkSync(draft, file);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') {
      const message = `The agent cannot create its token file ${file}: ${(cause as Error).message}. Set another \`tokenFile\`.`;
      throw new TenureError('BadOption', message, { cause });
    }
  } finally {
    rmSync(draft, { force: true });
  }
  return file;
}
