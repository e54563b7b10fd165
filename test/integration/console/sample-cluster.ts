/** A sample cluster with every status, hostile names, moving lanes and an unreadable pool. */
import type { ClusterView, PoolView } from '../../../lib/console/cluster-view.js';

/** Markup that a process could put in its id or metadata. */
export const HOSTILE = '<img src=x onerror="document.title=`taken`">';

const LANES = 64;

/** @param turn each value reassigns some lanes */
export function sampleCluster(turn = 0): ClusterView {
  const now = Date.now();
  const member = (id: string, zone: string | undefined, more: Partial<ClusterView['members'][number]> = {}) => ({
    ...({ id, zone, incarnation: id, status: 'up', address: '10.0.0.7:8080', metadata: {}, isSilent: false } as const),
    joinedAt: now - 3_600_000,
    ...more,
  });
  return {
    name: 'shop',
    readAt: now,
    members: [
      member('web-1', 'eu-west-1a'),
      member('web-2', 'eu-west-1a', { status: 'draining' }),
      member('a-worker-whose-name-is-as-long-as-names-may-be-0123456789abcdef', 'eu-west-1b', { isSilent: true }),
      member('web-4', 'eu-west-1b', { status: 'down', why: 'its disk is full' }),
      member('web-5', 'eu-west-1b', { status: 'starting', address: undefined }),
      member(HOSTILE, HOSTILE, { address: HOSTILE }),
      member('alone', undefined),
    ],
    departures: {
      value: [
        { member: member(HOSTILE, undefined), why: 'expired', crashed: true, at: now - 5_000 },
        { member: member('web-8', undefined), why: 'left', crashed: false, at: now - 6_000 },
        { member: member('web-7', undefined), why: 'expired', crashed: false, at: now - 3_600_000 },
        { member: member('web-6', undefined), why: 'expired', crashed: false, at: undefined },
      ],
    },
    unreadable: 1,
    registrar: { id: 'web-1', since: now - 60_000 },
    brake: true,
    pools: [pool(turn, now), { name: 'stuck', lanes: [], trouble: HOSTILE }],
  };
}

function pool(turn: number, now: number): PoolView {
  const workers = ['web-1', 'web-2', HOSTILE];
  const lanes = Array.from({ length: LANES }, (_, number) => ({
    number,
    owner: number % 30 === 17 ? undefined : workers[(number + (number < 8 ? turn : 0)) % 3],
    isMoving: number % 20 === 7,
    isFailing: number === 9,
    isHung: false,
    open: number,
    isMore: number === 63,
    oldestMs: number * 100,
  }));
  return { name: 'invoices', leader: { id: 'web-2', since: now - 10_000 }, lanes };
}
