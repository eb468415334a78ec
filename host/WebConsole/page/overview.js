// How the node and its cluster are.
import { chart } from './chart.js';
import { element, find, note, show, table } from './elements.js';
import { count, duration, size, time } from './format.js';
import { isAbsent, judge } from './health.js';

const read = async path => (await fetch(path)).json();

export async function showOverview() {
  const [status, history] = await Promise.all([read('status'), read('console/history')]);
  const { node, versions, memory, cluster, errors } = status;
  find('identity').textContent = `node ${node.id} · version ${versions.marekvs} · up ${duration(node.uptimeSeconds)}`;
  showHealth(status);
  show('charts', ...history.length === 0 ? [] : [
    chart('Commands per second', history, 'commands', count),
    chart('Latency, 99th percentile', history, 'latencyMicroseconds', value => duration(value / 1e6)),
    chart(`Data in memory (max ${size(memory.maxBytes)})`, history, 'memoryBytes', size),
    chart('Data on disk', history, 'storeBytes', size),
  ]);
  show('members',
    table(['Node', 'State', 'Address', 'Zone', 'Replication lag', 'Last seen'], cluster.members.map(describe), 'None yet.'),
    note(`This node has ${count(status.data.keys)} keys and ${count(status.clients.connected)} clients.`));
  show('warnings', table(['Time', 'Message'], errors.map(error => [time(error.at), error.message]), 'None.'));
}

function showHealth(status) {
  const { tone, title, findings } = judge(status);
  find('health').className = `card wide ${tone}`;
  show('health', element('h2', {}, title),
    element('ul', { hidden: findings.length === 0 }, ...findings.map(finding => element('li', {}, finding))));
}

function describe(member) {
  const [tone, state] = isAbsent(member) ? ['bad', 'unreachable'] : [member.state === 'active' ? 'good' : 'doubtful', member.state];
  return [
    `${member.node}${member.self ? ' (this node)' : ''}`,
    element('span', { className: tone }, state),
    member.address,
    member.zone || '–',
    member.connected ? size(member.lagBytes ?? 0) : '–',
    'silenceSeconds' in member ? `${duration(member.silenceSeconds)} ago` : '–',
  ];
}
