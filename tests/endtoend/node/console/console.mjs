// The console in a browser, used with the keyboard. usage: node console.mjs URL RESP_PORT
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { connect } from 'node:net';
import { chromium } from 'playwright-core';

const [url, port] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath: execSync('command -v chromium').toString().trim() });
const page = await browser.newPage();
page.setDefaultTimeout(120_000);
const complaints = [];
page.on('pageerror', error => complaints.push(error.message));
page.on('console', message => message.type() === 'error' && complaints.push(message.text()));
page.on('request', request => request.url().startsWith(url) || complaints.push(request.url()));

const press = (role, name) => page.getByRole(role, { name, exact: true }).press('Enter');
function sees(id, text) {
  return page.locator(`#${id}`).filter({ hasText: text }).waitFor();
}

// While it is set, the node echoes these fields in place of INFO.
let info = null;

// While it is set, this reply replaces that of CONFLICTS LIST, which is empty on a single node.
let conflicts = null;
const resp = value => value === null ? '$-1\r\n'
  : Array.isArray(value) ? `*${value.length}\r\n${value.map(resp).join('')}`
  : typeof value === 'number' ? `:${value}\r\n` : `$${value.length}\r\n${value}\r\n`;

// While it is set, replies wait in this list, and arrive just before the connection closes.
let delayed = null;
await page.routeWebSocket(/commands$/, socket => {
  const node = socket.connectToServer();
  socket.onMessage(message => node.send(info && message.startsWith('["INFO"') ? JSON.stringify(['PING', info.join('\r\n')]) : message));
  node.onMessage(reply => delayed ? delayed.push(reply)
    : socket.send(conflicts ? Buffer.from(reply.toString('latin1').replace(resp(['0', [], []]), resp(conflicts)), 'latin1') : reply));
  node.onClose(() => {
    delayed?.forEach(reply => socket.send(reply));
    delayed = null;
    socket.close();
  });
});

await page.goto(url);
await sees('login', 'Password');
assert.doesNotMatch(await page.textContent('body'), /version|Healthy/);
await page.keyboard.type('wrong\n');
await sees('login-error', 'WRONGPASS');
await page.keyboard.type('sésame\n');
await sees('health', 'Healthy');
await sees('members', '(this node)');
await sees('charts', 'Commands per second');
await sees('clients', 'console');
await press('button', 'Track for 10 s');
await sees('hot', /Tracking…|Tracked at/);
await press('button', 'Scan 5,000 keys');
await sees('large', 'In memorylong0');

assert.equal(await page.locator('#regions').isVisible(), false);
await sees('protection', /^CheckStateLast backup(never|unknown)Journal archive(off|unknown)$/);
await page.route('**/status', async route => {
  const json = await (await route.fetch()).json();
  json.node.role = 'member';
  Object.assign(json.cluster, { replicas: 3, effectiveReplicasMin: info ? 2 : 3, underreplicatedPartitions: info ? 1500 : 0 });
  json.cluster.members.push({ node: 2, state: 'down', compatible: true, address: 'far:6379', region: '<b>us</b>' });
  json.cluster.regions.push(
    { name: '<b>us</b>', members: 1, membersConnected: 0, lagSeconds: 50, lagBytes: 2048 },
    { name: 'asia', members: 2, membersConnected: 2, lagSeconds: 40, lagBytes: 1024, roundTripSeconds: 0.06 });
  await route.fulfill({ json });
});
await sees('health', /Region <b>us<\/b> cannot be reached, and may still be serving.Region asia is 40 s behind.$/);
await sees('regions', '<b>us</b>0 of 1unreachable for 50 s, 2 KiB–asia2 of 240 s, 1 KiB60 ms');
await sees('members', 'far:6379<b>us</b>');
await sees('protection', 'Replicas3 of each partitionRebalancingunknown');
info = [
  'server_time_usec:1000000000000', 'cluster_partitions_rebalancing:1024', 'cluster_users_drift:app,<b>\xc3\xa9</b>', 'cluster_settings_drift:',
  'last_cluster_backup_time:740800', 'archive_status:failing', 'archive_lag_seconds:300',
];
await sees('protection', 'Replicas1,500 partitions have fewer than 3; the lowest count is 2Rebalancing75% in place, 1,024 partitions to go');
await sees('protection', /Drift of usersapp, <b>é<\/b>Drift of settingsnoneLast backup3 d ago, at .*Journal archivefailing, 5 min behind$/);
await sees('health', /are moving to new owners.*app, <b>é<\/b>. Set them with CLUSTER ACL SETUSER.The last backup is 3 d old.*cannot archive/);
assert.equal(await page.getByRole('progressbar', { name: 'Rebalancing' }).getAttribute('value'), '75');
assert.equal(await page.locator('main b').count(), 0);
info = null;
await page.unrouteAll({ behavior: 'wait' });

await press('link', 'Keys');
for (const [key, text] of [
  ['<b>key</b>', '<img src=x onerror=alert(1)>'], ['\\xff\\x00', 'é'], ['long', '…'], ['hash', 'fieldvalue'], ['set', 'member'],
  ['zset', 'first1.5'], ['list', '0head1tail'], ['stream', '1-1what happened'], ['array', '7seventh'],
  ['doc', /\{\n  "<b>a<\/b>": \[\n    1\n  ]\n}/], ['large', 'It has 2 members.MemberTypetextstringninteger'],
]) {
  await press('button', key);
  await sees('value', text);
  assert.equal(await page.locator('main b, main img').count(), 0);
}
await page.getByLabel('Database').fill('3');
await press('button', 'Search');
await sees('found', 'elsewhere');

await press('link', 'Conflicts');
await sees('conflict-list', 'No conflicts.');
conflicts = ['1f', [Object.entries({
  id: 'c0ffee', kind: 'value', db: 0, key: '<b>key</b>', type: 'hash', element: '<b>f</b>', value: '<img src=x>', length: 11, 'expires-at': null,
  'loser-node': 1, 'loser-region': '<b>eu</b>', 'loser-time': 1e12, 'winner-node': null, 'winner-region': null, 'winner-time': null,
}).flat()], [2]];
await press('button', 'Show newest');
await sees('conflict-list', /did not answer: 2.*Overwritten0<b>key<\/b><b>f<\/b><img src=x>node 1 in <b>eu<\/b>2001.*–c0ffee/);
assert.equal(await page.locator('main b, main img').count(), 0);
conflicts = null;
await press('button', 'Older conflicts');
await sees('conflict-list', 'No conflicts.');

await press('link', 'Search');
await sees('query', '<b>notes</b>');
const query = async (text, result) => {
  await page.getByRole('textbox', { name: 'Query' }).fill(text);
  await press('button', 'Run query');
  await sees('results', result);
};
await query('tea', '1 to 10 of 11');
await press('button', 'Next results');
await sees('results', '11 to 11 of 11');
await query('@text:n7', 'note:7text<b>tea</b> n7');
assert.equal(await page.locator('main b').count(), 0);
await query('coffee', 'No results.');
await query('(tea', /Syntax error/i);

const verdict = await page.evaluate(async () => {
  const status = await (await fetch('status')).json();
  status.cluster.members.push({ node: 2, state: 'down', compatible: true });
  return (await import('./console/health.js')).judge(status);
});
assert.deepEqual(verdict, { tone: 'doubtful', title: 'Needs attention', findings: ['Node 2 cannot be reached, and may still be serving.'] });
assert.deepEqual(complaints, []);

await press('button', 'Log out');
await sees('login', 'Password');

// A login ends while every view has data and a reply is in flight. The next user, who may read nothing, sees none of it.
const logIn = async user => {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill('secret');
  await press('button', 'Log in');
};
await logIn('ada');
await query('@text:n7', 'note:7');
await press('link', 'Overview');
await sees('clients', 'ada');
await press('button', 'Scan 5,000 keys');
await sees('large', 'long');
await press('link', 'Keys');
await press('button', 'zset');
await sees('value', 'first1.5');
delayed = [];
await press('button', 'stream');
connect(port, '127.0.0.1').end('AUTH sésame\r\nACL DELUSER ada\r\n').resume();
await page.locator('#login').waitFor();
await logIn('bob');
await page.locator('#keys-view').waitFor();
assert.doesNotMatch(await page.textContent('body'), /ada|long|zset|first1|stream|happened|note/);
assert.equal(await page.locator('#query [name=query]').inputValue(), '*');
await sees('found', 'NOPERM');
assert.equal(await page.textContent('#value'), 'Select a key.');
assert.deepEqual(complaints, []);
await browser.close();
