/** Animates a `tenure/testing` simulation, with buttons that inject faults. */
import './browser.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';
import { Lane } from './lane.js';
import './page.css';

const SHOWN_MS = 40_000;
const FRAME_MS = 50;
/** Simulated time per unit of real time. */
const SPEED = 2;
const LEASE_MS = 6_000;
const WORK_MS = 400;

/** A stand-in for a stamped DynamoDB item, which rejects terms lower than the highest it has seen. */
class FencedItem {
  #term = 0;
  write(term: number): boolean {
    if (term < this.#term) return false;
    this.#term = term;
    return true;
  }
}

/** Campaigns, and sends one fenced write after another while leading. */
function campaign(
  { election, wait }: TestCandidate,
  item: FencedItem,
  lane: Lane,
  report: (text: string) => void,
): void {
  void election.run(async ({ term, signal }) => {
    report(`${election.id} leads term ${term}`);
    while (!signal.aborted) {
      await wait(WORK_MS); // the write is in flight
      if (item.write(term)) continue;
      lane.markRejectedWrite();
      report(`a write by ${election.id} is rejected: it carries term ${term}`);
    }
  });
  election.on('lost', ({ term, reason }) => report(`${election.id} has lost term ${term}: ${reason}`));
}

const ACTIONS: readonly [string, (candidate: TestCandidate) => void, string?, ((candidate: TestCandidate) => void)?][] =
  [
    ['Kill', (candidate) => candidate.kill()],
    ['Pause', (candidate) => candidate.pause(), 'Resume', (candidate) => candidate.resume()],
    ['Cut off', (candidate) => candidate.cutOff(), 'Reconnect', (candidate) => candidate.reconnect()],
  ];

/** @returns a function that stops the animation */
export function start(root: HTMLElement): () => void {
  const world = new TestWorld({ seed: Date.now() });
  const item = new FencedItem();
  const headline = root.appendChild(document.createElement('p'));
  headline.className = 'headline';
  headline.setAttribute('role', 'status');
  const lanes: Lane[] = [];
  const log = document.createElement('ol');
  const report = (text: string) => {
    log.prepend(
      Object.assign(document.createElement('li'), { textContent: `${(world.nowMs / 1000).toFixed(1)} s  ${text}` }),
    );
    log.children[8]?.remove();
  };

  const add = (id: string) => {
    const candidate = world.candidate(id, { leaseMs: LEASE_MS });
    const lane = new Lane(candidate, () => world.nowMs, SHOWN_MS);
    lanes.push(lane);
    for (const [name, act, inverse, undo] of ACTIONS) {
      const button = lane.buttons.appendChild(document.createElement('button'));
      button.textContent = name;
      button.onclick = () => {
        const isOn = button.textContent === name;
        (isOn ? act : undo!)(candidate);
        report(`${id}: ${button.textContent!.toLowerCase()}`);
        if (inverse !== undefined) button.textContent = isOn ? inverse : name;
        else for (const other of lane.buttons.querySelectorAll('button')) other.disabled = true;
        if (inverse === undefined)
          add(NAMES[lanes.length % NAMES.length]! + (lanes.length >= NAMES.length ? lanes.length : ''));
        lane.setFault(name, isOn);
      };
    }
    log.before(lane.element);
    campaign(candidate, item, lane, report);
  };
  root.append(log);
  for (const id of NAMES.slice(0, 3)) add(id);

  let ended = false;
  const frame = async () => {
    if (ended) return;
    await world.pass(FRAME_MS * SPEED);
    const leader = lanes.find((lane) => lane.leads);
    headline.textContent = leader === undefined ? 'No leader' : `${leader.id} leads term ${leader.term}`;
    for (const lane of lanes) lane.draw();
    setTimeout(frame, FRAME_MS);
  };
  void frame();
  return () => {
    ended = true;
  };
}

const NAMES = ['ada', 'ben', 'cleo', 'dora', 'emil', 'fay'];
