/**
 * The events of a cluster: its joins and leaves, read from the slots of its log in the table's stream, and the brake. The bus promises
 * no order and may deliver twice, so each join and leave carries its cursor.
 */
import * as z from 'zod/mini';
import { show } from '../base/errors.js';
import { type Change, changesIn, cursorAfter } from '../cluster/changes.js';
import type { Item } from '../dynamo/item.js';
import { slotOf } from '../log/dynamodb.js';
import { CLUSTER_EVENTS, type ClusterEventType } from '../names/cluster-events.js';
import { described } from './described.js';

const COMMON = {
  format: described(z.literal(1), 'The format of this detail. A change that breaks readers raises it.'),
  cluster: described(z.string(), 'The cluster.'),
  at: described(z.number(), 'When it was written, epoch ms.'),
};

const MEMBER = {
  ...COMMON,
  cursor: described(
    z.int().check(z.minimum(1)),
    'Order events by it; an equal one is the same event again. `Cluster.watch({ from })` goes on after it.',
  ),
  member: z.object({
    id: described(z.string(), 'The name of the process.'),
    incarnation: described(z.string(), 'Drawn for this registration, and never used again.'),
    joinedAt: described(z.number(), 'When it joined, epoch ms by its own clock.'),
    status: z.enum(['starting', 'up', 'draining', 'down']),
    address: described(z.optional(z.string()), 'How callers reach it.'),
    zone: z.optional(z.string()),
    metadata: z.record(z.string(), z.string()),
  }),
};

/** The details by detail-type. Readers must accept fields that they do not know: fields may be added. */
export const CLUSTER_EVENT_SCHEMAS = {
  'Member Joined': z.object(MEMBER),
  'Member Left': z.object({
    ...MEMBER,
    why: described(
      z.optional(z.enum(['left', 'expired', 'superseded'])),
      'It said so (left), its lease ran out or its task has stopped (expired), or a later registration has its id (superseded).',
    ),
  }),
  'Brake On': z.object({
    ...COMMON,
    silent: described(z.int().check(z.minimum(0)), 'So many members are silent.'),
    members: described(z.int().check(z.minimum(0)), 'So many members there are, the silent ones among them.'),
  }),
} as const satisfies Record<ClusterEventType, z.ZodMiniType>;

/** A join or a leave, as it goes on the bus. */
export interface MemberEvent {
  readonly type: 'Member Joined' | 'Member Left';
  readonly detail: z.infer<(typeof CLUSTER_EVENT_SCHEMAS)['Member Left']>;
}

/** The part of a stream record that is read. */
interface StreamRecord {
  readonly dynamodb?: {
    /** Epoch seconds. */
    readonly ApproximateCreationDateTime?: number;
    readonly Keys?: { readonly pk?: { readonly S?: string } };
    readonly NewImage?: Item;
  };
}

/** The cluster to whose partition a stream record belongs, if it is one of a cluster. */
export function clusterOf(record: unknown): string | undefined {
  const key = (record as StreamRecord | null)?.dynamodb?.Keys?.pk?.S;
  return key?.startsWith('cluster#') ? key.slice('cluster#'.length) : undefined;
}

/** Reads the record of a slot of this cluster's log, or says what was expected and what came. */
export async function memberEventsOf(
  cluster: string,
  { dynamodb: { NewImage = {}, ApproximateCreationDateTime: seconds } = {} }: StreamRecord,
): Promise<{ readonly events: readonly MemberEvent[] } | { readonly malformed: string }> {
  try {
    const slot = await slotOf(`cluster ${show(cluster)}`, decoded(NewImage));
    const events = changesIn(cluster, slot).flatMap((change, place) => {
      const at = seconds === undefined ? change.member.joinedAt : Math.round(seconds * 1000);
      return eventOf(change, { format: 1, cluster, at, cursor: cursorAfter(slot.slot, place) });
    });
    return { events };
  } catch (error) {
    return { malformed: (error as Error).message };
  }
}

/** What a member says else of itself is no event. */
function eventOf({ what, member, why }: Change, common: Omit<MemberEvent['detail'], 'member' | 'why'>): MemberEvent[] {
  if (what === 'changed') return [];
  return [{ type: CLUSTER_EVENTS[what], detail: { ...common, member, ...(why !== undefined && { why }) } }];
}

/** In the events of a stream, Lambda gives bytes as base64. */
function decoded(item: Item): Item {
  const B = (item.body as { B?: unknown } | undefined)?.B;
  return typeof B === 'string' ? { ...item, body: { B: Buffer.from(B, 'base64') } } : item;
}
