/** Sends the operator's actions to the console, and shows their progress and results. */
import { byId, setText } from './format.js';
import { token } from './token.js';

/** The console refuses an action that reaches it later than this. */
const DEADLINE_MS = 10_000;
const LATE =
  'No answer yet. If the console has started the action, its result will appear here. Otherwise it will never start.';

/** The progress or result of the latest action, by subject. */
const results = new Map();
/** The election or pool that the page shows. */
let subject;

/** Drops the result on display. An action in flight keeps its progress, and its result awaits the operator's return. */
export function setSubject(next) {
  if (!results.get(subject)?.isInFlight) results.delete(subject);
  subject = next;
  draw();
}

/** Whether the buttons must wait for an action. */
export const isActing = () => results.get(subject)?.isBlocking === true;

function draw() {
  const { text = '', kind = '' } = results.get(subject) ?? {};
  byId('result').dataset.kind = kind;
  byId('close-result').hidden = kind === '' || kind === 'pending';
  setText(byId('said'), text);
}

/**
 * @param now the time on the console's clock
 * @param onChange called whenever the progress has changed
 * @param waitText the progress of an action that is expected to take long
 * @returns whether the action is known to have taken effect
 */
export async function sendAction(action, now, onChange, waitText) {
  const result = {};
  results.set(subject, result);
  const show = (changes) => {
    Object.assign(result, changes);
    draw();
    onChange();
  };
  show({ text: waitText ?? 'Sending…', kind: 'pending', isInFlight: true, isBlocking: true });
  // The request is not aborted, because retrying all tasks of a pool can take minutes.
  const timer = setTimeout(show, DEADLINE_MS, { text: waitText ?? LATE, isBlocking: false });
  const { said, error } = await post(action, now + DEADLINE_MS);
  clearTimeout(timer);
  const outcome = said === undefined ? { text: error, kind: 'bad' } : { text: `Done: ${said}.`, kind: 'good' };
  show({ ...outcome, isInFlight: false, isBlocking: false });
  return said !== undefined;
}

async function post(action, deadline) {
  try {
    const answer = await fetch('/actions', {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'tenure-deadline': deadline },
      body: JSON.stringify(action),
    });
    return await answer.json();
  } catch {
    return { error: 'The console did not answer, so the outcome is unknown.' };
  }
}

byId('close-result').addEventListener('click', () => setSubject(subject));

/**
 * Opens the page's dialog, and calls `then` with the value of the chosen button, unless that is Cancel.
 * @param kind selects the dialog's paragraphs, by their `data-for`
 * @param label the text of the button that confirms
 */
export function confirm({ kind, question, label }, then) {
  const dialog = byId('confirm');
  for (const part of dialog.querySelectorAll('[data-for]')) part.hidden = !part.dataset.for.split(' ').includes(kind);
  setText(byId('confirm-title'), question);
  setText(byId('confirm-yes'), label);
  dialog.returnValue = 'cancel';
  dialog.addEventListener(
    'close',
    () => {
      if (!['cancel', ''].includes(dialog.returnValue)) then(dialog.returnValue);
    },
    { once: true },
  );
  dialog.showModal();
}
