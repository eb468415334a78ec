// The search view: lists the indexes and runs a query.
import { ReplyError, pairs, toBytes } from './client.js';
import { element, find, note, show, showAnswer, stored, table } from './elements.js';
import { count, readable } from './format.js';
import { askAbout } from './keys.js';

const PAGE = 10;
const VALUE_BYTES = 1000;

// As byte strings, in the order of the options.
let indexes = [];

export function setUpQuery(client) {
  let search;
  const showPage = offset => {
    find('query-previous').hidden = find('query-next').hidden = true;
    find('query-previous').onclick = () => showPage(offset - PAGE);
    find('query-next').onclick = () => showPage(offset + PAGE);
    show('results', note('Searching…'));
    showAnswer('results', results(client, search, offset));
  };
  find('query').onsubmit = event => {
    event.preventDefault();
    search = { index: indexes[event.target.index.selectedIndex], query: toBytes(event.target.query.value) };
    showPage(0);
  };
}

/** Reads the list of indexes. Returns false if the node has no search commands. */
export async function listIndexes(client) {
  const choice = find('query').index;
  const chosen = indexes[choice.selectedIndex];
  let problem = '';
  try {
    indexes = (await client.askIn(0, 'FT._LIST')).sort();
  } catch (error) {
    if (error instanceof ReplyError && error.message.startsWith('ERR unknown command')) {
      return false;
    }
    [indexes, problem] = [[], error.message];
  }
  choice.replaceChildren(...indexes.map(index => element('option', { selected: index === chosen }, readable(index, 200))));
  find('query-run').disabled = indexes.length === 0;
  if (indexes.length === 0 || chosen === undefined) {
    show('results', note(problem || (indexes.length === 0 ? 'There are no indexes. FT.CREATE makes one.' : 'Enter a query.')));
  }
  return true;
}

async function results(client, { index, query }, offset) {
  let reply;
  try {
    reply = await askAbout(client, 0, ['FT.SEARCH'], index, query, 'LIMIT', offset, PAGE, 'DIALECT', 2);
  } catch (error) {
    return [element('p', { role: 'alert' }, readable(error.message, VALUE_BYTES))];
  }
  const [total, ...found] = reply;
  const rows = pairs(found).map(([key, fields]) => [
    stored(key),
    element('dl', {}, ...pairs(fields ?? []).flatMap(([name, value]) =>
      [element('dt', {}, stored(name)), element('dd', {}, element('code', {}, readable(String(value), VALUE_BYTES)))])),
  ]);
  find('query-previous').hidden = offset === 0;
  find('query-next').hidden = offset + PAGE >= total;
  return rows.length === 0 ? [note('No results.')]
    : [note(`${count(offset + 1)} to ${count(offset + rows.length)} of ${count(total)}`), table(['Key', 'Fields'], rows)];
}
