// The key browser.
import { pairs, toBytes } from './client.js';
import { element, find, note, show, showAnswer, stored, table } from './elements.js';
import { count, duration, readable, size } from './format.js';

const PAGE = 50;
const SCANS_MAX = 200;
const STRING_BYTES = 4096;
const DOCUMENT_BYTES = 65536;
const MEMBERS_MAX = 1000;

// With all its bytes escaped, such a name still fits a message.
const NAME_BYTES_MAX = 8192;

// For each type: what counts its elements, what reads the first ones, the headings, and the rows of that reply.
const COLLECTIONS = new Map([
  ['hash', ['HLEN', ['HSCAN', 0, 'COUNT', PAGE], ['Field', 'Value'], ([, found]) => pairs(found)]],
  ['set', ['SCARD', ['SSCAN', 0, 'COUNT', PAGE], ['Member'], ([, found]) => found.map(member => [member])]],
  ['zset', ['ZCARD', ['ZRANGE', 0, PAGE - 1, 'WITHSCORES'], ['Member', 'Score'], pairs]],
  ['list', ['LLEN', ['LRANGE', 0, PAGE - 1], ['Index', 'Element'], found => [...found.entries()]]],
  ['array', ['ARCOUNT', ['ARSCAN', 0, Number.MAX_SAFE_INTEGER, 'LIMIT', PAGE], ['Index', 'Value'], found => pairs(found.flat())]],
  ['stream', ['XLEN', ['XRANGE', '-', '+', 'COUNT', PAGE], ['ID', 'Fields'], found => found.map(([id, fields]) => [id, fields.join(' ')])]],
]);

export const askAbout = (client, database, command, key, ...rest) => key.length > NAME_BYTES_MAX
  ? Promise.reject(new Error('The name of this key is too long for the console.'))
  : client.askIn(database, ...command, key, ...rest);

export function setUpKeys(client) {
  let search;
  const showNext = () => {
    show('found', note('Searching…'));
    showAnswer('found', nextKeys(client, search));
  };
  find('search-on').onclick = showNext;
  find('search').onsubmit = event => {
    event.preventDefault();
    search = { pattern: toBytes(event.target.pattern.value), database: event.target.database.value, cursor: '0' };
    showNext();
  };
}

async function nextKeys(client, search) {
  const { database, pattern } = search;
  const keys = [];
  let scans = 0;
  do {
    const [cursor, found] = await client.askIn(database, 'SCAN', search.cursor, 'MATCH', pattern, 'COUNT', scans < 3 ? PAGE : 10 * PAGE);
    search.cursor = cursor;
    keys.push(...found);
  } while (search.cursor !== '0' && keys.length < PAGE && ++scans < SCANS_MAX);
  find('search-on').hidden = search.cursor === '0';
  const rows = await Promise.all(keys.sort().map(async key => [
    element('button', { onclick: () => showAnswer('value', value(client, database, key)) }, key === '' ? '(empty name)' : stored(key)),
    await askAbout(client, database, ['TYPE'], key).catch(() => '–'),
  ]));
  return [table(['Key', 'Type'], rows, search.cursor === '0' ? 'No keys.' : 'None so far.')];
}

async function value(client, database, key) {
  const ask = (command, ...rest) => askAbout(client, database, [command], key, ...rest);
  const [type, left] = await Promise.all([ask('TYPE'), ask('PTTL')]);
  const head = extent => [
    element('h2', {}, stored(key)), note(`${type} · ${extent} · ${left < 0 ? 'does not expire' : `expires in ${duration(left / 1000)}`}`),
  ];
  if (type === 'string') {
    return [...head(size(await ask('STRLEN'))), element('pre', {}, readable(await ask('GETRANGE', 0, STRING_BYTES), STRING_BYTES))];
  }
  if (type === 'ReJSON-RL') {
    const bytes = await askAbout(client, database, ['MEMORY', 'USAGE'], key);
    return [...head(size(bytes)), ...bytes > DOCUMENT_BYTES ? await outline(ask) : [
      element('pre', {}, readable(await ask('JSON.GET', 'INDENT', '  ', 'NEWLINE', '\n', 'SPACE', ' ') ?? '', 4 * DOCUMENT_BYTES)),
    ]];
  }
  if (!COLLECTIONS.has(type)) {
    return type === 'none' ? [note('This key no longer exists.')] : head('the console cannot show this type');
  }
  const [length, first, headings, toRows] = COLLECTIONS.get(type);
  const rows = toRows(await ask(...first)).map(cells => cells.map(stored));
  return [...head(`${rows.length} of ${count(await ask(length))} shown`), table(headings, rows, 'Empty.')];
}

/** The first members or elements of a large document, with their types. */
async function outline(ask) {
  const type = await ask('JSON.TYPE');
  const length = type === 'array' ? await ask('JSON.ARRLEN') : type === 'object' ? await ask('JSON.OBJLEN') : 0;
  const remark = note(`This ${type} is too large to show.${length > 0 ? ` It has ${count(length)} ${type === 'array' ? 'elements' : 'members'}.` : ''}`);
  if (length === 0 || (type === 'object' && length > MEMBERS_MAX)) {
    return [remark];
  }
  const [types, names] = await Promise.all(type === 'array' ? [ask('JSON.TYPE', `$[:${PAGE}]`)] : [ask('JSON.TYPE', '$.*'), ask('JSON.OBJKEYS')]);
  return [remark, table([names ? 'Member' : 'Index', 'Type'], types.slice(0, PAGE).map((one, i) => [stored(names?.[i] ?? i), one]), 'Empty.')];
}
