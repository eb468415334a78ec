// How the node and its cluster are.
import { chart } from './chart.js';
import { element, find, note, show, table } from './elements.js';
import { count, duration, size, time } from './format.js';
import { isAbsent, judge, regionOf } from './health.js';
import { check, readInfo, showProtection } from './protection.js';

const read = async path => (await fetch(path)).json();

export async function showOverview(client) {
  const [status, history, info] = await Promise.all([read('status'), read('console/history'), readInfo(client)]);
  const { node, versions, memory, cluster, errors } = status;
  find('identity').textContent = `node ${node.id} · version ${versions.marekvs} · up ${duration(node.uptimeSeconds)}`;
  const checks = check(status, info);
  showHealth(status, checks);
  showProtection(checks);
  show('charts', ...history.length === 0 ? [] : [
    chart('Commands per second', history, 'commands', count),
    chart('Latency, 99th percentile', history, 'latencyMicroseconds', value => duration(value / 1e6)),
    chart(`Data in memory (max ${size(memory.maxBytes)})`, history, 'memoryBytes', size),
    chart('Data on disk', history, 'storeBytes', size),
  ]);
  const hasRegions = cluster.regions.length > 0;
  find('regions-card').hidden = !hasRegions;
  show('regions', table(['Region', 'Connected nodes', 'Replication lag', 'Round trip'], cluster.regions.map(describeRegion), ''));
  show('members',
    table(['Node', 'State', 'Address', ...hasRegions ? ['Region'] : [], 'Zone', 'Replication lag', 'Last seen'],
      cluster.members.map(member => describe(member, hasRegions)), 'None yet.'),
    note(`This node has ${count(status.data.keys)} keys and ${count(status.clients.connected)} clients.`));
  show('warnings', table(['Time', 'Message'], errors.map(error => [time(error.at), error.message]), 'None.'));
}

function showHealth(status, checks) {
  const { tone, title, findings } = judge(status, checks);
  find('health').className = `card wide ${tone}`;
  show('health', element('h2', {}, title),
    element('ul', { hidden: findings.length === 0 }, ...findings.map(finding => element('li', {}, finding))));
}

function describeRegion(region) {
  const isRemote = 'lagSeconds' in region;
  const tone = region.membersConnected === region.members ? 'good' : region.membersConnected === 0 ? 'bad' : 'doubtful';
  return [
    `${region.name}${isRemote ? '' : ' (this region)'}`,
    element('span', { className: tone }, `${region.membersConnected} of ${region.members}`),
    !isRemote ? '–' : `${region.membersConnected === 0 ? 'unreachable for ' : ''}${duration(region.lagSeconds)}, ${size(region.lagBytes)}`,
    region.roundTripSeconds ? duration(region.roundTripSeconds) : '–',
  ];
}

function describe(member, hasRegions) {
  const [tone, state] = isAbsent(member) ? ['bad', 'unreachable'] : [member.state === 'active' ? 'good' : 'doubtful', member.state];
  return [
    `${member.node}${member.self ? ' (this node)' : ''}`,
    element('span', { className: tone }, state),
    member.address,
    ...hasRegions ? [regionOf(member)] : [],
    member.zone || '–',
    member.connected ? size(member.lagBytes ?? 0) : '–',
    'silenceSeconds' in member ? `${duration(member.silenceSeconds)} ago` : '–',
  ];
}
