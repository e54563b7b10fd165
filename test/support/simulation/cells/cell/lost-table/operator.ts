/** An operator who runs `tenure cell repair`, does what its messages say, and checks what they claim. */
import { isTenureError } from '../../../../../../lib/base/errors.js';
import { CellRepair, repairHead } from '../../../../../../lib/cells/cell/recovery/repair.js';
import { pendingRescues } from '../../../../../../lib/cells/cell/recovery/rescue.js';
import { identityOf, readIdentity, writeIdentity } from '../../../../../../lib/cells/cell/storage/identity.js';
import { commandPace } from '../../../../../../lib/cells/cell/writing/command-pace.js';
import { repairOrContinue } from '../../../../../../lib/cli/commands/cell/lost-table.js';
import { discardState, statesAhead } from '../../../../../../lib/cli/commands/cell/saved-states.js';
import { Failure } from '../../../../../../lib/cli/failure.js';
import { must } from '../../../tasks/cluster/scenarios.js';
import type { LostTableSimulation } from './simulation.js';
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
  let said = '';
  for (let commands = 0; commands < MAX_COMMANDS; commands += 1) {
    const unseen = habits.isForgetful ? 0 : await unseenSkips(sim);
    const skip = unseen > 0 ? unseen + SMALL_SKIP : base;
    const caller: Caller = { ...sim.newCaller(), ...(killedAfter !== undefined && { writesLeft: killedAfter }) };
    killedAfter = undefined;
    said = await Promise.race([repair(sim, caller, from, skip), untilKilled(sim, caller)]);
    caller.host.alive = false;
    await checkClaims(sim, said);
    const [, flag, id] = /`tenure cell repair --(from|discard) (\S+)/.exec(said) ?? [];
    if (flag === 'from') from = id;
    else if (flag === 'discard') await discardState(sim.place, id!, commandPace(sim.clock));
    else if (/omit --from|no saved state/.test(said)) from = undefined;
    else if (/Choose a smaller --skip/.test(said)) base = SMALL_SKIP;
    else if (/stop the gateways that serve it, and run/.test(said))
      for (const { host } of sim.serving) host.alive = false;
    else if (/`tenure cell restore/.test(said) && (await restore(sim, unseen + SMALL_SKIP))) return said;
    else if (!/Killed|again\.$|`tenure cell restore/.test(said)) return said;
  }
  throw new Error(`the advice leads nowhere: ${said}`);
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

async function repair(
  sim: LostTableSimulation,
  caller: Caller,
  from: string | undefined,
  count: number,
): Promise<string> {
  const { clock } = caller.host;
  const { machine } = sim.protocol;
  const place = sim.placeOf(caller);
  const pace = commandPace(clock);
  const warnings: string[] = [];
  try {
    const { text } = await repairOrContinue({
      place,
      clock,
      pace,
      from,
      skip: { count, growsWithAge: count === DEFAULT_SKIP },
      machineOf: async () => machine,
      note() {},
      warn: (message) => void warnings.push(message),
      findLogs: async () =>
        sim.table.items.flatMap(({ pk, sk }) => (sk!.S === 'slot#00000' ? pk!.S!.split('#')[2]! : [])),
      async refuseIfServed() {
        const head = (await readIdentity(place))?.head;
        if (head !== undefined && (await new CellRepair(place, head, machine, pace, clock).isServed(() => {})))
          throw new Failure(
            'If this is the cell to discard, stop the gateways that serve it, and run the command again.',
          );
      },
      async repairInPlace() {
        const found = await repairHead(place, async () => undefined);
        if (found === undefined) throw new Failure('There is no cell.');
        const { damage, loss } = await new CellRepair(place, found.head, machine, pace, clock).repair(() => {});
        if (loss !== undefined) throw new Failure('The log has a gap.');
        return [...(found.wasDamaged ? ['The head item was missing.'] : []), ...damage];
      },
    });
    return [text, ...warnings].join(' ');
  } catch (error) {
    if (error instanceof Failure || isTenureError(error)) return error.message;
    throw error;
  }
}

/** The steps of `tenure cell restore`. Returns false if it refuses, or is cut off and says to run it again. */
async function restore(sim: LostTableSimulation, beyond: number): Promise<boolean> {
  const { history, place } = sim;
  if ((await statesAhead(place)).length > 0) return false;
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
