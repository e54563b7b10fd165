/** Mutants of the acquisition by proof, with which a successor need not wait for the leader's release. */
import { at, type Mutant } from './mutant.js';

const table = at('lib/simulation/election/table.ts');
const writes = at('lib/lease/writes.ts');
const bidder = at('lib/candidate/campaign/bidder.ts');
const fastPath = at('lib/candidate/campaign/fast-path.ts');
const release = at('lib/candidate/term/release.ts');

const CLONE = 'a leader reveals its secret after its clone has renewed';

const RAISE_WITH_ACQUISITION = bidder(
  'const prepare = this.preparer(claim, { term, beat: 0 });',
  `const prepare = this.preparer(claim, { term, beat: 0 });
      if (unread?.ended) void store.raise({ term, attempt: claim.attempt, mark: undefined! }).catch(() => {});`,
);

export const PROOF_MUTANTS: readonly Mutant[] = [
  {
    number: 410,
    name: 'a secret is not compared with the owner token',
    breaks: 'S2',
    patches: [fastPath(' && isSecretOf(held.attempt, proof.secret)', '')],
    by: { scenario: 'a datagram with the secret of an earlier term' },
  },
  {
    number: 411,
    name: 'an acquisition by proof does not compare the heartbeat counter',
    breaks: 'a clone that is still working',
    patches: [table(' || r.beat !== ended.beat', '')],
    by: { scenario: CLONE },
  },
  {
    number: 412,
    name: 'the fence is raised together with an acquisition by proof',
    breaks: 'fenced off a clone',
    patches: [RAISE_WITH_ACQUISITION],
    by: { scenario: CLONE },
  },
  {
    number: 413,
    name: 'a challenger takes over by proof although its challenge is gone',
    breaks: 'a challenge that it withdrew',
    patches: [table('return challenger?.attempt === ownership.attempt;', 'return true;')],
    by: { scenario: "a challenger's write arrives after it has withdrawn" },
  },
  {
    number: 414,
    name: 'the fence is raised for a term that another candidate wins',
    breaks: 'S8',
    patches: [RAISE_WITH_ACQUISITION],
    by: { scenario: 'the first candidate to be woken loses the lease to the second' },
  },
  {
    number: 415,
    name: 'an acquisition by proof ignores a challenge that names another successor',
    breaks: 'meant for c',
    patches: [table('[challenger?.to, ', '[')],
    by: { scenario: 'an operator names another successor while the proof is on its way' },
  },
  {
    number: 416,
    name: 'a leader never reveals its secret',
    breaks: 'to acquire the lease, b sent',
    patches: [release('expired ? undefined : writes.proof', 'undefined')],
    by: { scenario: 'the next candidate acquires before the release has landed' },
  },
  {
    number: 417,
    name: "a leader's hand-over races with the challenger's",
    breaks: 'to take over, b sent',
    patches: [release('const HEAD_START_MS = 25;', 'const HEAD_START_MS = 0;')],
    by: { scenario: 'a challenger writes the hand-over itself' },
  },
  {
    number: 418,
    name: 'the DynamoDB condition of an acquisition by proof does not compare the heartbeat counter',
    breaks: 'simulated',
    patches: [
      writes('...atVersion({ ...seen, beat: ended.beat })', "is('term', seen.term), is('attempt', seen.attempt)"),
    ],
    by: { engine: true },
  },
  {
    number: 419,
    name: 'the DynamoDB condition of a hand-over by proof does not require the challenge',
    breaks: 'simulated',
    patches: [writes("[...unreleased, is('challenger.attempt', ownership.attempt)]", 'unreleased')],
    by: { engine: true },
  },
];
