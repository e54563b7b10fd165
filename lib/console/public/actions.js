/** Sends the operator's actions to the console, and shows the responses. */
import { byId, setText } from './format.js';

const KEY = 'tenure-token';

/**
 * Moves the token from the URL to the browser's storage, so that it does not end up in a copied link or a screenshot.
 * A tab keeps its own token. One that a link has opened has none, and takes the latest.
 */
export function takeToken() {
  const url = new URL(location.href);
  const given = url.searchParams.get('token');
  if (given !== null) {
    sessionStorage.setItem(KEY, given);
    localStorage.setItem(KEY, given);
    url.searchParams.delete('token');
    history.replaceState(null, '', url);
  }
  return sessionStorage.getItem(KEY) ?? localStorage.getItem(KEY) ?? '';
}

export function showResult(text, bad = false) {
  const host = byId('said');
  host.toggleAttribute('data-bad', bad);
  setText(host, text);
}

export async function sendAction(token, action) {
  showResult('');
  try {
    const answer = await fetch('/actions', {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(action),
    });
    const { said, error } = await answer.json();
    showResult(said === undefined ? error : `Done: ${said}.`, said === undefined);
  } catch {
    showResult('The console did not answer, so the outcome is unknown.', true);
  }
}

/** Asks the operator to confirm a revoke, and whether the leader is confirmed dead. */
export function confirmRevoke({ holder, term }, then) {
  const dead = byId('dead');
  dead.checked = false;
  confirm(`Revoke ${holder}, leader of term ${term}?`, () => then(dead.checked));
}

/** Opens the page's dialog, and calls `then` if the operator confirms. */
export function confirm(question, then) {
  const dialog = byId('confirm');
  setText(byId('confirm-title'), question);
  dialog.returnValue = 'cancel';
  dialog.addEventListener(
    'close',
    () => {
      if (dialog.returnValue === byId('confirm-yes').value) then();
    },
    { once: true },
  );
  dialog.showModal();
}
