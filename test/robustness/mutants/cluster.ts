/** Known-bad variants of the registry of a cluster: who is a member, what the log says, and when a member is expired. */
import { at, type Mutant } from './mutant.js';

const registration = at('lib/cluster/registration.ts');
const registrar = at('lib/cluster/registrar.ts');
const changes = at('lib/cluster/changes.ts');
const member = at('lib/cluster/member.ts');
const expiry = at('lib/cluster/expiry.ts');
const sightings = at('lib/cluster/sightings.ts');
const brake = at('lib/cluster/brake.ts');
const watch = at('lib/cluster/watch.ts');
const memory = at('lib/log/memory.ts');

const CHAOS = { scenario: 'clusters under faults of all kinds' };

export const CLUSTER_MUTANTS: readonly Mutant[] = [
  {
    number: 138,
    name: 'a member is expired after half of its lease',
    breaks: 'S13',
    patches: [
      sightings('this.#judge(sighting, now) ===', 'this.stillMs({ incarnation } as Entry, now) > 5000 || "" ==='),
    ],
    by: CHAOS,
  },
  {
    number: 139,
    name: 'a slot is written over whatever stands there',
    breaks: 'S19',
    patches: [memory('const applied = isNext &&', 'const applied = this.at(slot.slot)?.slot !== slot.slot &&')],
    by: { scenario: 'a slot that lands a lap late wins nothing' },
  },
  {
    number: 140,
    name: 'a registrar appends without having noted the last slot',
    breaks: 'the slot has landed',
    patches: [registrar('if (next?.slot === this.#noted + 1) await this.#note(next);', 'if (next) this.#noted += 1;')],
    by: { scenario: 'a slot with a joining lands when the member has long gone' },
  },
  {
    number: 141,
    name: 'a new registrar goes on after the last slot without noting it',
    breaks: 'S19',
    patches: [registrar('else await this.#note(slot);', 'else this.#noted = slot.slot;')],
    by: CHAOS,
  },
  {
    number: 142,
    name: 'a member without an item stays in the log for ever',
    breaks: 'the slot has landed',
    patches: [registrar('else if (!isThere) this.#orphans.set', 'else if (isThere === undefined) this.#orphans.set')],
    by: { scenario: 'a slot with a joining lands when the member has long gone' },
  },
  {
    number: 143,
    name: 'a registration counts before it was renewed',
    breaks: 'L8',
    patches: [member('entry.record.beat > 0', 'entry.record.beat >= 0')],
    by: { scenario: 'a registration that lands late is no member' },
  },
  {
    number: 144,
    name: 'a process registers again under the same incarnation',
    breaks: 'S19',
    patches: [registration('const incarnation = chance.attempt();', 'const incarnation = this.id;')],
    by: CHAOS,
  },
  {
    number: 145,
    name: 'two processes with one id are both members',
    breaks: 'the first one knows',
    patches: [changes('if (other !== undefined) older.push', 'if (other === null) older.push')],
    by: { scenario: 'two processes with one id: the one that joined last stays' },
  },
  {
    number: 146,
    name: 'the first of two processes with one id stays',
    breaks: 'the first one knows',
    patches: [changes('joinedAt(entry) > joinedAt(other)', 'joinedAt(entry) < joinedAt(other)')],
    by: { scenario: 'two processes with one id: the one that joined last stays' },
  },
  {
    number: 147,
    name: 'no brake on mass expiry',
    breaks: 'S21',
    patches: [brake('allowed: isPatient ? 0 : Math.min(silent, Math.max(0, share - spent))', 'allowed: silent')],
    by: { scenario: 'half of the members fall silent: none is expired for two leases, then few at a time' },
  },
  {
    number: 148,
    name: 'the brake does not count what was expired',
    breaks: 'S21',
    patches: [expiry('spent: expired.length', 'spent: 0')],
    by: { scenario: 'half of the members fall silent: none is expired for two leases, then few at a time' },
  },
  {
    number: 149,
    name: 'a registrar whose rounds never end stays in office',
    breaks: 'are the members, and all know',
    patches: [registrar('clock.after(timings.leaseMs, () => stuck.set())', 'clock.after(timings.leaseMs, () => {})')],
    by: { scenario: 'a registrar whose rounds never end gives its office to another' },
  },
  {
    number: 150,
    name: 'a watcher skips a slot',
    breaks: 'L8',
    patches: [watch('cursor = after(slot);\n', 'cursor = after(slot + 1);\n')],
    by: CHAOS,
  },
  {
    number: 151,
    name: 'a new watcher does not know of the last slot',
    breaks: 'a new watcher hears at once of a member that is in the log alone',
    patches: [watch('if (last?.slot === slot) {', 'if (last?.slot === -slot) {')],
    by: { scenario: 'a slot that a registrar has written, and not noted, counts' },
  },
  {
    number: 152,
    name: 'a watcher says again what it knew from the beginning',
    breaks: 'L8',
    patches: [
      watch("what === 'joined' || !this.#isComplete : slot > known.slot", 'true : true'),
      watch('slot < end ?', 'slot < 0 ?'),
    ],
    by: { scenario: 'members join while new watchers read the members' },
  },
  {
    number: 153,
    name: 'a change is noted on the members before it is in the log',
    breaks: 'S19',
    patches: [
      registrar(
        'const { found } = await log.put(',
        "await this.#note({ slot, by: '', body: { changes } });\n    this.#noted = undefined;\n    const { found } = await log.put(",
      ),
    ],
    by: CHAOS,
  },
  {
    number: 154,
    name: 'a member is expired by the wall clock in its item',
    breaks: 'S13',
    patches: [
      expiry(
        'held.filter((entry) => this.isStill(entry, now))',
        'held.filter(({ record }) => now.wall - record.renewedAt > record.leaseMs)',
      ),
    ],
    by: CHAOS,
  },
  {
    number: 155,
    name: 'a member is expired although a heartbeat has landed since it was read',
    breaks: 'S13',
    patches: [
      registrar(
        '.map(({ place, record }) => leaseAt(place).expire({ seen: record, at }))',
        '.map(async ({ place }) => leaseAt(place).expire({ seen: (await leaseAt(place).read())!, at }))',
      ),
    ],
    by: { scenario: 'the last heartbeat of a member lands while the registrar reads' },
  },
  {
    number: 156,
    name: 'the item of a member is removed before its leaving is in the log',
    breaks: 'the next one logs it',
    patches: [
      // The write compares that too. The contract of the stores asks it of the engines.
      at('test/support/simulation/cluster/table.ts')('isSame && isSettled', 'isSame'),
      registrar(
        'if (!isReadable) return true;',
        'for (const entry of entries) if (!entry.record.holder) await store.remove(entry);',
      ),
    ],
    by: { scenario: 'a registrar dies as it logs that a member has left' },
  },
  {
    number: 157,
    name: 'the silence of a member is counted from before the read',
    breaks: 'S13',
    patches: [
      registrar('await store.list();\n    const now = clock.now();', 'await store.list();'),
      registrar('const isReadable =', 'const now = clock.now();\n    const isReadable ='),
    ],
    by: { scenario: 'the last heartbeat of a member lands while the registrar reads' },
  },
  {
    number: 158,
    name: 'the brake counts only members whose lease has run out',
    breaks: 'none is expired yet',
    patches: [brake('missing > share', 'silent > share')],
    by: { scenario: 'a third of the members falls silent, each at another point between two heartbeats' },
  },
  {
    number: 159,
    name: 'any item under its id is a rival, also that of a dead process',
    breaks: 'it has joined again',
    patches: [at('lib/cluster/registration.ts')('others.some(hasBeaten)', 'others.length > 0')],
    by: { scenario: 'a process that was restarted does not lose its id to the dead one before it' },
  },
];
