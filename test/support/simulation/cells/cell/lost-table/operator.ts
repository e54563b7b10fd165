/** An operator who runs `tenure cell repair`, does what its messages say, and checks what they claim. */
import { isTenureError } from '../../../../../../lib/base/errors.js';
import { precedes } from '../../../../../../lib/cells/cell/recovery/plan.js';
import { CellRepair, repairHead } from '../../../../../../lib/cells/cell/recovery/repair.js';
import { pendingRescues } from '../../../../../../lib/cells/cell/recovery/rescue.js';
import { type Site, surveyTable } from '../../../../../../lib/cells/cell/recovery/survey.js';
import { identityOf, readIdentity, writeIdentity } from '../../../../../../lib/cells/cell/storage/identity.js';
import { commandPace } from '../../../../../../lib/cells/cell/writing/command-pace.js';
import { type RepairJob, repairOrContinue } from '../../../../../../lib/cli/commands/cell/lost-table.js';
import { discardState, statesAhead } from '../../../../../../lib/cli/commands/cell/saved-states.js';
import { Failure } from '../../../../../../lib/cli/failure.js';
import { must } from '../../../tasks/cluster/scenarios.js';
import { type LostTableSimulation, tokensIn } from './simulation.js';
import type { Caller } from './table.js';

const DEFAULT_SKIP = 1_000_000_000;
const SMALL_SKIP = 1_000_000;
const MAX_COMMANDS = 12;
const KILLED = 'Killed.';

export interface Habits {
  readonly from?: string;
  /** The first command is killed after this many writes. */
  readonly killedAfter?: number;
  /** Does not know of earlier repairs and restores, and so never passes a larger `--skip`. */
  readonly isForgetful?: boolean;
}

/** Returns the output of the last command. */
export async function operate(sim: LostTableSimulation, habits: Habits = {}): Promise<string> {
  let { from, killedAfter } = habits;
  let base = DEFAULT_SKIP;
  let acceptsLoss = false;
  let said = '';
  for (let commands = 0; commands < MAX_COMMANDS; commands += 1) {
    const unseen = habits.isForgetful ? 0 : await unseenSkips(sim);
    const skip = unseen > 0 ? unseen + SMALL_SKIP : base;
    const caller: Caller = { ...sim.newCaller(), ...(killedAfter !== undefined && { writesLeft: killedAfter }) };
    killedAfter = undefined;
    said = await Promise.race([repair(sim, caller, { from, skip, acceptsLoss }), untilKilled(sim, caller)]);
    caller.host.alive = false;
    await checkClaims(sim, said);
    const [, discarded] = /`tenure cell repair --discard ([^\s`]+)/.exec(said) ?? [];
    if (said.includes('choose a command')) {
      from = await preferredState(sim, said);
      acceptsLoss = from === undefined;
    } else if (discarded !== undefined) await discardState(jobOf(sim, sim.newCaller(), { skip }, []), discarded);
    else if (/omit --from|no saved state/.test(said)) from = undefined;
    else if (/Choose a smaller --skip/.test(said)) base = SMALL_SKIP;
    else if (/stop the gateways that serve it, and run/.test(said))
      for (const { host } of sim.serving) host.alive = false;
    else if (/`tenure cell restore/.test(said)) {
      if (await restore(sim, unseen + SMALL_SKIP)) return said;
      acceptsLoss = false; // the refusal says to run a plain repair, which shows any state that was saved since
    } else if (!/Killed|again\.$/.test(said)) return said;
  }
  throw new Error(`the advice leads nowhere: ${said}`);
}

/** Of the states that are offered, the first one of a cell that continues the table's. After a restore, only its older states show that. */
async function preferredState(sim: LostTableSimulation, said: string): Promise<string | undefined> {
  const { cell, states } = await surveyTable(siteOf(sim, sim.newCaller()));
  const offered = states.filter(({ id }) => said.includes(`--from ${id}`));
  const ahead = new Set(states.filter((state) => cell && precedes(cell, state)).map(({ incarnation }) => incarnation));
  return cell && offered.find((state) => !cell.isUsed || ahead.has(state.incarnation))?.id;
}

/** The manual: `--skip` must include earlier skips that the table does not show. */
async function unseenSkips({ history, place }: LostTableSimulation): Promise<number> {
  const saved = (await pendingRescues(place)).map(({ provenance }) => provenance!.index);
  const unseen = history.highestIndex - Math.max(history.highestIndexHere, ...saved);
  return unseen > SMALL_SKIP / 2 ? unseen : 0;
}

async function untilKilled(sim: LostTableSimulation, { host }: Caller): Promise<string> {
  while (host.alive) await sim.wait(500);
  return KILLED;
}

interface Flags {
  readonly from?: string | undefined;
  readonly skip: number;
  readonly acceptsLoss?: boolean;
}

export async function repair(sim: LostTableSimulation, caller: Caller, flags: Flags): Promise<string> {
  const notes: string[] = [];
  try {
    const { text } = await repairOrContinue(jobOf(sim, caller, flags, notes));
    const hasConsent = flags.from !== undefined || flags.acceptsLoss === true;
    must(`no lease ends without consent: ${text}`, hasConsent || !text.includes('this was a restore'));
    return String(text);
  } catch (error) {
    if (error instanceof Failure || isTenureError(error)) return [...notes, error.message].join(' ');
    throw error;
  }
}

function siteOf(sim: LostTableSimulation, caller: Caller): Site {
  const { clock } = caller.host;
  const protocolOf: Site['protocolOf'] = async () => ({
    machine: sim.protocol.machine,
    contentOf: (state) => ({ keys: tokensIn(state).length, leases: state.sessions.size, index: state.index }),
  });
  return { place: sim.placeOf(caller), clock, pace: commandPace(clock), protocolOf };
}

function jobOf(
  sim: LostTableSimulation,
  caller: Caller,
  { from, skip, acceptsLoss }: Flags,
  notes: string[],
): RepairJob {
  const site = siteOf(sim, caller);
  const { place } = site;
  const { machine } = sim.protocol;
  return {
    ...site,
    from,
    skip,
    skipGrowsWithAge: skip === DEFAULT_SKIP,
    isDryRun: false,
    note: (line) => void notes.push(line),
    warn() {},
    consents: async () => acceptsLoss === true,
    command: (flags) => `tenure cell repair ${flags}`,
    guessHead: async () => undefined,
    findLogs: async () =>
      sim.table.items.flatMap(({ pk, sk }) => (sk!.S === 'slot#00000' ? pk!.S!.split('#')[2]! : [])),
    async refuseIfServed() {
      const head = (await readIdentity(place))?.head;
      if (head !== undefined && (await new CellRepair(site, head, machine).isServed(() => {})))
        throw new Failure(
          'If this is the cell to discard, stop the gateways that serve it, and run the command again.',
        );
    },
    async repairInPlace() {
      const found = await repairHead(place, async () => undefined);
      if (found === undefined) throw new Failure('There is no cell.');
      const { damage, loss } = await new CellRepair(site, found.head, machine).repair(() => {});
      if (loss !== undefined) throw new Failure('The log has a gap.');
      return [...(found.wasDamaged ? ['The head item was missing.'] : []), ...damage];
    },
  };
}

/** The steps of `tenure cell restore`. Returns false if it refuses, or is cut off and says to run it again. */
async function restore(sim: LostTableSimulation, beyond: number): Promise<boolean> {
  const { history, place } = sim;
  if ((await statesAhead(siteOf(sim, sim.newCaller()))).length > 0) return false;
  const caller = sim.newCaller();
  let onHangUp = () => {};
  const cell = await sim.open(caller, true, () => onHangUp());
  const { head } = (await readIdentity(place))!;
  const skip = Math.max(beyond, history.highestIndex - cell.index + SMALL_SKIP);
  const isRestored = await new Promise<boolean>((resolve) => {
    onHangUp = () => resolve(false);
    cell.submit({ do: 'restore', skip }, ({ ok }) => resolve(ok));
  });
  await cell.close();
  if (!isRestored) return false;
  await writeIdentity(place, await identityOf(place, head));
  history.onContinued(head.incarnation, head.incarnation);
  history.onLossAnnounced(await sim.inCell());
  return true;
}

async function checkClaims(sim: LostTableSimulation, said: string): Promise<void> {
  if (!said.startsWith('The cell continues')) return;
  const before = sim.history.beforeContinuation;
  const kept = await sim.inCell();
  if (said.includes('It has every write')) {
    const isExcepted = (token: string) => said.includes('Only a gateway that joined') && sim.isOfLateJoiner(token);
    const lost = before.filter((token) => !kept.has(token) && !isExcepted(token));
    must(`every claim is true, but ${lost} are lost: ${said}`, lost.length === 0);
  } else {
    const sessions = before.filter((token) => token.startsWith('session') && kept.has(token));
    must(`every claim is true, but ${sessions} go on: ${said}`, said.includes('have ended') && sessions.length === 0);
  }
  sim.history.onLossAnnounced(kept);
}

/** Checks that all writes which the table has before `follow`, in its cell or in a saved state, are still there after it. */
export async function keepingData<T>(sim: LostTableSimulation, follow: () => Promise<T>): Promise<T> {
  const inTable = async () => new Set([...(await sim.inCell()), ...(await sim.inSavedStates())]);
  const { tokens } = sim.history;
  const before = [...(await inTable())].filter((token) => token.startsWith('write') && tokens.has(token));
  const result = await follow();
  const after = await inTable();
  const lost = before.filter((token) => !after.has(token));
  must(`no advice loses data, but ${lost} are gone: ${result}`, lost.length === 0);
  return result;
}
