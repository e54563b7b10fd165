/** Mutants of the guardians' shipping code, one for each check. Those in `guardian.ts` patch the simulator's model. */
import { at, type Mutant } from './mutant.js';

const guardian = at('lib/election/guardian/exit-guardian.ts');
const others = at('lib/election/guardian/other-processes.ts');
const replacing = at('lib/election/guardian/replace-process.ts');
const program = at('lib/election/guardian/exit-program.ts');
const delivery = at('lib/election/guardian/delivery.ts');
const companion = at('lib/election/guardian/guardian-program.ts');
const proc = at('lib/base/proc.ts');

const testIn = (file: string) => (test: string) => ({ file, test });
const unit = testIn('test/unit/election/exit-guardian.test.ts');
const exit = testIn('test/integration/election/exit-guardian.test.ts');
const replaced = testIn('test/integration/election/exit-program.test.ts');
const guarded = testIn('test/integration/election/guardian.test.ts');

export const GUARDIAN_CODE_MUTANTS: readonly Mutant[] = [
  {
    number: 1820,
    name: 'the exit guardian releases although `process.emit` is patched',
    breaks: 'the release',
    patches: [guardian('if (isEmitPatched()) return PATCHED_EMIT;', '')],
    by: unit('prevents the release: a patched emit'),
  },
  {
    number: 1821,
    name: 'the exit guardian takes any `exit` event for an exit',
    breaks: 'the release',
    patches: [guardian('!this.#crash && !isOnStack(process.exit)', 'false')],
    by: unit('prevents the release: an event without an exit'),
  },
  {
    number: 1822,
    name: 'the exit guardian takes a handled exception for a crash',
    breaks: 'the release',
    patches: [guardian('isExceptionFatal() ?', 'true ?')],
    by: unit('prevents the release: an event after a handled exception'),
  },
  {
    number: 1823,
    name: 'the exit guardian releases before a later listener',
    breaks: 'the release',
    patches: [guardian("process.listeners('exit').at(-1) !== this.#onExit", 'false')],
    by: unit('prevents the release: a later listener'),
  },
  {
    number: 1824,
    name: 'the exit guardian releases beside a child',
    breaks: "sent: [ 'a' ]",
    patches: [guardian('if (hasOtherProcess()) return otherProcessText(currentSandbox());', '')],
    by: unit('the lease is left to expire for a child'),
  },
  {
    number: 1825,
    name: 'a process list that cannot be read counts as empty',
    breaks: "sent: [ 'a' ]",
    patches: [others(' || all.length === 0', '')],
    by: unit('the lease is left to expire for processes that cannot be listed'),
  },
  {
    number: 1826,
    name: 'a process counts as ended when its main thread has',
    breaks: "sent: [ 'a' ]",
    patches: [proc(" && field(20) === '1'", '')],
    by: unit('the lease is left to expire for a zombie whose other threads run'),
  },
  {
    number: 1827,
    name: 'the exit guardian releases a term that has just started',
    breaks: "sent: [ 'a' ]",
    patches: [guardian('performance.now() - since < MIN_TERM_MS', 'false')],
    by: unit('a new term does not inherit'),
  },
  {
    number: 1828,
    name: 'a thread sends the release beside another thread',
    breaks: 'a thread worked at the release',
    patches: [program('threadId === endedThreads + 1', 'true')],
    by: exit('does not release beside a thread outside Lambda'),
  },
  {
    number: 1829,
    name: "a function's process is not replaced, so its native work goes on",
    breaks: 'the new program',
    patches: [guardian('guarded(() => replaceProcess(due, this.#crash));', '')],
    by: unit('happens in Lambda'),
  },
  {
    number: 1830,
    name: 'the new program does not look for children again',
    breaks: 'releases beside a child',
    patches: [program('if (hasOtherProcessIn(sandbox))', 'if (false)')],
    by: replaced('it sends nothing beside a child'),
  },
  {
    number: 1831,
    name: 'a process is replaced outside Lambda',
    breaks: 'the process was replaced',
    patches: [replacing('isInLambda && ', '')],
    by: unit('prints the exception: outside Lambda'),
  },
  {
    number: 1832,
    name: 'a single executable is started again',
    breaks: 'the process was replaced',
    patches: [replacing('isNode && ', '')],
    by: unit('prints the exception: in a single executable'),
  },
  {
    number: 1833,
    name: 'a process is replaced against the permission model',
    breaks: 'the process was replaced',
    patches: [replacing('isPermitted && ', '')],
    by: unit('prints the exception: without the permission'),
  },
  {
    number: 1834,
    name: 'a worker thread tries to replace its process',
    breaks: 'the process was replaced',
    patches: [replacing(' && isMainThread', '')],
    by: unit('prints the exception: in a worker thread'),
  },
  {
    number: 1835,
    name: 'a process is replaced with orders that the kernel refuses',
    breaks: 'the process was replaced',
    patches: [replacing('> MAX_BYTES', '> Infinity')],
    by: unit('prints the exception: with orders that are too large'),
  },
  {
    number: 1836,
    name: 'a process is replaced with an executable that is gone',
    breaks: 'the process was replaced',
    patches: [replacing('accessSync(process.execPath, constants.X_OK);', '')],
    by: unit('prints the exception: without the executable'),
  },
  {
    number: 1837,
    name: 'a late reply to a release is ignored',
    breaks: 'the outcome',
    patches: [
      delivery(
        'Promise.race([responded, nextTry])',
        'Promise.race([settled.then(() => Promise.race([responded, pause(0)])), nextTry])',
      ),
    ],
    by: replaced('a reply that is slower'),
  },
  {
    number: 1838,
    name: 'a term that a clone still leads counts as ended',
    breaks: 'the outcome',
    patches: [delivery('holder !== undefined && Number(term.N) === ends.term', 'false')],
    by: replaced('a clone that leads on'),
  },
  {
    number: 1839,
    name: "another guardian's release counts as this one's",
    breaks: 'the outcome',
    patches: [delivery(' && isRetry', '')],
    by: replaced("a clone's guardian"),
  },
  {
    number: 1840,
    name: "a later term's crash counts as this release",
    breaks: 'the outcome',
    patches: [delivery('lastEnded === ends.term && ', '')],
    by: replaced('the crash of a later term'),
  },
  {
    number: 1841,
    name: "another holder's crash counts as this release",
    breaks: 'the outcome',
    patches: [delivery('previous?.S === ends.holder && ', '')],
    by: replaced('a restored table'),
  },
  {
    number: 1842,
    name: 'any end of the term counts as this release',
    breaks: 'the outcome',
    patches: [delivery(" && reason?.S === 'crashed'", '')],
    by: replaced("an operator's revocation"),
  },
  {
    number: 1843,
    name: 'the guardian process takes the end of its input for a death',
    breaks: 'releases for a live parent',
    patches: [companion('  if (process.ppid !== parent) {', '  if (process.ppid !== parent || inputEnded) {')],
    by: guarded('whose input has ended'),
  },
  {
    number: 1844,
    name: 'the guardian process takes a parent in another PID namespace for dead',
    breaks: 'releases for an invisible parent',
    patches: [companion('pidNamespace() !== process.argv[2]', 'false')],
    by: guarded('in another PID namespace'),
  },
  {
    number: 1845,
    name: "the guardian process releases without ending the command's group",
    breaks: 'the command ran at the release',
    patches: [companion('groups.size > 0 && killCommands()', 'false')],
    by: guarded("after the command's process group has ended"),
  },
];
