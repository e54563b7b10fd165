/** The locks page: a lookup by name and key, the held locks, and the keys of `Once`. */
import { isActing, sendAction } from './actions.js';
import { byId, setText } from './format.js';
import { needsOperator, showRows, titleOf } from './lock-rows.js';
import { startPolling } from './poll.js';
import { initTheme } from './theme.js';
import { count, moment, span } from './units.js';

/** An older list is not called live. */
const FRESH_MS = 30_000;
const LOOK_UP = 'A lock that is not listed may be held, so look it up.';

/** The name and key to look up. */
let chosen = lockInAddress();
/** The last response. */
let latest;
/** The response from before the last press, whose lookup is not the chosen one. */
let superseded;
/** The card that a link has named. Its place is known only once the lists are drawn. */
let target = location.hash.slice(1);
/** Whether the next request follows a press, which no cached answer may serve. */
let isAsked = true;
let consoleNow = Date.now();

/** The console reads a lock without a key every 10 s, and a key at each poll. */
const lookupFreshMs = () => (chosen?.key === undefined ? 12_000 : 4_000);

const queryOf = (lock) => (lock === undefined ? {} : { name: lock.name, ...(lock.key && { key: lock.key }) });

const poll = startPolling({
  address() {
    const query = { ...queryOf(chosen), ...(isAsked && { fresh: '1' }) };
    isAsked = false;
    return ['/locks', query];
  },
  everyMs: 2_000,
  warningOf: (last) => {
    const lookup = lookupIn(last)?.isInvalid ? undefined : lookupIn(last);
    if (lookup !== undefined && lookup.value === undefined) return lookup.trouble ? 'No lookup, retrying' : 'Reading';
    if (lookup && last.now - lookup.value.at > lookupFreshMs()) return `Lookup of ${moment(lookup.value.at)}`;
    const { value, trouble } = last?.locks.list ?? {};
    if (trouble !== undefined) return 'No list, retrying';
    return value && last.now - value.at > FRESH_MS ? `List of ${moment(value.at)}` : undefined;
  },
  render(last, now, why) {
    consoleNow = now;
    latest = last;
    byId('readonly').hidden = last?.mayAct !== false;
    const canAct = last?.mayAct === true && why === undefined && !isActing();
    showList(last === undefined ? {} : last.locks.list, canAct, why);
    showLookup(lookupIn(last), canAct, why);
    if (target === '' || last?.locks.list?.value === undefined) return;
    byId(target)?.scrollIntoView();
    target = '';
  },
});

const handlers = {
  lookUp,
  act: (action, waitText) => sendAction(action, consoleNow, () => poll({ keep: true }), waitText),
};

function lookupIn(response) {
  return response === superseded ? undefined : response?.locks.lookup;
}

function lockInAddress() {
  const given = new URLSearchParams(location.search);
  return given.has('name') ? { name: given.get('name'), key: given.get('key') || undefined } : undefined;
}

/** @param lock undefined closes the lookup */
function lookUp(lock) {
  if (!isChosen(lock)) history.pushState(null, '', `?${new URLSearchParams(queryOf(lock))}`);
  choose(lock);
  byId('lookup').scrollIntoView({ block: 'nearest' });
}

const isChosen = (lock) => lock?.name === chosen?.name && lock?.key === chosen?.key;

function choose(lock) {
  chosen = lock;
  isAsked = true;
  superseded = latest;
  fillForm();
  poll({ keep: true });
}

function fillForm() {
  byId('name').value = chosen?.name ?? '';
  byId('key').value = chosen?.key ?? '';
}

/** Why the lists may lack rows. Undefined if the whole table was read. */
function gapOf(list) {
  if (list === undefined) return 'The console was started with names, so it does not scan for locks.';
  if (list.value === undefined || list.trouble !== undefined) return list.trouble ?? 'Scanning the table…';
  const { scan, items } = list.value;
  if (scan === 'scanning') return `Scanning the table: ${count(items, 'item')} so far.`;
  return scan === 'atLimit' ? `The table is too large: the scan stopped after ${count(items, 'item')}.` : undefined;
}

function showList(list, canAct, trouble) {
  const { held = [], keys = [], malformed = [], omitted = {}, mayOmitDone, at } = list?.value ?? {};
  const gap = gapOf(list);
  const unknown = keys.filter(needsOperator).length + (omitted.unresolved ?? 0);
  const counts = `${count(held.length + (omitted.held ?? 0), 'holder')}, ${count(unknown, 'unresolved key')}`;
  const isPartial = gap !== undefined || malformed.length > 0;
  const isMarked = isPartial || unknown > 0 || held.some(({ state }) => state === 'silent');
  byId('summary').dataset.state = trouble ? 'unknown' : isMarked ? 'vacant' : 'led';
  setText(byId('headline'), trouble ? 'Unknown' : isPartial ? 'The lists are incomplete' : counts);
  const source =
    gap ?? `The lists are from a scan at ${moment(at)}, ${span(consoleNow - at)} ago. A lookup shows the present.`;
  const unreadable = omitted.malformed > 0 && `${count(omitted.malformed, 'more record')} cannot be read.`;
  setText(byId('why'), trouble ?? sentences(source, ...malformed, unreadable));
  const isStale = trouble !== undefined || list?.trouble !== undefined;
  showRows(byId('held'), held, canAct && !isStale, handlers, consoleNow);
  showRows(byId('keys'), keys, canAct && !isStale, handlers, consoleNow);
  const noteOf = (rows, more, none) =>
    sentences(
      isStale && rows.length > 0 && 'This is the last known state.',
      more > 0 && `This list omits ${count(more, 'more row')}.`,
      isPartial && 'This list is incomplete.',
      !isPartial && rows.length === 0 && none,
    );
  const mayLack = isPartial || omitted.held > 0;
  setText(byId('held-note'), sentences(noteOf(held, omitted.held, 'The scan found no held lock.'), mayLack && LOOK_UP));
  const done = mayOmitDone && 'Only some of the done keys are listed. Look up any other.';
  setText(byId('keys-note'), sentences(noteOf(keys, omitted.keys, 'The scan found no key.'), done));
}

function showLookup(lookup, canAct, trouble) {
  byId('lookup').hidden = chosen === undefined;
  if (chosen === undefined) return;
  const { held = [], keys = [] } = lookup?.value ?? {};
  setText(byId('lookup-title'), chosen.key === undefined ? `${chosen.name}, without a key` : titleOf(chosen));
  showRows(byId('found-held'), held, canAct, handlers, consoleNow);
  showRows(byId('found-keys'), keys, canAct, handlers, consoleNow);
  const found = lookup?.value && lookupText(lookup.value, latest.locks);
  setText(byId('lookup-note'), trouble ?? lookup?.trouble ?? found ?? 'Reading…');
}

function lookupText({ held, keys, malformed, at }, { tableName, list }) {
  const isEmpty = held.length + keys.length + malformed.length === 0;
  const hasKey = chosen.key !== undefined;
  const none = hasKey ? 'Nobody holds it, and no Once has a try of it.' : 'The lock without a key is free.';
  const otherTable = 'If your locks have a table of their own, start the console with --table.';
  const source = `Read at ${moment(at)} from table "${tableName}".`;
  return sentences(...malformed, !hasKey && keyedText(list), isEmpty && none, source, isEmpty && otherTable);
}

/** A lookup without a key does not read the name's keys, but the scan may have found some. */
function keyedText(list) {
  const leases = (list?.value?.held ?? []).filter(({ name, key }) => name === chosen.name && key !== undefined);
  const { size } = new Set(leases.map(({ key }) => key));
  const found = size > 0 && `The list below has ${count(size, 'held key')} of this name.`;
  return sentences(found, 'Each key is a lock of its own, so enter the key to look one up.');
}

const sentences = (...all) => all.filter(Boolean).join(' ');

byId('find').addEventListener('submit', (event) => {
  event.preventDefault();
  // The field drops the line breaks of a key that a link has filled in.
  const typed = byId('key').value;
  const key = typed === chosen?.key?.replace(/[\r\n]/g, '') ? chosen.key : typed || undefined;
  lookUp({ name: byId('name').value.trim(), key });
});
byId('close').addEventListener('click', () => lookUp(undefined));
addEventListener('popstate', () => isChosen(lockInAddress()) || choose(lockInAddress()));
fillForm();
initTheme(byId('theme'));
