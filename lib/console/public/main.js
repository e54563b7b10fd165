/** The election page. Connects the event stream to the views, and the buttons to the actions. */
import { confirm, isActing, sendAction, setSubject } from './actions.js';
import { showCandidates } from './candidates.js';
import { showCheckpoint } from './checkpoint.js';
import { byId, enable, onPress, setText, setTitle, showNotice, visible } from './format.js';
import { Histogram } from './histogram.js';
import { lanesOf } from './lane-marks.js';
import { showPill, warningFor } from './pill.js';
import { leadershipOf, State } from './state.js';
import { follow } from './stream.js';
import { initTheme } from './theme.js';
import { Timeline } from './timeline.js';
import { token } from './token.js';
import { describe, showElections, showHints, showLeadership, showLog, showNoElection, showTime } from './view.js';

/** Times are shown in tenths of a second, so drawing more often would only waste CPU. */
const STEP_MS = 100;
/** The interval with reduced motion, while no events arrive. */
const REDUCED_MOTION_STEP_MS = 500;
const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
const LINKS = {
  idle: { pill: 'Connecting', why: 'The page is connecting to the console.' },
  silent: { pill: 'No response', why: 'The console does not answer.' },
  ended: { pill: 'Stopped, retrying', why: 'The console has stopped. Reconnecting.' },
  refused: { pill: 'No access', why: 'Open the address with the token that the console printed when it was started.' },
  cut: { pill: 'Disconnected, retrying', why: 'The console is unreachable. Reconnecting.' },
};

const timeline = new Timeline(byId('lanes'));
const histogram = new Histogram(byId('histogram'));
let state = new State();
let chosen = new URLSearchParams(location.search).get('election') ?? undefined;
let hello = { actions: [], mayAct: false };
let skew = 0;
let link = 'idle';
/** The time of the last message, on the console's clock. */
let heardAt = Date.now();
/** Whether the page has caught up with the console's history. */
let isComplete = false;
let stale = true;
let lastDraw = 0;
let lastShown = '';
let electionCount = 0;
/** Whether the user has chosen the time range. */
let isSpanChosen = false;
/** The inputs from which the range was last derived. */
let fitted = '';
/** The module job.js, once it is loaded. */
let jobs;
/** The election and the leader on display. An action is meant for these, whatever has arrived since. */
let displayed = {};

const consoleNow = () => (link === 'live' ? Date.now() - skew : heardAt);
const election = () => (chosen === undefined ? firstElection() : state.elections.get(chosen));
const spanMs = () => Number(byId('span').value);

function firstElection() {
  const all = [...state.elections.values()];
  return all.find(({ isInternal }) => !isInternal) ?? all[0];
}

/** Returns why the data is stale and since when, or undefined if it is current. */
function outageOf(known) {
  if (link !== 'live') return { ...LINKS[link], heardAt: known?.trouble?.heardAt ?? heardAt };
  const trouble = known?.trouble;
  if (trouble === undefined) return undefined;
  const { message } = trouble;
  return { pill: warningFor(message), why: `The console is running, but ${message}.`, heardAt: trouble.heardAt };
}

follow({
  token,
  onHello(greeting) {
    hello = greeting;
    if (!greeting.resumed) {
      state = new State();
      isComplete = false;
    }
    setText(byId('title'), greeting.title);
    stale = true;
  },
  onFact(fact) {
    state.apply(fact);
    stale = true;
    if (fact.is === 'job' && jobs === undefined) loadJobs();
  },
  onTick({ now }) {
    heardAt = now;
    skew = Date.now() - now;
    stale ||= !isComplete;
    isComplete = true;
  },
  onLink(next) {
    link = next;
    // A hidden page is not drawn, so its tab must not go on naming a leader.
    if (next === 'idle') setTitle(displayed.election ?? 'Console');
    stale = true;
  },
});

async function loadJobs() {
  jobs = await import('./job.js');
  stale = true;
}

/** @param question if given, the operator must confirm it first. `action` may then be a function of the answers */
function act(action, question) {
  const { election: name, leader } = displayed;
  const send = (choice) => {
    const given = typeof action === 'function' ? action(choice) : action;
    const shown = ['challenge', 'transfer'].includes(given.action) ? leader : undefined;
    sendAction({ ...given, election: name, shown }, consoleNow(), () => {
      stale = true;
    });
  };
  if (question === undefined) send();
  else confirm(question, send);
}

/** @param action a challenge or a transfer */
function askToHandOver(action) {
  const { holder, term } = displayed.leader;
  const heir = action.id === undefined ? '' : ` to ${action.id}`;
  const label = action.id === undefined ? 'Challenge' : 'Promote';
  act(action, { kind: 'challenge', question: `Ask ${holder} to hand over term ${term}${heir}?`, label });
}

const actOnCandidate = (action) => (action.action === 'transfer' ? askToHandOver(action) : act(action));

/** A result, or a question, is void under another election and after the record has gone back. */
function noteDisplayed(known) {
  const { state: phase, last } = known === undefined ? {} : leadershipOf(known, 0);
  const subject = `${known?.name} ${known?.wentBack}`;
  if (subject !== displayed.subject) {
    setSubject(subject);
    byId('confirm').close();
  }
  const leader = ['led', 'expired'].includes(phase) ? { term: last.term, holder: last.holder } : undefined;
  displayed = { subject, election: known?.name, leader };
}

function render(lanes) {
  const known = election();
  const outage = outageOf(known);
  const { actions, mayAct } = hello;
  noteDisplayed(known);
  const canAct = mayAct && known !== undefined && outage === undefined && !isActing();
  for (const node of document.querySelectorAll('[data-needs]')) node.hidden = !actions.includes(node.dataset.needs);
  showPill(
    outage?.pill ?? (known === undefined && state.trouble !== undefined ? warningFor(state.trouble) : undefined),
  );
  document.body.toggleAttribute('data-no-election', known === undefined);
  showNotice(byId('went-back'), known?.wentBack);
  byId('readonly').hidden = mayAct || link !== 'live';
  byId('add').hidden = !actions.includes('add');
  enable(byId('add'), canAct);
  const isLed = displayed.leader !== undefined;
  for (const id of ['challenge', 'revoke']) enable(byId(id), canAct && isLed && known.job === undefined);
  byId('leadership').toggleAttribute('data-led', isLed);
  jobs?.showJob(known?.job, { canAct, isLed }, act);
  showElections([...state.elections.values()].slice(0, electionCount), known?.name, outage, choose);
  if (known === undefined) {
    if (isComplete || link !== 'idle') showNoElection(chosen, state, hello.toBegin, outage);
    return;
  }
  const now = outage?.heardAt ?? consoleNow();
  showLeadership(known, now, outage);
  showCandidates(known, lanes, actions, { canAct, isLed }, actOnCandidate);
  showHints(known, outage);
  showLog(known);
  byId('lanes').setAttribute('aria-label', visible(describe(known, now, outage)));
}

function choose(name) {
  chosen = name;
  const url = new URL(location.href);
  url.searchParams.set('election', name);
  history.replaceState(null, '', url);
  stale = true;
}

/** The browser does not call this while the page is hidden. */
function frame(at) {
  setTimeout(requestAnimationFrame, STEP_MS, frame);
  if (reducedMotion.matches && !stale && at - lastDraw < REDUCED_MOTION_STEP_MS) return;
  lastDraw = at;
  const known = election();
  const outage = outageOf(known);
  const now = outage?.heardAt ?? consoleNow();
  // Removing a lane, adding an election or a longer text moves the buttons, so it waits until the pointer has left them.
  const isHovered = document.querySelector('.lease .acts:hover, #candidates:hover') !== null;
  const who = document.querySelector('.who');
  who.style.height = isHovered ? `${who.getBoundingClientRect().height}px` : '';
  if (known !== undefined && !isHovered) known.pinnedLanes = [];
  const lanes = known === undefined ? [] : lanesOf(known, now - spanMs());
  if (known !== undefined) known.pinnedLanes = lanes; // the pointer may arrive before the next frame
  if (!isHovered) electionCount = state.elections.size;
  // An exited candidate scrolls out of the timeline without any event.
  const shown = [electionCount, ...lanes.map(({ id }) => id)].join(' ');
  if (stale || shown !== lastShown) render(lanes);
  stale = false;
  lastShown = shown;
  showCheckpoint(known?.name);
  if (known === undefined) return;
  fitSpan(known, now);
  showTime(known, now, outage);
  if (known.job !== undefined) return jobs?.showJobTime(known.job, now);
  timeline.draw(known, now, spanMs());
  histogram.draw(known);
}

/** The default time range, in leases. */
const VISIBLE_LEASES = 6;

/** The range grows to show this many earlier terms, if they ended recently enough. */
const EARLIER = { terms: 5, withinMs: 1_800_000 };

function fitSpan({ name, terms, earlierTerms }, now) {
  const leaseMs = terms.at(-1)?.leaseMs;
  const inputs = `${name} ${earlierTerms.length}`;
  if (isSpanChosen || leaseMs === undefined || inputs === fitted) return;
  fitted = inputs;
  const ages = earlierTerms.slice(-EARLIER.terms).map(({ endedAt }) => now - endedAt);
  const wantedMs = Math.max(VISIBLE_LEASES * leaseMs, ...ages.filter((ageMs) => ageMs < EARLIER.withinMs));
  const spans = [...byId('span').options].map(({ value }) => value);
  byId('span').value = spans.find((value) => Number(value) >= wantedMs) ?? spans.at(-1);
}

byId('span').addEventListener('change', () => {
  isSpanChosen = true;
});
onPress(byId('add'), () => act({ action: 'add' }));
onPress(byId('challenge'), () => askToHandOver({ action: 'challenge' }));
onPress(byId('revoke'), () => {
  const { holder, term } = displayed.leader;
  byId('dead').checked = false;
  const question = { kind: 'revoke', question: `Revoke ${holder}, leader of term ${term}?`, label: 'Revoke' };
  act(() => ({ action: 'revoke', holder, term, dead: byId('dead').checked }), question);
});
// Makes the log scrollable by keyboard in every browser.
byId('log').tabIndex = 0;
initTheme(byId('theme'));
requestAnimationFrame(frame);
