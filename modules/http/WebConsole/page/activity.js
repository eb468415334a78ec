// What clients do at this node, and which keys cost most.
import { pairs } from './client.js';
import { find, note, showAnswer, stored, table } from './elements.js';
import { count, duration, size, time } from './format.js';
import { askAbout } from './keys.js';

const ROWS = 8;
const KEYS_AT_ONCE = 5000;

export function setUpActivity(client) {
  let search;
  find('find-hot').onclick = () => showAnswer('hot',
    client.ask('HOTKEYS', 'START', 'METRICS', 1, 'CPU', 'COUNT', ROWS, 'DURATION', 10).then(() => hotKeys(client)));
  find('find-large').onclick = () => {
    search ??= largeKeys(client);
    showAnswer('large', search.next().then(
      step => { search = step.done ? null : search; return step.value ?? []; },
      error => { search = null; throw error; }));
  };
}

export const showActivity = client => Promise.all([
  showAnswer('hot', hotKeys(client)), showAnswer('slow', slowCommands(client)), showAnswer('clients', clients(client)),
]);

async function hotKeys(client) {
  const report = Object.fromEntries(pairs((await client.ask('HOTKEYS', 'GET'))?.[0] ?? []));
  const rows = pairs(report['by-cpu-time-us'] ?? []).map(([key, microseconds]) => [stored(key), duration(microseconds / 1e6)]);
  return 'tracking-active' in report
    ? [table(['Key', 'CPU time'], rows, 'No key was used.'),
      note(report['tracking-active'] ? 'Tracking…' : `Tracked at ${time(report['collection-start-time-unix-ms'])}.`)]
    : [note('Tracking slows commands slightly.')];
}

async function slowCommands(client) {
  const rows = (await client.ask('SLOWLOG', 'GET', ROWS))
    .map(([, at, microseconds, words]) => [time(at * 1000), duration(microseconds / 1e6), stored(words.join(' '))]);
  return [table(['Time', 'Duration', 'Command'], rows, 'None.')];
}

async function clients(client) {
  const rows = (await client.ask('CLIENT', 'LIST')).trim().split('\n')
    .map(line => Object.fromEntries(line.split(' ').map(field => field.split(/=(.*)/))))
    .sort((a, b) => b['tot-cmds'] - a['tot-cmds']).slice(0, ROWS)
    .map(one => [one.addr, stored(one.name || one['lib-name']), stored(one.user), count(Number(one['tot-cmds'])), one.cmd]);
  return [table(['Address', 'Name', 'User', 'Commands', 'Last command'], rows, 'None.')];
}

/** Goes through all databases, and stops now and then with the largest keys so far. */
async function* largeKeys(client) {
  let [largest, seen, pauseAt] = [[], 0, KEYS_AT_ONCE];
  const result = scope => [
    table(['Key', 'Database', 'In memory'], largest.map(one => [stored(one.key), one.database, size(one.bytes)]), 'No keys.'),
    note(`Scanned ${scope} ${count(seen)} keys.`),
  ];
  for (const [, database] of (await client.ask('INFO', 'keyspace')).matchAll(/^db(\d+):/gm)) {
    let [cursor, keys] = ['0', []];
    do {
      [cursor, keys] = await client.askIn(database, 'SCAN', cursor, 'COUNT', 500);
      const measured = await Promise.all(keys.map(async key =>
        ({ key, database, bytes: await askAbout(client, database, ['MEMORY', 'USAGE'], key).catch(() => null) })));
      largest = [...largest, ...measured.filter(one => one.bytes)].sort((a, b) => b.bytes - a.bytes).slice(0, ROWS);
      seen += keys.length;
      if (seen >= pauseAt) {
        pauseAt += KEYS_AT_ONCE;
        yield result('the first');
      }
    } while (cursor !== '0');
  }
  return result('all');
}
