/**
 * The models' mutants, each of which omits one rule. They share their numbers with the simulator's mutants; 101 to 115,
 * 1752 and 1760 exist only here. Spin must catch each within its bounds, and Quint's random traces where they can.
 */

/** Spin's models: the election, the movement of a lane between workers, the claims on a task, and gateways appending to a cell's log. */
export type Model = 'tenure.pml' | 'lanes.pml' | 'claims.pml' | 'cell.pml';

/** The bounds of a Spin run, as the model's macros. */
export type Bounds = Readonly<Record<string, number>>;

/** The shortest leases in which every rule still matters. */
const SHORT: Bounds = { LEASE_A: 2, LEASE_B: 2 };
const UNEQUAL: Bounds = { LEASE_A: 2, LEASE_B: 3 };
const PLAIN: Bounds = { ...SHORT, REQUESTS: 4, FAULTS: 1 };
const NOTIFIED: Bounds = { ...PLAIN, NOTICES: 1 };
const REVOKED: Bounds = { ...PLAIN, REVOKES: 1 };
const CHALLENGED: Bounds = { ...PLAIN, CHALLENGES: 1 };
const CLONED: Bounds = { ...PLAIN, CLONES: 1 };
const PROVED: Bounds = { ...PLAIN, PROOFS: 1 };
const PROVED_CLONE: Bounds = { ...PROVED, FAULTS: 0, CLONES: 1 };
const EXTENDED: Bounds = { ...PLAIN, REQUESTS: 3, EXTENDS: 1 };
const TIMED_BACKUP: Bounds = { ...EXTENDED, FAULTS: 0, NOTICES: 1 };
/** In a lease of two ticks, a renewal is never later than the heartbeat before it by the holder's clock. */
const LONG_BACKUP: Bounds = { ...EXTENDED, FAULTS: 0, LEASE_A: 3, LEASE_B: 3 };
/** Two terms that each end in a pause, so that a copy of the first resume can meet the second pause. */
const PAUSED: Bounds = { ...PLAIN, PAUSES: 2 };
const LANES: Bounds = { LEASE: 2, REVISIONS: 4 };
/** The bounds of the lane model. */
const lanes = (number: number, name: string, more: Bounds = {}): ModelMutant => {
  return { number, name, spin: { ...LANES, ...more }, model: 'lanes.pml', quint: 'not modelled' };
};

const claims = (number: number, name: string): ModelMutant => {
  return { number, name, spin: { CLAIMS: 2 }, model: 'claims.pml', quint: 'not modelled' };
};

const CELL: Bounds = { SLOTS: 3, MOVES: 1 };
const cell = (number: number, name: string): ModelMutant => {
  return { number, name, spin: CELL, model: 'cell.pml', quint: 'not modelled' };
};

export interface ModelMutant {
  readonly number: number;
  readonly name: string;
  /** The bounds within which Spin catches it, if its model can express it. */
  readonly spin: Bounds | 'not modelled';
  /** Default: the election. */
  readonly model?: Model;
  /** When Quint's random traces must catch it: by default, only nightly, or never. */
  readonly quint: 'default' | 'nightly' | 'missed' | 'not modelled';
}

export const MUTANTS: readonly ModelMutant[] = [
  { number: 1, name: 'renew without condition', spin: PLAIN, quint: 'default' },
  { number: 2, name: 'renew that may lower or repeat a version', spin: PLAIN, quint: 'default' },
  { number: 3, name: 'no drift margin', spin: PLAIN, quint: 'missed' },
  { number: 4, name: 'takeover compares the term only', spin: PLAIN, quint: 'nightly' },
  { number: 5, name: 'release deletes the record', spin: PLAIN, quint: 'default' },
  { number: 6, name: 'after an unknown outcome the lease counts from the read-back', spin: PLAIN, quint: 'missed' },
  { number: 7, name: 'takeover keeps the term', spin: PLAIN, quint: 'default' },
  { number: 8, name: 'expiry watched by holder, not by version', spin: PLAIN, quint: 'nightly' },
  { number: 9, name: 'fenced write without condition', spin: { ...PLAIN, WORKS: 1 }, quint: 'nightly' },
  { number: 11, name: 'observation stamped when the read was sent', spin: PLAIN, quint: 'nightly' },
  { number: 12, name: "release compares the holder's name only", spin: { ...PLAIN, REQUESTS: 5 }, quint: 'nightly' },
  { number: 14, name: 'unknown renewal taken for success', spin: PLAIN, quint: 'missed' },
  { number: 15, name: 'lease counted from the last attempt of the SDK', spin: PLAIN, quint: 'not modelled' },
  { number: 16, name: 'lease counted from the reply', spin: PLAIN, quint: 'missed' },
  { number: 17, name: 'a restarted process trusts its own name in the record', spin: PLAIN, quint: 'nightly' },
  {
    number: 19,
    name: "standby waits its own lease time, not the record's",
    spin: { ...PLAIN, ...UNEQUAL },
    quint: 'not modelled',
  },
  { number: 26, name: 'a resigned node re-adopts its own version', spin: { ...PLAIN, FAULTS: 2 }, quint: 'nightly' },
  { number: 27, name: 'the expiry timer of an old version expires the lease', spin: NOTIFIED, quint: 'nightly' },
  { number: 33, name: 'fence raised after the work began', spin: PLAIN, quint: 'default' },
  {
    number: 35,
    name: 'a rejected retry counts as applied by its owner token and counter alone',
    spin: REVOKED,
    quint: 'nightly',
  },
  { number: 36, name: 'acquire at once after a revoke without proof of death', spin: REVOKED, quint: 'nightly' },
  { number: 47, name: '`assertHeld()` passes after a release was sent', spin: PLAIN, quint: 'nightly' },
  {
    number: 49,
    name: "a handed-over lease counts the successor's longer duration",
    spin: { ...UNEQUAL, REQUESTS: 5, FAULTS: 0, CHALLENGES: 1 },
    quint: 'missed',
  },
  {
    number: 103,
    name: 'a successor leads before its own first renewal',
    spin: { ...PLAIN, REQUESTS: 5, CHALLENGES: 1 },
    quint: 'missed',
  },
  { number: 104, name: 'renewals do not compare the write nonce', spin: CLONED, quint: 'nightly' },
  { number: 105, name: "the fence's write nonce is not compared", spin: CLONED, quint: 'nightly' },
  { number: 106, name: 'nonces come from memory, so two clones draw the same', spin: CLONED, quint: 'nightly' },
  { number: 107, name: "a clone's write is taken for one's own lost reply", spin: CLONED, quint: 'default' },
  { number: 108, name: 'withdraw without condition', spin: { ...CHALLENGED, CHALLENGES: 2 }, quint: 'default' },
  { number: 109, name: 'a candidate leaves, and its challenge stays', spin: CHALLENGED, quint: 'default' },
  { number: 110, name: 'only the last nonce seen is recognised', spin: 'not modelled', quint: 'default' },
  {
    number: 111,
    name: 'an older proclamation is tried again over a newer one',
    spin: 'not modelled',
    quint: 'default',
  },
  { number: 112, name: 'a candidate replaces an equal challenger', spin: 'not modelled', quint: 'default' },
  { number: 113, name: 'a claim takes the place of an earlier one', spin: 'not modelled', quint: 'default' },
  { number: 114, name: 'a candidate leaves with what it has won', spin: CHALLENGED, quint: 'nightly' },
  { number: 115, name: 'a claim is recognised though it was renewed', spin: 'not modelled', quint: 'default' },
  {
    number: 116,
    name: 'an expiry timer is authenticated by the publicly readable nonce',
    spin: NOTIFIED,
    quint: 'missed',
  },
  { number: 410, name: 'a secret is not compared with the owner token', spin: PROVED, quint: 'not modelled' },
  {
    number: 411,
    name: 'an acquisition by proof does not compare the heartbeat counter',
    spin: PROVED_CLONE,
    quint: 'not modelled',
  },
  {
    number: 412,
    name: 'the fence is raised together with an acquisition by proof',
    spin: PROVED_CLONE,
    quint: 'not modelled',
  },
  {
    number: 413,
    name: 'a challenger takes over by proof although its challenge is gone',
    spin: { ...PROVED, REQUESTS: 3, CHALLENGES: 1 },
    quint: 'not modelled',
  },
  { number: 1750, name: 'extend without condition', spin: EXTENDED, quint: 'default' },
  { number: 1751, name: 'extend keeps the heartbeat counter', spin: EXTENDED, quint: 'default' },
  { number: 1752, name: "a backup's heartbeat counts from the reply", spin: EXTENDED, quint: 'not modelled' },
  {
    number: 1753,
    name: "a backup's heartbeat is taken for a duplicate of the holder's",
    spin: LONG_BACKUP,
    quint: 'missed',
  },
  {
    number: 1760,
    name: "the expiry timer of a lost renewal fits a backup's heartbeat with the same counter",
    spin: TIMED_BACKUP,
    quint: 'not modelled',
  },
  { number: 1870, name: 'a pause keeps format 1', spin: PAUSED, quint: 'default' },
  { number: 1871, name: 'a resume does not compare the term', spin: PAUSED, quint: 'default' },
  { number: 1872, name: 'a resume keeps the heartbeat counter', spin: PAUSED, quint: 'default' },
  lanes(170, 'one plan revokes a lane and reassigns it'),
  lanes(171, 'a worker acknowledges a revoke before it has stopped'),
  lanes(175, 'the token of a lane is the term of the leader'),
  lanes(176, 'a read that shows a lane as revoked still extends it'),
  lanes(177, 'a new leader does not wait for a lease of its own'),
  lanes(178, 'a plan replaces one that its leader has not seen'),
  lanes(189, 'a fenced write of a worker compares no token', { WRITES: 1 }),
  lanes(194, "a worker counts its lane's lease from the reply"),
  claims(180, 'a former claimant can end a task'),
  claims(471, 'the claim of a listed worker is taken over'),
  claims(472, 'a claim is taken over on a plan that was read before the claim'),
  claims(473, 'the token does not rise when a worker is lost'),
  claims(475, 'a worker is removed before its membership has ended'),
  claims(482, "a worker adopts the pool's token without checking its claim"),
  cell(301, "a cell's slot is written without a condition"),
  cell(305, 'a batch that is written twice takes effect twice'),
  cell(306, 'a write without an answer is taken for done'),
  cell(318, 'a gateway writes for a session that has moved'),
  cell(521, 'the writer gives a forwarded batch the next sequence number'),
  cell(522, 'a forwarded batch is taken for done'),
  cell(351, 'a batch without a reply is resent under a new number'),
];

/** Bounds within which Spin searches the correct model exhaustively. */
export interface Configuration {
  readonly name: string;
  readonly bounds: Bounds;
  /** Default: the election. */
  readonly model?: Model;
  /** Log2 of the hash table's size, chosen so that collisions are rare. */
  readonly slots: number;
}

/** The default configurations, longest first so that no core is idle at the end. */
export const FOR_CI: readonly Configuration[] = [
  { name: 'a challenge, unequal leases', bounds: { ...CHALLENGED, ...UNEQUAL }, slots: 24 },
  { name: 'expiry timers', bounds: NOTIFIED, slots: 25 },
  { name: 'a proof and a revoke', bounds: { ...PROVED, REQUESTS: 3, REVOKES: 1 }, slots: 24 },
  { name: 'a proof and a clone', bounds: PROVED_CLONE, slots: 24 },
  { name: 'a proof and a challenge', bounds: { ...PROVED, REQUESTS: 3, CHALLENGES: 1 }, slots: 24 },
  { name: 'a backup and a revoke', bounds: { ...EXTENDED, REVOKES: 1 }, slots: 24 },
  { name: 'a backup and a challenge', bounds: { ...EXTENDED, FAULTS: 0, CHALLENGES: 1, PROOFS: 1 }, slots: 24 },
  { name: 'a backup and expiry timers', bounds: TIMED_BACKUP, slots: 24 },
  { name: 'a backup and leases of three ticks', bounds: LONG_BACKUP, slots: 24 },
  { name: 'two pauses', bounds: PAUSED, slots: 24 },
  { name: 'a pause, a proof and a revoke', bounds: { ...PROVED, REQUESTS: 3, PAUSES: 1, REVOKES: 1 }, slots: 24 },
  { name: 'a clone', bounds: CLONED, slots: 24 },
  { name: 'a revoke', bounds: REVOKED, slots: 24 },
  { name: 'fenced writes', bounds: { ...PLAIN, WORKS: 1 }, slots: 24 },
  { name: 'two leaders and their heartbeats', bounds: { ...PLAIN, REQUESTS: 5 }, slots: 24 },
  { name: 'two faults', bounds: { ...PLAIN, FAULTS: 2 }, slots: 24 },
  { name: 'two challenges', bounds: { ...CHALLENGED, REQUESTS: 3, CHALLENGES: 2 }, slots: 24 },
  { name: 'the log of a cell', model: 'cell.pml', bounds: CELL, slots: 24 },
  { name: 'lanes', model: 'lanes.pml', bounds: { LEASE: 3, REVISIONS: 6 }, slots: 24 },
  { name: 'lanes and fenced writes', model: 'lanes.pml', bounds: { ...LANES, WRITES: 1 }, slots: 24 },
  { name: 'the claims on a task', model: 'claims.pml', bounds: { CLAIMS: 3 }, slots: 24 },
  { name: 'leases of three ticks', bounds: { ...PLAIN, LEASE_A: 3, LEASE_B: 3 }, slots: 24 },
];

/** The additional configurations of `--nightly`. */
export const FOR_NIGHT: readonly Configuration[] = [
  { name: 'a revoke and two faults', bounds: { ...REVOKED, FAULTS: 2 }, slots: 27 },
  { name: 'a clone and two faults', bounds: { ...CLONED, FAULTS: 2 }, slots: 26 },
  {
    name: 'a proof, a challenge and unequal leases',
    bounds: { ...PROVED, ...UNEQUAL, FAULTS: 0, CHALLENGES: 1 },
    slots: 25,
  },
  { name: 'a proof, a clone and a fault', bounds: { ...PROVED, CLONES: 1 }, slots: 26 },
  { name: 'five requests and two faults', bounds: { ...PLAIN, REQUESTS: 5, FAULTS: 2 }, slots: 27 },
  { name: 'a challenge, five requests', bounds: { ...PLAIN, REQUESTS: 5, CHALLENGES: 1 }, slots: 26 },
];
