/** `tenure once ls <name>`: lists keys with a paged scan of the whole table. */
import type { Command } from 'commander';
import { formatTime } from '../../../base/durations.js';
import { isUnreadable, type TenureError } from '../../../base/errors.js';
import { RECORD } from '../../../lease/attributes.js';
import { lockPartition } from '../../../names/locks.js';
import { parseOnce } from '../../../recipes/once/dynamodb.js';
import { type OnceStatus, onceStatusOf } from '../../../recipes/once/status.js';
import { oncePart } from '../../../recipes/status.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { type ScanCondition, type ScanTally, scanItems } from '../../scan.js';
import { checkLockName } from '../lock/lock-argument.js';
import { printScan } from '../lock/scan-output.js';
import type { OnceId } from './keys.js';

/** The JSON form of a row. Its field names are public: see docs/reference/cli.md. */
type Row = OnceId & OnceStatus;

const UNSETTLED: ScanCondition = {
  expression: '(#state = :started OR attribute_exists(#unstored))',
  names: { '#state': 'state', '#unstored': 'unstored' },
  values: { ':started': { S: 'started' } },
};

export function registerOnceList(once: Command, toAction: ToAction): void {
  once
    .command('ls')
    .alias('list')
    .summary('list the keys of a name')
    .description(
      'Lists the keys whose work is running, done, or of unknown outcome. It never shows a result. Each 1,000 rows ' +
        'are sorted, oldest first.\n\n' +
        'It scans the whole table, and says on standard error how much it has read. The scan is eventually ' +
        "consistent, and compares this host's clock with the runner's to tell a crash from running work.",
    )
    .argument('<name>', 'the kind of work')
    .option('--unknown', 'only the keys whose outcome is unknown, or whose result could not be stored')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure once ls charges --unknown
  $ tenure once ls charges --unknown --json > unknown.json`,
    )
    .action(toAction(list));
}

function list(call: CommandCall<{ readonly unknown?: boolean }>): Promise<number> {
  const name = checkLockName(call.args[0]);
  const onlyUnknown = call.options.unknown === true;
  return printScan<Row>(call, {
    scan: (tally, onMalformed) => keysOf(call.connection, name, onlyUnknown, tally, onMalformed),
    noun: 'key',
    compare: (a, b) => a.changedAt - b.changedAt,
    head: ['STATE', 'TOKEN', 'BY', 'AT', 'KEY'],
    cellsOf: ({ state, lacksResult, token, id, changedAt, key }) => [
      lacksResult ? 'done, no result' : state,
      `${token}`,
      id,
      formatTime(changedAt),
      JSON.stringify(key),
    ],
  });
}

async function* keysOf(
  { client, tableName }: Connection,
  name: string,
  onlyUnknown: boolean,
  tally: ScanTally,
  onMalformed: (error: TenureError) => void,
): AsyncGenerator<Row> {
  const prefix = lockPartition(name, '');
  // The results are not downloaded.
  const kind = { prefix, sk: 'once', keysOnly: true, also: [...Object.keys(RECORD), 'state', 'unstored'] };
  for await (const item of scanItems(client, tableName, onlyUnknown ? { ...kind, where: UNSETTLED } : kind, tally)) {
    const id = { name, key: item.pk!.S!.slice(prefix.length) };
    try {
      const status = onceStatusOf(parseOnce(oncePart(id).place, item), Date.now());
      if (status === undefined) continue;
      if (!onlyUnknown || status.state === 'unknown' || status.lacksResult) yield { ...id, ...status };
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      onMalformed(error);
    }
  }
}
