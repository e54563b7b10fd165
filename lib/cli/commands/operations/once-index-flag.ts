/** The flag `--once-index` of the commands that make the elections table. */
import { Option } from 'commander';

/** @param others the flags that it cannot be combined with */
export const onceIndexFlag = (others: string[]): Option =>
  new Option(
    '--once-index',
    'add the index that lists the unknown outcomes of a Once; the table then refuses any item whose `state` or ' +
      '`attempt` is not a non-empty string',
  ).conflicts(others);
