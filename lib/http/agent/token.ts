/**
 * The agent's token: what tells the programs that may use it from others on this machine, and from web pages. It is in a
 * file of the user's own, where programs find it without being given it, and where it shows in no list of processes.
 */
import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { show, TenureError } from '../../base/errors.js';
import { bad } from '../../base/option-checks.js';
import { LEAST_TOKEN_LENGTH } from '../server/guard.js';

export interface AgentToken {
  /** Undefined: no request needs one. */
  readonly text: string | undefined;
  readonly file: string | undefined;
}

interface TokenOptions {
  readonly token?: string | false | undefined;
  readonly tokenFile?: string | undefined;
}

/** @throws TenureError `BadOption`: for a token that is too short, and for a file that others may read */
export function agentToken({ token, tokenFile }: TokenOptions): AgentToken {
  if (token !== undefined && tokenFile !== undefined) throw bad('`tokenFile`', 'left out beside `token`', tokenFile);
  if (token === false) return { text: undefined, file: undefined };
  if (token !== undefined) return { text: checked(token), file: undefined };
  const file = tokenFile ?? ownFile();
  return { text: checked(readToken(file)), file };
}

function checked(given: unknown): string {
  // What was given is not shown: it may be a secret with a mistake in it.
  if (typeof given === 'string' && given.length >= LEAST_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(given)) return given;
  throw new TenureError(
    'BadOption',
    `The token must have ${LEAST_TOKEN_LENGTH} or more visible characters of ASCII. Make one with: openssl rand -hex 32`,
  );
}

function readToken(file: string): string {
  try {
    const { mode } = statSync(file);
    // Windows has no such modes.
    if (process.platform !== 'win32' && (mode & OTHERS) !== 0) {
      const found = (mode & 0o777).toString(8).padStart(4, '0');
      throw new TenureError(
        'BadOption',
        `The file of the token must be closed to other users, but ${file} has mode ${found}. Mend it with: chmod 600 ${file}`,
      );
    }
    return readFileSync(file, 'utf8').trim();
  } catch (cause) {
    if (cause instanceof TenureError) throw cause;
    const message = `\`tokenFile\` must be a file that can be read, but is ${show(file)}: ${(cause as Error).message}.`;
    throw new TenureError('BadOption', message, { cause });
  }
}

/** Group members may read it: so orchestrators mount secrets for processes that are not root. */
const OTHERS = 0o027;

/** Makes it where it is missing. It appears whole or not at all, so that two agents that start at once share one. */
function ownFile(): string {
  const file = join(homedir(), '.tenure', 'agent-token');
  const draft = `${file}.${randomBytes(6).toString('hex')}`;
  try {
    if (statSync(file, { throwIfNoEntry: false }) !== undefined) return file;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(draft, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600, flag: 'wx' });
    linkSync(draft, file);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') {
      const message = `The agent keeps its token in ${file}, which cannot be made: ${(cause as Error).message}. Name another \`tokenFile\`.`;
      throw new TenureError('BadOption', message, { cause });
    }
  } finally {
    rmSync(draft, { force: true });
  }
  return file;
}
