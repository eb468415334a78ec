// The parts that views are made of. Whatever is put into them is text.
import { readable } from './format.js';

export const find = id => document.getElementById(id);

export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

export const note = text => element('p', { className: 'quiet' }, text);

export const stored = bytes => element('code', {}, readable(String(bytes), 200));

export function table(headings, rows, whenEmpty) {
  const row = (tag, cells) => element('tr', {}, ...cells.map(cell => element(tag, {}, cell)));
  return rows.length === 0 ? note(whenEmpty) : element('table', {},
    element('thead', {}, row('th', headings)), element('tbody', {}, ...rows.map(cells => row('td', cells))));
}

/** What stays the same is left alone, with its selection, and is not read aloud again. */
export function show(id, ...parts) {
  const shown = find(id).childNodes;
  if (parts.length !== shown.length || parts.some((part, i) => !part.isEqualNode(shown[i]))) {
    find(id).replaceChildren(...parts);
  }
}

/** Shows what the node is asked for, or why it does not tell. */
export async function showAnswer(id, parts) {
  show(id, ...await parts.catch(error => [note(error.message)]));
}
