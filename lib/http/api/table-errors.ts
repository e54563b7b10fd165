/** What is wrong with the table, in words for those who may not see AWS's own: these name roles, accounts and tables. */
import type { TenureError, TenureErrorCode } from '../../base/errors.js';

export const TABLE_SILENT = 'the table does not answer';

const WORDS: Partial<Record<TenureErrorCode, string>> = {
  RequestFailed: TABLE_SILENT,
  RequestInvalid: 'the table finds the request invalid',
  TableMissing: 'there is no such table',
  WrongKey: 'the table has another key than pk and sk',
  AccessDenied: 'the server lacks a permission on the table, or its credentials are not valid',
  NoRegion: 'the server has no AWS Region',
  NoCredentials: 'the server has no AWS credentials',
};

/** Undefined for an error that is not AWS's: its own message names nothing of the kind. */
export const failureInWords = ({ code }: TenureError): string | undefined => WORDS[code];
