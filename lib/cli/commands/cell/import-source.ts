/** The interface between `tenure cell import` and each kind of source. */
import { existsSync } from 'node:fs';
import { isCredentialLapse, type TenureError } from '../../../base/errors.js';
import type { JoinCellOptions } from '../../../cells/gateway/join.js';
import type { Migration } from '../../../cells/gateway/migration.js';
import type { CommandCall } from '../../command.js';

export type ImportCall = CommandCall<{
  readonly cell: string;
  readonly file?: string;
  readonly from?: SourceKind;
  readonly skip: number;
  readonly user?: string;
  readonly sasl?: boolean;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly lease?: string;
  readonly writeBudget?: number;
  readonly cutOver?: boolean;
  readonly block: boolean;
  readonly auth: boolean;
  readonly overwrite?: boolean;
  readonly undo?: boolean;
}>;

export interface ImportSource {
  /** The name of its items, for messages: `nodes` or `keys`. */
  readonly items: string;
  open(to: JoinCellOptions): Promise<Migration>;
  /** Makes it writable again, and prints the result. */
  undo(to: JoinCellOptions): Promise<void>;
}

/** Shows what the operator must act on, such as an unsafe table, but not the requests that are retried. */
export const reportTo =
  ({ warn }: ImportCall) =>
  (error: TenureError): void => {
    if (error.permanent || isCredentialLapse(error) || error.code === 'BadOption') warn(error.message);
  };

export const SOURCE_KINDS = ['zookeeper', 'etcd', 'consul', 'eureka', 'file'] as const;
export type SourceKind = (typeof SOURCE_KINDS)[number];

/** Without `--from`, a URL names an etcd unless its path is Eureka's, and a host and port name a ZooKeeper. */
export function sourceKindOf(source: string, from: SourceKind | undefined): SourceKind {
  if (from !== undefined) return from;
  if (/^https?:\/\//i.test(source)) return /[^/]\/eureka(\/|$)/.test(source) ? 'eureka' : 'etcd';
  return /:\d+(\/|$)/.test(source) && !existsSync(source) ? 'zookeeper' : 'file';
}
