/** Opens the election or the lane that the first argument of `tenure checkpoint` names. */
import { show } from '../../../base/errors.js';
import { isElectionName } from '../../../base/option-checks.js';
import type { Election } from '../../../election/election.js';
import type { ElectionOptions } from '../../../election/options.js';
import type { LaneOperator } from '../../../tasks/workforce/index.js';
import type { CommandCall } from '../../command.js';
import { usage } from '../../failure.js';
import { withPool } from '../tasks/pool.js';

/** The owner of a checkpoint. */
export type Subject = { readonly name: string } & (
  | { readonly kind: 'election'; readonly operator: Election }
  | { readonly kind: 'lane'; readonly operator: LaneOperator }
);

const LANE = /^([^/]+\/[^/]+)\/(\d+)$/;
/** A lane's fence and checkpoint are stored under this name. A cluster's name may have dots, but a pool's may not. */
const LANE_FENCE = /^lane\.(.+)\.([\w-]+)\.(\d+)$/;

/** No election's name has a slash. */
export const namesLane = (name: string): boolean => name.includes('/');

/**
 * Closes the subject when `use` settles.
 * @param options apply only to an election
 * @throws Failure for a malformed lane, an unknown pool, or the name of a lane's fence
 */
export async function withSubject(
  call: CommandCall<object>,
  use: (subject: Subject) => Promise<number>,
  options: Partial<ElectionOptions> = {},
): Promise<number> {
  const name = call.args[0]!;
  if (namesLane(name)) {
    const [, title, number] = LANE.exec(name) ?? [];
    if (title === undefined)
      throw usage(`A lane must be named by its cluster, pool and number, as in shop/feed/3, but is ${show(name)}.`);
    return withPool({ ...call, args: [title] }, ({ pool }) =>
      use({ kind: 'lane', name, operator: pool.lane(Number(number)) }),
    );
  }
  await refuseLaneFence(call, name);
  await using election = call.connection.election(name, options);
  return await use({ kind: 'election', name, operator: election });
}

/** A term of an election with that name would raise the lane's fence, and so lock its owner out. */
async function refuseLaneFence({ connection }: CommandCall<object>, name: string): Promise<void> {
  const lane = LANE_FENCE.exec(name)?.slice(1).join('/');
  if (lane === undefined) return;
  if (isElectionName(name)) {
    await using election = connection.election(name);
    if (await exists(election)) return; // the user's own election has such a name
  }
  throw usage(`${show(name)} is the fence of a lane, not an election. Name the lane instead: ${lane}`);
}

/** A job exists before its first leader. */
export const exists = async (election: Election): Promise<boolean> =>
  (await election.leader()).term > 0 || (await election.jobStatus()) !== undefined;
