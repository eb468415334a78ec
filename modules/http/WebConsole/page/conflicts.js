// The conflict log of all connected nodes, a page at a time.
import { pairs, toBytes } from './client.js';
import { element, find, note, showAnswer, stored, table } from './elements.js';
import { readable, size, time } from './format.js';

const PAGE = 50;
const VALUE_BYTES = 1000;

const MEANINGS = {
  value: 'Overwritten', lock: 'NX succeeded twice', update: 'Update lost', type: 'Hidden by another type',
  pop: 'Removed twice', delivery: 'Delivered twice', routine: 'Race within a region',
};

export function setUpConflicts(client) {
  find('conflict-filter').onsubmit = event => {
    event.preventDefault();
    const { pattern, routine } = event.target;
    showPage(client, ['MATCH', toBytes(pattern.value), ...routine.checked ? ['KIND', 'all'] : []], '0');
  };
}

function showPage(client, filters, cursor) {
  find('conflicts-older').hidden = true;
  showAnswer('conflict-list', readPage(client, filters, cursor));
}

async function readPage(client, filters, cursor) {
  const [next, entries, missing] = await client.ask('CONFLICTS', 'LIST', 'CURSOR', cursor, 'COUNT', PAGE, ...filters);
  Object.assign(find('conflicts-older'), { hidden: next === '0', onclick: () => showPage(client, filters, next) });
  const rows = entries.map(fields => Object.fromEntries(pairs(fields))).map(entry => [
    MEANINGS[entry.kind], entry.db, stored(entry.key), stored(entry.element ?? ''), lostValue(entry), side(entry, 'loser'), side(entry, 'winner'), entry.id,
  ]);
  return [
    ...missing.length > 0 ? [note(`The list may be incomplete. Nodes that did not answer: ${missing.join(', ')}.`)] : [],
    table(['Conflict', 'Database', 'Key', 'Element', 'Losing value', 'Losing write', 'Winning write', 'ID'], rows, 'No conflicts.'),
  ];
}

const lostValue = ({ value, length, 'expires-at': expiry }) => element('div', {},
  value === null ? '–' : element('code', {}, readable(value, VALUE_BYTES)),
  ...length > VALUE_BYTES ? [note(size(length))] : [],
  ...expiry === null ? [] : [note(`expires ${time(expiry)}`)]);

function side(entry, name) {
  const [node, region, at] = ['node', 'region', 'time'].map(field => entry[`${name}-${field}`]);
  return node === null ? '–' : element('div', {}, `node ${node}${region ? ` in ${readable(region, 200)}` : ''}`, note(time(at)));
}
