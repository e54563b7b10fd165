/** `tenure members <cluster>`: lists the members, the latest departures with --departed, or each change with --watch. */
import { type Command, Option } from 'commander';
import { formatDuration } from '../../../base/durations.js';
import { plainText } from '../../../base/plain-text.js';
import { type Departure, DepartureReader, MAX_DEPARTURES } from '../../../tasks/cluster/departures.js';
import type { Member, MemberChange, Override } from '../../../tasks/cluster/index.js';
import { MAX_REASON_BYTES } from '../../../tasks/cluster/override.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { explainError } from '../../output/explain-error.js';
import { asTable, MAX_COLUMN_CHARS, shortened } from '../../output/style.js';
import { terminationSignal } from '../../process/termination.js';

interface MembersOptions {
  readonly watch?: boolean;
  readonly departed?: boolean;
}

export function registerMembers(program: Command, toAction: ToAction): void {
  program
    .command('members')
    .summary('list the members of a cluster')
    .description('Lists the members that hold a lease, and any operator overrides.')
    .argument('<cluster>', 'the cluster name')
    .option('--watch', 'print each join, change and departure until Ctrl-C')
    .addOption(
      new Option(
        '--departed',
        `list up to ${MAX_DEPARTURES} of the latest departures, with their time and reason: left, crashed, expired or superseded`,
      ).conflicts('watch'),
    )
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure members shop\n  $ tenure members shop --watch\n  $ tenure members shop --departed\n  $ tenure members shop --json | jq -r '.[] | select(.status == "up") | .address'`,
    )
    .action(toAction<MembersOptions>((call) => handlerOf(call.options)(call)));
}

function handlerOf(options: MembersOptions): (call: CommandCall<object>) => Promise<number> {
  if (options.departed) return listDeparted;
  return options.watch ? watch : list;
}

const HEAD = ['ID', 'STATUS', 'ADDRESS', 'ZONE', 'FOR', 'METADATA'];

async function list({ args, connection, options, print, note, json, style }: CommandCall<object>): Promise<number> {
  await using cluster = await connection.cluster(args[0]!);
  const malformed: string[] = [];
  cluster.on('error', ({ code, message }) =>
    code === 'NoRegistrar' ? note(`tenure: ${message}`) : malformed.push(message),
  );
  const members = await cluster.members();
  if (options.json) json(members);
  else if (members.length === 0) {
    note(`Cluster ${cluster.name} has no members in table ${connection.tableName} ${connection.place}.`);
  } else {
    for (const line of asTable(HEAD, members.map(row), style)) print(line);
  }
  if (!options.json) for (const override of await cluster.overrides()) note(overrideLine(override, members));
  for (const line of shortened(malformed)) note(`tenure: ${line}`);
  return malformed.length > 0 ? EXIT.failed : EXIT.done;
}

function overrideLine({ id, status, why, setAt }: Override, members: readonly Member[]): string {
  const absent = members.some((member) => member.id === id) ? '' : ' (not currently a member)';
  const ago = setAt === undefined ? '' : ` ${formatDuration(Math.max(0, Date.now() - setAt))} ago`;
  const reason = why === undefined ? '.' : `: ${plainText(why, MAX_REASON_BYTES)}`;
  return `An operator set ${plainText(id, MAX_COLUMN_CHARS)}${absent} to ${status}${ago}${reason}`;
}

async function listDeparted(call: CommandCall<object>): Promise<number> {
  const { args, connection, options, print, note, json, style } = call;
  await using cluster = await connection.cluster(args[0]!);
  const departures = await new DepartureReader(cluster.context).read();
  if (options.json) json(departures);
  else if (departures.length === 0) {
    note(
      `Cluster ${cluster.name} has logged no recent departure in table ${connection.tableName} ${connection.place}.`,
    );
  } else {
    const head = ['ID', 'REASON', 'LOGGED', 'ADDRESS', 'ZONE'];
    for (const line of asTable(head, departures.map(departureRow), style)) print(line);
  }
  return EXIT.done;
}

function departureRow({
  member: { id, address = '-', zone = '-' },
  why = 'expired',
  crashed,
  at,
}: Departure): string[] {
  const time = at === undefined ? '-' : new Date(at).toISOString();
  return [id, crashed ? 'crashed' : why, time, address, zone].map((text) => plainText(text, MAX_COLUMN_CHARS));
}

async function watch({ args, connection, options, print, note, json, style }: CommandCall<object>): Promise<number> {
  await using cluster = await connection.cluster(args[0]!);
  cluster.on('error', (error) => note(`tenure: ${explainError(error, connection).message}`));
  for await (const change of cluster.watch({ signal: terminationSignal() })) {
    if (options.json) json({ at: Date.now(), ...change });
    else print(`${style.dim(new Date().toISOString())}  ${changeLine(change)}`);
  }
  return EXIT.done;
}

const changeLine = ({ what, member, why, crashed }: MemberChange): string =>
  [
    what.padEnd('changed'.length),
    plainText(member.id, MAX_COLUMN_CHARS),
    what === 'left' ? (crashed ? 'crashed' : (why ?? '')) : detailsOf(member).join('  '),
  ]
    .join('  ')
    .trimEnd();

const detailsOf = ({ status, address, zone, metadata }: Member): string[] =>
  [status, address ?? '', zone ?? '', ...pairs(metadata)]
    .filter(Boolean)
    .map((text) => plainText(text, MAX_COLUMN_CHARS));

const pairs = (metadata: Member['metadata']): string[] =>
  Object.entries(metadata).map(([name, value]) => `${name}=${value}`);

function row({ id, status, address, zone, joinedAt, metadata }: Member): string[] {
  const texts = [id, status, address ?? '-', zone ?? '-'].map((text) => plainText(text, MAX_COLUMN_CHARS));
  return [
    ...texts,
    formatDuration(Math.max(0, Date.now() - joinedAt)),
    plainText(pairs(metadata).join(' '), MAX_COLUMN_CHARS),
  ];
}
