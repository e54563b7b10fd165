/** Descriptions of table errors for clients. They replace AWS's messages, which name roles, accounts and tables. */
import { isCredentialLapse, type TenureError, type TenureErrorCode } from '../../base/errors.js';

export const TABLE_UNRESPONSIVE = 'the table does not answer';

const DESCRIPTIONS: Partial<Record<TenureErrorCode, string>> = {
  RequestFailed: TABLE_UNRESPONSIVE,
  InternalError: 'an internal error occurred, so the outcome is unknown',
  RequestInvalid: 'the table rejected the request as invalid',
  TableMissing: 'there is no such table',
  WrongKey: "the table's keys are not pk and sk",
  AccessDenied: 'the server lacks a permission on the table, or its credentials are not valid',
  NoRegion: 'the server has no AWS Region',
  NoCredentials: 'the server has no AWS credentials',
};

/** Undefined for errors that do not come from AWS, whose own messages are safe to show. */
export const describeTableError = (error: TenureError): string | undefined =>
  isCredentialLapse(error)
    ? "the server's AWS credentials were refused, or could not be renewed"
    : DESCRIPTIONS[error.code];
