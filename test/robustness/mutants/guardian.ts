/** Known-bad variants of the guardian, of what it writes, and of the datagrams that wake standbys. */
import { at, type Mutant } from './mutant.js';

const guardian = at('lib/simulation/election/guardian.ts');
const LOOK = 'if (this.parent.alive) return;';
const table = at('lib/simulation/election/table.ts');
const BURY = "mine(r, office, marks) ? { ...vacated(r, 'revoked', at), reason: 'crashed'";
const writes = at('lib/lease/writes.ts');
const acquisition = at('lib/election/campaign/acquisition.ts');
const roster = at('lib/election/roster/roster.ts');

const HANDED_LATE = 'a hand-over that comes after the renewal that takes it up, which is delivered twice';

export const GUARDIAN_MUTANTS: readonly Mutant[] = [
  {
    number: 131,
    name: 'a guardian writes when its pipe is closed, whether its process lives or not',
    breaks: 'S2',
    patches: [guardian(LOOK, '')],
    by: { scenario: 'a guardian whose process stands still, or has closed its pipe' },
  },
  {
    number: 132,
    name: 'a guardian takes a stopped process for a dead one',
    breaks: 'S2',
    patches: [guardian(LOOK, 'if (this.parent.alive && !this.parent.frozen) return;')],
    by: { scenario: 'a guardian whose process stands still, or has closed its pipe' },
  },
  {
    number: 133,
    name: 'a guardian compares term and holder, and not the attempt',
    breaks: 'S2',
    patches: [
      table(BURY, BURY.replace('mine(r, office, marks)', 'r?.term === office.term && r.holder === office.holder')),
    ],
    by: { scenario: 'a guardian that writes when another record has the same numbers' },
  },
  {
    number: 134,
    name: 'a guardian compares the attempt, and not the marks, which a copy does not know',
    breaks: 'L3',
    patches: [
      table(
        BURY,
        BURY.replace('mine(r, office, marks)', 'r?.attempt === office.attempt && r.holder === office.holder'),
      ),
    ],
    by: { scenario: 'the guardian of a copy' },
  },
  {
    number: 135,
    name: 'the write of a guardian, as it is sent, compares term and holder alone',
    breaks: 'simulated',
    patches: [
      writes(
        'when: [...mine(office, marks), ...READABLE],\n  set: {\n    beat: RAISED,',
        'when: [...held(office), ...READABLE],\n  set: {\n    beat: RAISED,',
      ),
    ],
    by: { engine: true },
  },
  {
    number: 136,
    name: 'a candidate that was woken takes the office for vacant',
    breaks: 'S2',
    patches: [
      at('lib/election/takeover-plan.ts')(
        'if (record.holder !== undefined) return watched;',
        'if (record.holder !== undefined) return me.isWoken ? now.mono : watched;',
      ),
    ],
    by: { scenario: 'datagrams that anybody may send' },
  },
  {
    number: 137,
    name: 'every datagram causes a look',
    breaks: 'S12',
    patches: [at('lib/election/wake/waker.ts')('if (pauseMs > 0) this.#callOff', 'if (pauseMs < 0) this.#callOff')],
    by: { scenario: 'datagrams that anybody may send' },
  },
  {
    number: 270,
    name: 'a vacancy that was named is taken, whoever holds the office',
    breaks: 'S2',
    patches: [table('const isFree = r.holder === undefined && ', 'const isFree = ')],
    by: { scenario: 'a datagram that names a heartbeat' },
  },
  {
    number: 271,
    name: 'a vacancy that was named is taken, whomever it is reserved for',
    breaks: 'b took a vacancy that was reserved for c',
    patches: [
      table(
        'const isFree = r.holder === undefined && (r.successor ?? office.holder) === office.holder;',
        'const isFree = r.holder === undefined;',
      ),
    ],
    by: { scenario: 'a datagram that names a vacancy of another' },
  },
  {
    number: 272,
    name: 'a vacancy that was named is taken, though its last holder may still lead',
    breaks: 'S2',
    patches: [table("!(isFree && freeAfter.includes(r.reason ?? ''))", '!isFree')],
    by: { scenario: 'a vacancy that is revoked, and named as free' },
  },
  {
    number: 273,
    name: 'the write that takes a vacancy unread, as it is sent, compares the version alone',
    breaks: 'simulated',
    patches: [writes('...(freeAfter ? freeTo(office.holder, freeAfter) : []), ', '')],
    by: { engine: true },
  },
  {
    number: 274,
    name: 'the claim of a write that came before its vacancy is forgotten, though the network may deliver it again',
    breaks: 'b leads',
    patches: [acquisition('if (!mayStillLand(claim, reply.record)) this.#claims', 'this.#claims')],
    by: { scenario: 'a vacancy that comes after the write that takes it, which is delivered twice' },
  },
  {
    number: 275,
    name: 'a vacancy that was named is read before it is taken',
    breaks: 'b leads before a has its answer',
    patches: [acquisition('const named = this.#pause.named();', 'const named = this.#pause.named() && undefined;')],
    by: { scenario: 'a vacancy that the next candidate takes unread' },
  },
  {
    number: 276,
    name: 'a leader that gives its office back says so when it has its answer, and not before',
    breaks: 'b leads before a has its answer',
    patches: [at('lib/election/term/release.ts')('if (tries === 1) wakeNext', 'if (tries < 1) wakeNext')],
    by: { scenario: 'a vacancy that the next candidate takes unread' },
  },
  {
    number: 277,
    name: 'an office that was handed over is renewed unread, though it was renewed before',
    breaks: 'S3',
    patches: [table('ofTerm(r, office) && r.beat === 0', 'ofTerm(r, office)')],
    by: { scenario: HANDED_LATE },
  },
  {
    number: 278,
    name: 'the write that renews an office unread, as it is sent, does not compare the beat',
    breaks: 'simulated',
    patches: [writes("[...ofTerm(office), is('beat', 0)]", 'ofTerm(office)')],
    by: { engine: true },
  },
  {
    number: 279,
    name: "a challenger takes its own renewal for a copy's, because it has not heard that it landed",
    breaks: 'b leads',
    patches: [acquisition(' && !marks.includes(record!.mark!)', '')],
    by: { scenario: HANDED_LATE },
  },
  {
    number: 280,
    name: 'a new leader does not know the marks of what it sent before it knew that it leads',
    breaks: 'b leads',
    patches: [at('lib/election/term/term-writes.ts')('this.#sent = [...sent];', 'this.#sent = [];')],
    by: { scenario: 'the same, when the challenger has just seen that the office is its own' },
  },
  {
    number: 281,
    name: 'an office that is handed over is read before it is renewed',
    breaks: 'to take the office up, b sent',
    patches: [acquisition('this.#claims.grantedBy(named);', "undefined as ReturnType<Claims['grantedBy']>;")],
    by: { scenario: 'an office that is handed over, and taken up unread' },
  },
  {
    number: 282,
    name: 'a challenger believes a datagram that says that the office is its own',
    breaks: 'S11',
    patches: [
      acquisition(
        "const reply = await call(context, 'renew',",
        "const record = { ...context.view.latest!, ...named, holder: id, attempt: asked.attempt };\n      if (named) return this.#won({ record, stamp: undefined, handedOver: true });\n      const reply = await call(context, 'renew',",
      ),
    ],
    by: { scenario: 'a datagram that names a hand-over, while the leader works on' },
  },
  {
    number: 283,
    name: 'a challenger waits for the answer of its look before it heeds a datagram',
    breaks: 'b leads at once',
    patches: [acquisition('await this.#pause.unlessNamed(this.#watcher.look())', 'await this.#watcher.look()')],
    by: { scenario: 'an office that is handed over while the challenger waits for the answer of a look' },
  },
  {
    // Seeds ask that somebody leads again, not whether a turn of 25 ms was lost.
    number: 284,
    name: 'a leader that has crashed keeps its turn among those that are woken',
    breaks: 'waited for the turn of a candidate that had crashed',
    patches: [roster('if (this.#leads) await this.#strikeOffPredecessor();', '')],
    by: { scenario: 'one crash after another' },
  },
];
