/** What comes in and goes out for clusters and their pools of work, as `schemas.ts` has it for elections. */
import * as z from 'zod';
import { isPlain, PLAINLY } from '../../base/plain-text.js';
import {
  candidateId,
  inQuery,
  leaseMs,
  matching,
  milliseconds,
  ms,
  program,
  renewMs,
  waitMs,
  whole,
} from '../api/schemas.js';

const textOf = (most: number, what: string) => {
  const error = `a text of 1 to ${most} bytes ${PLAINLY}`;
  const fits = (text: string) => text !== '' && Buffer.byteLength(text) <= most && isPlain(text);
  return z.string({ error }).refine(fits, { error }).describe(what);
};

/** What stands in a path, by its name there. */
export const CLUSTER_PATH = {
  cluster: matching(/^[A-Za-z0-9._-]{1,56}$/, '1 to 56 letters, digits, `.`, `_` or `-`').describe('The cluster'),
  pool: matching(/^[A-Za-z0-9_-]{1,56}$/, '1 to 56 letters, digits, `_` or `-`').describe('The pool of work'),
  key: textOf(256, 'The key of the task'),
};

const status = z.enum(['starting', 'up', 'draining'], { error: 'starting, up or draining' });
const address = textOf(256, 'How callers reach it: `10.0.0.7:8080`');
const zone = textOf(256, 'Its availability zone, or any other group that callers may prefer');
const metadata = z.record(z.string(), z.string()).describe('Anything else, as text. With the others 256 bytes at most');
const contactMs = ms(100).describe('The program is dead if it has not asked for so long. Default: the lease');

const Details = {
  status: status.optional(),
  address: address.optional(),
  zone: zone.optional(),
  metadata: metadata.optional(),
};

export const MembersQuery = z.strictObject({
  status: z.enum(['starting', 'up', 'draining', 'down'], { error: 'starting, up, draining or down' }).optional(),
  zone: zone.optional(),
});
export const ChangesQuery = z.strictObject({
  after: inQuery(whole(0))
    .optional()
    .describe('The `after` of the last answer. Default: begin with the members that are there'),
  waitMs: inQuery(waitMs).optional().describe('How long to wait for a change. Default 0'),
});
export const DiscoverQuery = z.strictObject({
  zone: zone.optional().describe('Prefer members of this zone'),
  failed: textOf(64, 'The `incarnation` of a member that did not answer: it is left out for 10 s').optional(),
});
export const Join = z.strictObject({
  program,
  id: candidateId.optional().describe("The member's id. Default: host, process and a random part"),
  ...Details,
  leaseMs: leaseMs
    .optional()
    .describe('After how long without a heartbeat it counts as gone. Default 30000. The same for all members'),
  renewMs: renewMs.optional(),
  registrar: z.boolean().optional().describe('Whether it may keep the log of the cluster. Default true'),
  contactMs: contactMs.optional(),
});
export const MembershipQuery = z.strictObject({ program });
export const MemberSet = z.strictObject({ program, ...Details });
export const Leave = z.strictObject({ program });

export const Submit = z.strictObject({
  payload: z.unknown().describe('What the worker is given: any JSON of at most 8192 bytes'),
  key: textOf(256, 'Of each key there is one task. Default: a new one is drawn').optional(),
  group: textOf(256, 'Tasks of one group are run by one worker at a time').optional(),
  ordered: z.boolean().optional().describe('It begins when the earlier ordered tasks of its group have ended'),
  priority: whole(1, 3).optional().describe('The lower first. Default 2'),
  delayMs: whole(0).optional().describe('It is not begun before that'),
  maxTries: whole(1, 100).optional().describe('After so many failures it has failed for good. Default 5'),
  maxDeaths: whole(2, 100).optional().describe('It is dead when so many workers have died at it. Default 5'),
});
export const TaskQuery = z.strictObject({
  waitMs: inQuery(waitMs).optional().describe('How long to wait for its end. Default 0'),
});
export const Cancel = z.strictObject({});

const claim = textOf(64, 'The `claim` that the task was given with');
const ofClaim = { program, claim };
export const Claim = z.strictObject({
  program,
  waitMs: waitMs.optional().describe('How long to wait for a task. Default 0'),
});
export const ClaimQuery = z.strictObject(ofClaim);
export const Complete = z.strictObject({
  ...ofClaim,
  value: z.unknown().optional().describe('The result: any JSON of at most 8192 bytes'),
});
export const Fail = z.strictObject({
  ...ofClaim,
  error: z.string().optional().describe('Why: the first 400 characters are kept'),
});

const Member = z
  .strictObject({
    id: z.string(),
    incarnation: z.string().describe('Drawn for each registration, and never used again'),
    status: z.enum(['starting', 'up', 'draining', 'down']),
    address: z.string().optional(),
    zone: z.string().optional(),
    metadata: z.record(z.string(), z.string()),
    peersAt: z.string().optional().describe('Where its peers reach it by UDP'),
    joinedAt: z.number().describe('When it joined, epoch ms by its own clock'),
  })
  .meta({ id: 'Member' });

export const Members = z.strictObject({ cluster: z.string(), members: z.array(Member) }).meta({ id: 'Members' });

const Change = z
  .strictObject({
    what: z.enum(['joined', 'changed', 'left']),
    member: Member,
    why: z.enum(['left', 'expired', 'superseded']).optional().describe('Why it left'),
    gap: z.boolean().describe('It comes from comparing: members that came and went meanwhile are missing'),
  })
  .meta({ id: 'Change' });

export const Changes = z
  .strictObject({
    cluster: z.string(),
    changes: z.array(Change),
    after: z.int().optional().describe('Ask with it for what comes next. Absent if there is nothing yet: ask without'),
  })
  .meta({ id: 'Changes' });

export const Discovered = z
  .strictObject({ cluster: z.string(), member: Member.optional().describe('Absent if the cluster has no members') })
  .meta({ id: 'Discovered' });

export const MembershipState = z
  .strictObject({
    cluster: z.string(),
    id: z.string(),
    incarnation: z.string(),
    remainingMs: milliseconds.describe(
      'For so long it is surely a member, counted from **before this request was sent**; 0 while it has to join again',
    ),
    contactMs: z.int().describe('The program must ask again within this time'),
  })
  .meta({ id: 'Membership' });

export const Left = z.strictObject({ cluster: z.string(), left: z.literal(true) }).meta({ id: 'Left' });

export const Submitted = z
  .strictObject({
    key: z.string(),
    created: z.boolean().describe('False if there was a task of that key: that one stays as it is'),
  })
  .meta({ id: 'Submitted' });

export const TaskState = z
  .strictObject({
    key: z.string(),
    state: z.enum(['open', 'done', 'failed', 'dead', 'cancelled']),
    value: z.unknown().optional().describe('Its result, if it is done'),
    error: z.string().optional().describe('Why it failed last'),
    tries: z.int().describe('How often it has failed'),
  })
  .meta({ id: 'Task' });

export const Cancelled = z
  .strictObject({ key: z.string(), cancelled: z.boolean().describe('False if it had ended, or does not exist') })
  .meta({ id: 'Cancelled' });

const heldMs = milliseconds.describe(
  'For so long no other worker has it, counted from **before this request was sent**; 0 if it is lost',
);

export const Claimed = z
  .strictObject({
    task: z
      .strictObject({
        key: z.string(),
        claim: z.string().describe('Names this claim to the agent'),
        payload: z.unknown(),
        tries: z.int().describe('How often it has failed before'),
        token: z.int().describe('Rises whenever the task gets another worker: the fencing token'),
        remainingMs: heldMs,
      })
      .optional()
      .describe('Absent if there was none in time'),
  })
  .meta({ id: 'Claimed' });

export const ClaimState = z.strictObject({ key: z.string(), remainingMs: heldMs }).meta({ id: 'Claim' });

export const Ended = z
  .strictObject({
    key: z.string(),
    accepted: z.boolean().describe('False if the task was lost to another worker, or cancelled'),
  })
  .meta({ id: 'Ended' });

/** Every schema that the document names. */
export const NAMED_OF_CLUSTERS = {
  Member,
  Members,
  Change,
  Changes,
  Discovered,
  MembershipState,
  Left,
  Submitted,
  TaskState,
  Cancelled,
  Claimed,
  ClaimState,
  Ended,
};
