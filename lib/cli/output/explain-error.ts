/** Turns errors into messages that say what failed, where, and how to fix it. */

import { flagsOf } from '../../base/advised-command.js';
import { isCredentialLapse, isTenureError } from '../../base/errors.js';
import { quoted } from '../../base/shell.js';
import { isMeasured } from '../../candidate/term/loss.js';
import { NO_REGION } from '../../dynamo/failure.js';
import { PERMISSION_NAMES, refusesClock, refusesCredentials, withoutRequest } from '../../dynamo/refusals.js';
import type { TableKind } from '../../names/tables.js';
import { EXIT, Failure } from '../failure.js';
import { profileNames } from '../profiles.js';
import { createWordsOf } from '../tables.js';
import { commandLine, type RepeatedFlags, targetOf } from './command-lines.js';

export interface Explanation {
  readonly message: string;
  readonly exitCode: number;
  /** Whether a retry would fail in the same way. */
  readonly permanent: boolean;
}

/** The table that a failed request addressed. */
export interface TableLocation {
  readonly tableName: string;
  /** Default: elections. */
  readonly tableKind?: TableKind;
  /** The Region or endpoint, if known. */
  readonly place: string;
  /** The flags that have chosen it, which the commands in an explanation repeat. */
  readonly flags?: RepeatedFlags;
}

interface KnownError {
  readonly matches: (error: NodeJS.ErrnoException) => boolean;
  readonly explain: (error: NodeJS.ErrnoException, where: TableLocation) => string;
  readonly permanent: boolean;
}

const named = (...names: string[]) => {
  return ({ name, code }: NodeJS.ErrnoException) => names.includes(name) || names.includes(code ?? '');
};

/** The SDK reports a profile that does not exist as missing credentials or a missing Region. */
const isUnset = ({ name, message }: Error) => name === 'CredentialsProviderError' || message === NO_REGION;

const createCommand = ({ flags = {}, tableKind = 'elections' }: TableLocation, table: string): string =>
  `\`tenure ${createWordsOf(tableKind)}${flagsOf({ ...targetOf(flags), cell: undefined, table })}\``;

function lostTableAdvice({ flags, tableName }: TableLocation): string {
  const cell = ` --cell ${flags?.cell === undefined ? 'NAME' : quoted(flags.cell)}`;
  return (
    'If the table was deleted, keep its gateways running, because they have the only current copy: create it, and run ' +
    `\`${commandLine({ ...flags, table: tableName }, 'cell repair', [], cell)}\` before you start another.`
  );
}

const KNOWN_ERRORS: readonly KnownError[] = [
  {
    matches: named('ResourceNotFoundException'),
    explain: (_, where) =>
      `There is no table "${where.tableName}" ${where.place}. Create it with ${createCommand(where, where.tableName)}, ` +
      'or check --table, TENURE_TABLE, --region and --endpoint.' +
      (where.tableKind === 'cells' ? ` ${lostTableAdvice(where)}` : ''),
    permanent: true,
  },
  {
    matches: named('WrongKey'),
    explain: (_, where) =>
      `Table "${where.tableName}" ${where.place} is not a table for ${where.tableKind ?? 'elections'}: its keys must be ` +
      'the strings pk and sk. Choose another with --table or TENURE_TABLE, or create one with ' +
      `${createCommand(where, '<name>')}.`,
    permanent: true,
  },
  {
    matches: (error) => isUnset(error) && unknownProfile() !== undefined,
    explain: () =>
      `There is no AWS profile "${unknownProfile()}", which AWS_PROFILE names. See \`aws configure list-profiles\`.`,
    permanent: true,
  },
  {
    matches: named('CredentialsProviderError', 'TokenProviderError'),
    explain: ({ message }, { flags }) =>
      `No AWS credentials were found (${message}). Pass --profile, set AWS_PROFILE or AWS_ACCESS_KEY_ID and ` +
      `AWS_SECRET_ACCESS_KEY, or sign in: aws sso login${flags?.profile ? ` --profile ${quoted(flags.profile)}` : ''}`,
    permanent: true,
  },
  {
    matches: refusesCredentials,
    explain: ({ name, message }) =>
      `The AWS credentials were rejected (${name}: ${withoutRequest(message)}). Sign in again, or check --profile, ` +
      'AWS_PROFILE and the keys.',
    permanent: true,
  },
  {
    matches: refusesClock,
    explain: ({ message }) => `AWS rejected this host's time (${message}). If this continues, synchronise the clock.`,
    permanent: false,
  },
  {
    matches: ({ message }) => message === NO_REGION,
    explain: () => 'No AWS Region is set. Pass --region, or set AWS_REGION.',
    permanent: true,
  },
  {
    matches: named(...PERMISSION_NAMES),
    explain: ({ message }) =>
      `Access was denied: ${message} See docs/reference/iam.md for the permissions that each command needs.`,
    permanent: true,
  },
  {
    matches: named('ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH', 'EPROTO', 'ECONNRESET'),
    explain: ({ message, code }, { place }) =>
      `DynamoDB ${place} cannot be reached (${message || code}). Check --endpoint, AWS_ENDPOINT_URL_DYNAMODB and ` +
      '--region.',
    permanent: false,
  },
  {
    matches: named('TimeoutError', 'AbortError', 'ETIMEDOUT'),
    explain: ({ message }, { place }) =>
      `DynamoDB ${place} did not respond in time (${message}). Check the network and --endpoint.`,
    permanent: false,
  },
];

/** Explains the error that ended a command. */
export function explainError(error: unknown, where: TableLocation): Explanation {
  if (error instanceof Failure) return { message: error.message, exitCode: error.exitCode, permanent: true };
  if (isTenureError(error) && isCredentialLapse(error)) {
    return { message: error.message, exitCode: EXIT.failed, permanent: false };
  }
  // The message of a lost lease has its measurements, and quotes its cause.
  const isLoss = isTenureError(error) && isMeasured(error);
  for (const cause of isLoss ? [] : chain(error)) {
    const known = KNOWN_ERRORS.find(({ matches }) => matches(cause));
    if (known === undefined) continue;
    return { message: known.explain(cause, where), exitCode: EXIT.failed, permanent: known.permanent };
  }
  if (isTenureError(error)) {
    const isUsageError = error.code === 'BadOption' || error.code === 'RecordTooLarge';
    const cause = error.code === 'RequestFailed' && error.cause instanceof Error ? error.cause : undefined;
    const message = cause === undefined ? error.message : `DynamoDB ${where.place}: ${cause.name}: ${cause.message}`;
    return { message, exitCode: isUsageError ? EXIT.usage : EXIT.failed, permanent: error.code !== 'RequestFailed' };
  }
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { message, exitCode: EXIT.failed, permanent: false };
}

function* chain(error: unknown): Generator<NodeJS.ErrnoException> {
  for (let at = error, depth = 0; at instanceof Error && depth < 8; at = at.cause, depth += 1) yield at;
}

/** The value of AWS_PROFILE, if no AWS configuration file defines that profile. */
function unknownProfile(): string | undefined {
  const profile = process.env.AWS_PROFILE;
  return profile && !profileNames().includes(profile) ? profile : undefined;
}
