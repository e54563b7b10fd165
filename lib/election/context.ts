/** What every part of one election is given: its options, checked, and its effects on the world. */

import { type Clock, realClock } from '../base/clock.js';
import { Limiter } from '../base/limiter.js';
import { bad } from '../base/option-checks.js';
import { type Chance, realChance } from '../base/random.js';
import { type Lent, lendClient } from '../dynamo/client.js';
import { DynamoLeaseStore } from '../lease/dynamodb.js';
import { electionPlace, type Place } from '../lease/key.js';
import type { LeaseStore } from '../lease/store.js';
import { Emitter } from './events.js';
import { type Guardian, ProcessGuardian } from './guardian/guardian.js';
import type { ElectionOptions } from './options.js';
import { type ResolvedOptions, resolveOptions } from './options.js';
import { DynamoRosterStore, type RosterStore } from './roster/roster-store.js';
import { type ExpiryTimerSender, Notices } from './timers/expiry-timer.js';
import { sqsPost } from './timers/sqs-queue.js';
import { View } from './view.js';
import { type Datagrams, type Listener, UdpDatagrams } from './wake/datagrams.js';

/** The effects on the world, for simulations and tests that bring a store or a clock of their own. */
export interface Effects {
  /** Reads and writes the record and the fence. Default: the table. */
  readonly store: LeaseStore;
  /** The local clocks and timers. Default: this machine's. */
  readonly clock: Clock;
  /** Randomness: jitter, and the ids of attempts and writes. Default: the kernel's. */
  readonly chance: Chance;
  /** Takes the death notices to their queue. Default: made from `noticeQueueUrl`. */
  readonly post: ExpiryTimerSender;
  /** Vacates the office when this process has died. Default: a process beside it, with the option `guardian`. */
  readonly guardian: Guardian;
  /** Hints between candidates. Default: UDP. */
  readonly datagrams: Datagrams;
  /** Where the candidates that stand are listed. Default: the same table. */
  readonly roster: RosterStore;
}

/** Any of them; undefined stands for the default. */
export type GivenEffects = { readonly [E in keyof Effects]?: Effects[E] | undefined };

/** A store written for release 8c5b21f lacks two writes. Without `withdraw`, a challenge stays in the record. */
type AcceptedStore = Omit<LeaseStore, 'bury' | 'withdraw'> & Partial<Pick<LeaseStore, 'bury' | 'withdraw'>>;

/** {@link GivenEffects}, with a store written for any release. */
export type AcceptedEffects = Omit<GivenEffects, 'store'> & { readonly store?: AcceptedStore | undefined };

/** One election of one candidate. */
export interface Context
  extends Omit<ResolvedOptions, 'name' | 'id' | 'client' | 'sharedConnections' | 'noticeQueueUrl' | 'guardian'> {
  readonly election: string;
  /** The candidate's id. Drawn anew when this process turns out to be a clone. */
  id: string;
  /** Where the record is. */
  readonly place: Place;
  readonly store: AcceptedStore;
  readonly rosterStore: RosterStore | undefined;
  readonly gate: Limiter;
  readonly clock: Clock;
  readonly chance: Chance;
  readonly emitter: Emitter;
  readonly view: View;
  readonly notices: Notices;
  readonly guardian: Guardian | undefined;
  readonly datagrams: Datagrams;
  /** The other candidates that listen for hints, in the line of succession, as the roster has shown them. */
  readonly standbys: { listening: readonly Listener[]; allListen: boolean };
  /** Given back when the election is closed. */
  readonly lent: Lent | undefined;
}

/** @throws TenureError `BadOption` or `RecordTooLarge`: what was expected, what came, what to do */
export function contextOf(options: ElectionOptions, effects: AcceptedEffects): Context {
  const resolved = resolveOptions(options);
  const { name, client, sharedConnections, noticeQueueUrl, timings, tableName, succession } = resolved;
  const { requestTimeoutMs, leaseMs } = timings;
  // A store that is brought along needs no client.
  const lent =
    effects.store === undefined
      ? lendClient({ tableName, requestTimeoutMs, client, asGiven: sharedConnections })
      : undefined;
  const rosterStore = effects.roster ?? (lent && new DynamoRosterStore(lent.client, tableName, name));
  if (succession !== undefined && rosterStore === undefined) {
    throw bad('`effects.roster`', 'given beside `effects.store`, because `succession` is set', undefined);
  }
  const place = electionPlace(name);
  const clock = effects.clock ?? realClock;
  const chance = effects.chance ?? realChance;
  const emitter = new Emitter();
  const post = effects.post ?? (noticeQueueUrl === undefined ? undefined : sqsPost(noticeQueueUrl));
  const ofProcess = () => new ProcessGuardian({ election: name, tableName, leaseMs, client: lent?.sdk, emitter });
  void lent?.unfit.then((error) => error && emitter.emit('error', error));
  return {
    election: name,
    place,
    store: effects.store ?? new DynamoLeaseStore(lent!.client, tableName, place),
    rosterStore,
    gate: lent?.gate ?? new Limiter(),
    clock,
    chance,
    emitter,
    view: new View(name, clock, emitter),
    notices: new Notices(name, timings, emitter, chance, post),
    lent,
    ...resolved,
    standbys: { listening: [], allListen: false },
    datagrams: effects.datagrams ?? new UdpDatagrams(name, resolved.wake ?? {}),
    guardian: effects.guardian ?? (resolved.guardian ? ofProcess() : undefined),
  };
}
