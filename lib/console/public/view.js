/** The text of the election page: the headline, the log and the election selector. */
import { byId, element, setMessage, setText, setTitle } from './format.js';
import { exitStatusOf, knowsStandbys, leadershipOf, ledUntil, nextInLine } from './state.js';
import { moment, span } from './units.js';

const REASONS = {
  expired: 'its lease expired',
  crashed: 'its process crashed',
  resigned: 'released',
  revoked: 'revoked',
  yielded: 'handed over',
};

/** Process states that are known before the record shows them. */
const EXIT_TEXT = { dead: 'is dead', left: 'has exited' };

const isPaused = ({ vacancy }) => vacancy?.reason === 'paused';

function healthOf(known) {
  if (known.job !== undefined) return known.job.health;
  if (isPaused(known)) return 'paused';
  return known.flapping === undefined ? undefined : 'flapping';
}

/**
 * Renders the parts that change only on events.
 * @param outage why the data is stale and since when, or undefined if it is current
 */
export function showLeadership(known, now, outage) {
  const leadership = leadershipOf(known, now);
  const { state, last } = leadership;
  const { job } = known;
  const isNew = state === 'new' && outage === undefined && job === undefined;
  showHead({
    state: outage === undefined ? (healthOf(known) ?? state) : 'unknown',
    name: `${job === undefined ? 'Election' : 'Job'} ${known.name}`,
    headline: outage === undefined ? headline(known, leadership) : staleHeadline(known, leadership, outage),
    why: outage?.why ?? job?.words.health ?? whyPaused(known) ?? known.flapping ?? why(known, leadership),
    toType: isNew ? known.toBegin : undefined,
  });
  setText(byId('next'), next(known));
  const value = state === 'vacant' ? '' : (last?.value ?? '');
  byId('value-row').hidden = value === '';
  setText(byId('value'), value);
  setText(byId('of'), last === undefined ? '' : `of ${span(last.leaseMs)}`);
}

/** Renders the page when there are no elections, or none with the name in the URL. */
export function showNoElection(name, { elections, trouble }, toBegin, outage) {
  const isEmpty = elections.size === 0;
  for (const id of ['since', 'beat', 'next', 'left']) setText(byId(id), '–');
  for (const id of ['of', 'countdown', 'value']) setText(byId(id), '');
  byId('value-row').hidden = true;
  byId('gauge').style.transform = 'scaleX(0)';
  const because = outage?.why ?? (trouble && `The console is running, but ${trouble}.`);
  const lack = name === undefined ? 'There is no election yet' : `There is no election "${name}" here`;
  showHead({
    state: because === undefined ? 'new' : 'unknown',
    name: 'Election',
    headline: because === undefined ? lack : 'Unknown',
    why: because ?? (isEmpty ? 'To start one, run:' : 'Choose an election above.'),
    toType: because === undefined && isEmpty ? toBegin : undefined,
  });
}

function showHead({ state, name, headline: text, why: because, toType }) {
  byId('leadership').dataset.state = state;
  setText(byId('election-name'), name);
  setText(byId('headline-text'), text);
  byId('headline').toggleAttribute('data-long', String(text).length > 32);
  setMessage(byId('why'), because);
  byId('to-type').hidden = toType === undefined;
  setText(byId('to-type'), toType ?? '');
  if (!document.hidden) setTitle(text);
}

function headline(known, leadership) {
  if (known.job !== undefined) return known.job.words.headline;
  const { state, last } = leadership;
  if (state === 'new') return 'No leader has been elected yet';
  if (state !== 'led') return isPaused(known) ? 'Paused' : 'No leader';
  const exitStatus = exitStatusOf(known, leadership);
  return exitStatus === undefined
    ? `${last.holder} leads term ${last.term}`
    : `${last.holder} ${EXIT_TEXT[exitStatus]}`;
}

function staleHeadline(known, { state, last }, { heardAt }) {
  const { job } = known;
  if (job !== undefined) return `Unknown. At ${moment(heardAt)}, the job's state was: ${job.words.state}`;
  if (state === 'new') return 'Unknown';
  const without = isPaused(known) ? `it was paused by ${known.vacancy.previous}` : 'there was no leader';
  const then = state === 'led' ? `${last.holder} led term ${last.term}` : without;
  return `Unknown. At ${moment(heardAt)}, ${then}`;
}

function whyPaused(known) {
  if (!isPaused(known)) return undefined;
  return `Paused by ${known.vacancy.previous}. Nobody leads until the election is resumed. Ask them before you resume it.`;
}

function why(known, leadership) {
  const { state, last, vacancy } = leadership;
  if (state === 'new') return `No candidate has campaigned yet.${known.toBegin ? ' To start one, run:' : ''}`;
  if (vacancy?.isAfterPause) return 'The pause has ended. No candidate has taken the lease since.';
  if (state === 'vacant') {
    const leader = vacancy.previous ?? 'its last leader';
    const how = vacancy.reason === 'revoked' && vacancy.dead ? 'revoked, confirmed dead' : REASONS[vacancy.reason];
    return `Term ${vacancy.term} of ${leader} has ended: ${how ?? vacancy.reason ?? 'no reason given'}.`;
  }
  if (state === 'expired') {
    return `The lease of ${last.holder}, leader of term ${last.term}, has expired, so any standby may take over.`;
  }
  const { status, isCutOff } = known.candidates.get(last.holder) ?? {};
  if (exitStatusOf(known, leadership) !== undefined)
    return 'A standby takes over when the lease expires, or when the guardian releases it.';
  if (isCutOff)
    return 'It is partitioned from the table, and will step down by its own clock. A standby takes over when the lease expires.';
  if (status === 'paused') return 'Its process is paused. A standby takes over when the lease expires.';
  const explanation = last.why ?? known.log.find(({ is, term }) => is === 'term' && term === last.term)?.why;
  return explanation === undefined ? '' : `Why: ${explanation}.`;
}

/** Further standbys are only counted. */
const MAX_NEXT = 3;

function next(known) {
  const { line, ordered } = nextInLine(known);
  if (line.length === 0) return knowsStandbys(known) ? 'no standbys' : 'unknown: there is no roster';
  const more = line.length > MAX_NEXT ? ` and ${line.length - MAX_NEXT} more` : '';
  const named = `${line.slice(0, MAX_NEXT).join(ordered ? ', then ' : ', ')}${more}`;
  return ordered || line.length === 1 ? named : `${named}: whichever is first`;
}

/** Says what the timeline lacks, and how to get it. */
export function showHints(known, outage) {
  const hints = {
    'no-roster': knowsStandbys(known) || outage !== undefined ? undefined : rosterHint(known),
    history: known.historyMessage,
  };
  for (const [id, text] of Object.entries(hints)) {
    byId(id).hidden = text === undefined;
    setMessage(byId(id), text);
  }
}

function rosterHint({ name, isInternal }) {
  if (!isInternal) {
    return (
      'Standbys are shown only if they are on the roster. To list them, give every candidate the option ' +
      "`succession: 'seniority'`, or `--succession seniority` with `tenure run`."
    );
  }
  if (name.startsWith('cluster.')) return "The standbys are the cluster's members, unless they opt out: see Clusters.";
  return name.startsWith('work.') ? "The standbys are the pool's workers: see Clusters." : undefined;
}

/** Renders the parts that change with time. */
export function showTime(known, now, outage) {
  const leadership = leadershipOf(known, now);
  const { state, last, leftMs, vacancy } = leadership;
  const isLed = state === 'led';
  const ago = (at) => `${moment(at)}, ${span(now - at)} ${outage === undefined ? 'ago' : 'before'}`;
  const isEndUnknown = state === 'vacant' && last?.term !== vacancy.term;
  const since = isEndUnknown ? vacancy.at : last && (isLed ? last.from : ledUntil(last));
  setText(byId('since'), since === undefined ? '–' : ago(since));
  setText(byId('beat'), last === undefined ? '–' : ago(last.beatAt));
  setText(byId('left'), outage !== undefined ? 'unknown' : isLed ? span(leftMs) : 'none');
  const isEnding = outage === undefined && exitStatusOf(known, leadership) !== undefined;
  setText(byId('countdown'), isEnding ? `; its lease ends in ${span(leftMs)}` : '');
  const part = outage !== undefined || !isLed ? 0 : leftMs / last.leaseMs;
  byId('gauge').style.transform = `scaleX(${part})`;
}

const shown = new WeakMap();

/** Prepends only the new entries, to preserve the scroll position. */
export function showLog(known) {
  const host = byId('log');
  const isSame = shown.get(host) === known;
  const newest = isSame ? known.log.indexOf(host.firstFact) : -1;
  // Earlier terms are added at the other end.
  const first = newest + host.children.length < known.log.length ? -1 : newest;
  const added = first < 0 ? known.log : known.log.slice(0, first);
  if (first < 0) host.replaceChildren();
  host.prepend(...added.map(entry));
  while (host.children.length > known.log.length) host.lastChild.remove();
  host.firstFact = known.log[0];
  shown.set(host, known);
}

function entry({ is, at, text, why: because }) {
  const words = element('p', {}, element('b', { textContent: text }));
  if (because) words.append(element('span', { textContent: `: ${because}` }));
  const when = element('time', { className: 'when', textContent: moment(at), dateTime: new Date(at).toISOString() });
  const row = element('li', {}, when, words);
  row.dataset.is = is;
  return row;
}

/** @param outage if set, the buttons do not name the leaders */
export function showElections(elections, chosen, outage, choose) {
  byId('elections').hidden = elections.length < (chosen === undefined ? 1 : 2);
  const own = elections.filter(({ isInternal }) => !isInternal);
  const internal = elections.filter(({ isInternal }) => isInternal);
  const group = byId('internal');
  group.hidden = internal.length === 0;
  setText(group.firstChild, `Internal elections of clusters and pools (${internal.length})`);
  // Opened once for each choice, so that the user can close it again.
  if (group.dataset.chosen !== chosen && internal.some(({ name }) => name === chosen)) group.open = true;
  group.dataset.chosen = chosen;
  showChoices(byId('own'), own, chosen, outage, choose);
  showChoices(group.lastChild, internal, chosen, outage, choose);
}

function showChoices(host, elections, chosen, outage, choose) {
  const kept = new Map([...host.children].map((button) => [button.dataset.election, button]));
  const buttons = elections.map((known) => {
    const button = kept.get(known.name) ?? newChoice(known.name, choose);
    button.setAttribute('aria-pressed', `${known.name === chosen}`);
    const isKnown = outage === undefined && known.trouble === undefined;
    button.dataset.health = (isKnown && healthOf(known)) || '';
    setText(button.lastChild, isKnown ? headline(known, leadershipOf(known, 0)) : 'unknown');
    return button;
  });
  const isSame = buttons.length === host.children.length && buttons.every((button, n) => button === host.children[n]);
  if (!isSame) host.replaceChildren(...buttons);
}

function newChoice(name, choose) {
  const button = element('button', { type: 'button' }, name, element('small'));
  button.dataset.election = name;
  button.addEventListener('click', () => {
    choose(name);
    button.parentElement.scrollLeft = 0; // On a phone, the chosen one moves to the front.
  });
  return button;
}

/** Describes the timeline for screen readers. */
export function describe(known, now, outage) {
  const leadership = leadershipOf(known, now);
  const present = outage === undefined ? headline(known, leadership) : staleHeadline(known, leadership, outage);
  const terms = known.terms.slice(-5).map(({ term, holder }) => `term ${term} of ${holder}`);
  return `Timeline of the candidates. ${present}. The last terms: ${terms.join(', ')}.`;
}
