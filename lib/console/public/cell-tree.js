/** Renders a cell's tree as nested lists, and briefly highlights new nodes. */
import { byId, element } from './format.js';

const MARKED_MS = 4_000;

let drawn = '';
/** The time at which each path was first seen. Undefined before the first response. */
let seen;

const below = (path, name) => (path === '/' ? `/${name}` : `${path}/${name}`);

/** Renders breadcrumbs to the ancestors of the displayed subtree. */
export function showPath(path, go) {
  const nav = byId('path');
  if (nav.dataset.path === path) return;
  nav.dataset.path = path;
  const parts = path === '/' ? [] : path.slice(1).split('/');
  const buttons = parts.map((_, at) => {
    const to = `/${parts.slice(0, at).join('/')}`;
    const button = element('button', { type: 'button', textContent: to });
    button.addEventListener('click', () => go(to));
    return button;
  });
  nav.replaceChildren(...buttons);
}

export function showTree({ path, tree }, go) {
  const now = performance.now();
  const fresh = remember(path, tree, now);
  const state = JSON.stringify([path, tree, [...fresh]]);
  if (state === drawn) return;
  drawn = state;
  const host = byId('tree');
  if (tree === undefined) host.replaceChildren(element('p', { textContent: `There is no node ${path}.` }));
  else host.replaceChildren(element('ul', {}, itemOf(tree, path, fresh, go)));
}

/** @returns the paths that appeared recently */
function remember(path, tree, now) {
  const paths = [];
  const walk = (node, at) => {
    paths.push(at);
    for (const child of node.children) walk(child, below(at, child.name));
  };
  if (tree) walk(tree, path);
  const before = seen;
  seen = new Map(paths.map((at) => [at, before === undefined ? Number.NEGATIVE_INFINITY : (before.get(at) ?? now)]));
  return new Set(paths.filter((at) => now - seen.get(at) < MARKED_MS));
}

function itemOf(node, path, fresh, go) {
  const { name, kind, session, version, bytes, children, more } = node;
  const facts = [
    kind === 'ephemeral' ? `ephemeral, session 0x${session.toString(16)}` : kind !== 'persistent' && kind,
    version > 0 && `version ${version}`,
    bytes > 0 && `${bytes.toLocaleString('en-US')} B`,
  ].filter(Boolean);
  const item = element('li', {}, element('strong', { textContent: name }));
  item.dataset.kind = kind;
  item.toggleAttribute('data-new', fresh.has(path));
  if (facts.length > 0) item.append(element('small', { textContent: ` ${facts.join(' · ')}` }));
  const items = children.map((child) => itemOf(child, below(path, child.name), fresh, go));
  if (more > 0) items.push(element('li', {}, restOf(path, more, children.length > 0, go)));
  if (items.length > 0) item.append(element('ul', {}, ...items));
  return item;
}

/** Renders the count of omitted children, as a button that opens their parent's subtree. */
function restOf(path, more, hasOthers, go) {
  const textContent = `${more.toLocaleString('en-US')} ${hasOthers ? 'more' : 'below'}`;
  if (path === byId('path').dataset.path) return element('small', { textContent }); // This subtree is already open.
  const button = element('button', { type: 'button', textContent });
  button.addEventListener('click', () => go(path));
  return button;
}
