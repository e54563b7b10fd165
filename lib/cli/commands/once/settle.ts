/** `tenure once resolve|forget`: an operator ends an unknown outcome. */
import { type Command, Option } from 'commander';
import { Limiter } from '../../../base/limiter.js';
import { parseTypedResult } from '../../../recipes/once/json.js';
import type { CommandCall, ToAction } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, usage } from '../../failure.js';
import { termOf } from '../election/revoke.js';
import { checkLockName, jsonKeyOption, type LockFlags } from '../lock/lock-argument.js';
import { type ListedKey, readKeyList } from './key-list.js';
import { commandOn, idOf, onceOf, titleOf } from './keys.js';

interface SettleFlags extends LockFlags {
  readonly token?: string;
  readonly yes?: boolean;
}

interface ForgetFlags extends SettleFlags {
  readonly done?: boolean;
  readonly file?: string;
}

const TOKEN = "the try's token, as shown by `tenure once status`";
const WAITS = 'It waits out the lease of a crashed runner. Exits with 6 if a try is running, or has changed meanwhile.';
/** Each key of a list may have to wait out a lease, so many wait together, and each reads seldom. */
const KEYS_AT_ONCE = 100;
const LIST_POLL_MS = 5_000;

export function registerOnceSettling(once: Command, toAction: ToAction): void {
  once
    .command('resolve')
    .summary('store the result of work whose outcome is unknown')
    .description(`Stores the result that you have looked up. Later callers get it, and do not run the work. ${WAITS}`)
    .argument('<name>', 'the kind of work')
    .argument('<key>', 'the piece of work')
    .addOption(jsonKeyOption())
    .requiredOption('--token <number>', TOKEN)
    .requiredOption('--result <json>', 'the result as JSON; null for a command of `tenure once run`')
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure once resolve charges order-17 --token 1767225600000 --result '{"charge":"ch_42"}'`,
    )
    .action(toAction(resolve));
  once
    .command('forget')
    .summary('let the work of a key run again')
    .description(
      `Forgets an unknown outcome. Check first that the work had no effect, and that its process has ended. ${WAITS}`,
    )
    .argument('<name>', 'the kind of work')
    .argument('[key]', 'the piece of work; required without --file')
    .addOption(jsonKeyOption())
    .option('--token <number>', `${TOKEN}; required with a key`)
    .option('--done', 'forget a result instead, as after restoring the database')
    .addOption(
      new Option(
        '--file <path>',
        'forget the keys in this output of `tenure once ls --unknown --json`, or with - in standard input',
      ).conflicts(['token', 'done', 'jsonKey']),
    )
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure once forget charges order-17 --token 1767225600000
  $ tenure once forget charges --file unknown.json`,
    )
    .action(toAction(forget));
}

function tryOf(call: CommandCall<SettleFlags>): ListedKey {
  const id = idOf(call);
  const { token } = call.options;
  const shownBy = commandOn(call.options, id, 'status');
  if (token === undefined) throw usage(`Expected --token, so that no later try is changed. This shows it: ${shownBy}`);
  return { ...id, token: termOf(token, '--token', shownBy) };
}

async function resolve(call: CommandCall<SettleFlags & { readonly result: string }>): Promise<number> {
  const { token, ...id } = tryOf(call);
  const result = parseTypedResult(call.options.result);
  if (!(await isWanted(call, 'Resolving', `Store this result for ${titleOf(id)}? Its work will not run again.`)))
    return EXIT.failed;
  const isChanged = await onceOf(call, id).resolve({ token }, result);
  return report(call, { ...id, token }, isChanged && 'resolved');
}

async function forget(call: CommandCall<ForgetFlags>): Promise<number> {
  const { args, options } = call;
  if (options.file !== undefined && args[1] !== undefined)
    throw usage('A key and --file exclude each other: give one.');
  const keys = options.file === undefined ? [tryOf(call)] : await readKeyList(options.file, checkLockName(args[0]));
  if (keys.length === 0) {
    call.note('The list has no keys.');
    return EXIT.done;
  }
  const subject = keys.length === 1 ? titleOf(keys[0]!) : `${keys.length} keys of ${args[0]}`;
  if (!(await isWanted(call, 'Forgetting', `Forget ${subject}? The next caller runs the work again.`)))
    return EXIT.failed;
  const state = options.done ? 'done' : 'unknown';
  const limiter = new Limiter(KEYS_AT_ONCE);
  const pace = keys.length > 1 ? { pollMs: LIST_POLL_MS } : {};
  const forgetOne = async ({ token, ...id }: ListedKey): Promise<number> =>
    report(call, { ...id, token }, (await onceOf(call, { ...id, ...pace }).forget({ state, token })) && 'forgotten');
  // Every key is reported, also if another has failed.
  const ends = await Promise.allSettled(keys.map((key) => limiter.run(() => forgetOne(key))));
  const failure = ends.find((end) => end.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
  return ends.every((end) => end.status === 'fulfilled' && end.value === EXIT.done) ? EXIT.done : EXIT.conflict;
}

async function isWanted({ options, note }: CommandCall<SettleFlags>, step: string, question: string): Promise<boolean> {
  if (options.yes || (await confirmed(step, question))) return true;
  note('Cancelled.');
  return false;
}

const EFFECTS = {
  resolved: 'Later callers get this result.',
  forgotten: 'The next caller runs the work.',
} as const;

/** @param outcome false if nothing was changed */
async function report(
  call: CommandCall<ForgetFlags>,
  key: ListedKey,
  outcome: keyof typeof EFFECTS | false,
): Promise<number> {
  const { options, connection, print, note, json } = call;
  const { token, ...id } = key;
  if (options.json) json({ outcome: outcome || 'unchanged', ...key });
  else if (outcome) print(`The ${titleOf(id)} is ${outcome}. ${EFFECTS[outcome]}`);
  else {
    const now = await onceOf(call, id).status();
    const state = now === undefined ? `has no try in ${connection.title}` : `is ${now.state}, with token ${now.token}`;
    note(`Nothing was changed for token ${token}: the ${titleOf(id)} ${state}.`);
    if (now?.state === 'done' && now.token === token && !options.done)
      note('To discard its result and let the work run again, use `forget` with --done.');
  }
  return outcome ? EXIT.done : EXIT.conflict;
}
