/**
 * DOM helpers. The pages keep stored text as it is, because actions and links must name the real id.
 * Text is escaped only as it enters the document, so it must go through `element`, `setText`, `setTitle` or `visible`.
 */
import { escapeInvisible } from '../../base/plain-text.js';

/** Escapes invisible characters, except line feeds, which some messages have and which forge nothing on a page. */
export const visible = (text) => String(text ?? '').replace(/[^\n]+/g, escapeInvisible);

export const byId = (id) => document.getElementById(id);

/** Sets the text only if it differs, because screen readers announce every change of a live region. */
export function setText(node, text) {
  const shown = visible(text);
  if (node.textContent !== shown) node.textContent = shown;
}

export function setTitle(text) {
  document.title = `${visible(text)} – Tenure`;
}

/**
 * Enables or disables a button. A disabled button would lose the keyboard focus, so a focused one is only marked
 * `aria-disabled` until the focus moves on.
 */
export function enable(button, isEnabled) {
  const isFocused = document.activeElement === button;
  button.ariaDisabled = !isEnabled && isFocused ? 'true' : null;
  button.disabled = !isEnabled && !isFocused;
  if (!isEnabled && isFocused) button.addEventListener('blur', settle, { once: true });
}

/** A button that has the focus is only marked as disabled, and still receives clicks. */
export function onPress(button, then) {
  button.addEventListener('click', (event) => button.ariaDisabled === 'true' || then(event));
}

/** Shows an element with this text, or hides it if there is none. */
export function showNotice(node, text) {
  node.hidden = text === undefined;
  setText(node, text ?? '');
}

function settle({ currentTarget: button }) {
  if (button.ariaDisabled !== 'true') return;
  button.ariaDisabled = null;
  button.disabled = true;
}

const TEXT_PROPERTIES = ['textContent', 'ariaLabel'];

export function element(name, props = {}, ...children) {
  const node = document.createElement(name);
  for (const [key, value] of Object.entries(props)) node[key] = TEXT_PROPERTIES.includes(key) ? visible(value) : value;
  node.append(...children.map((child) => (typeof child === 'string' ? visible(child) : child)));
  return node;
}

/** Like `setText`, for a message in which backticks mark code. */
export function setMessage(node, text) {
  const parts = visible(text).split('`');
  if (parts.length % 2 === 0) return setText(node, text);
  if (node.textContent === parts.join('')) return;
  node.replaceChildren(...parts.map((part, n) => (n % 2 === 0 ? part : element('code', { textContent: part }))));
}
