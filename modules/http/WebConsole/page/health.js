// What /status says, as a verdict.
import { count, duration, size } from './format.js';

const LAG_BYTES_MAX = 16 << 20;
const REGION_LAG_SECONDS_MAX = 30;
const CLOCK_SECONDS_MAX = 1;

export const regionOf = member => member.region || 'default';

export const isAbsent = member => member.state === 'down' || (member.state !== 'left' && member.connected === 0);

function* faults({ node, journal, store, cluster }) {
  yield node.refusal ?? node.writeRefusal;
  yield node.state !== 'loading' && !journal.writable && 'The journal is not writable. Check the disk.';
  yield (store.digestMismatches > 0 || store.damagedPartitions > 0) && 'Data corruption was detected in memory or on disk.';
  yield node.state === 'serving' && cluster.effectiveReplicasMin === 0 && 'Some partitions have no reachable replica.';
}

function* doubts({ node, cluster, clients }) {
  yield node.state !== 'serving' && `This node is ${node.state}.`;
  const lost = cluster.regions.filter(region => region.membersConnected === 0).map(region => region.name);
  for (const { name, lagSeconds } of cluster.regions) {
    yield lost.includes(name) ? `Region ${name} cannot be reached, and may still be serving.`
      : lagSeconds > REGION_LAG_SECONDS_MAX && `Region ${name} is ${duration(lagSeconds)} behind.`;
  }
  for (const member of cluster.members.filter(member => !member.self && member.state !== 'left')) {
    yield isAbsent(member) && !lost.includes(regionOf(member)) && `Node ${member.node} cannot be reached, and may still be serving.`;
    yield !member.compatible && `Node ${member.node} has incompatible modules.`;
    yield member.lagBytes > LAG_BYTES_MAX && `Node ${member.node} is ${size(member.lagBytes)} behind.`;
    yield Math.abs(member.clockAheadSeconds) > CLOCK_SECONDS_MAX &&
      `The clock of node ${member.node} is off by ${duration(member.clockAheadSeconds)}.`;
  }
  yield cluster.underreplicatedPartitions > 0 &&
    `${count(cluster.underreplicatedPartitions)} partitions have fewer than ${cluster.replicas} replicas.`;
  yield clients.connected > 0.9 * clients.max && `${count(clients.connected)} of ${count(clients.max)} connections are in use.`;
}

export function judge(status, checks = []) {
  const [bad, doubtful] = [faults(status), [...doubts(status), ...checks.map(check => check.finding)]].map(found => [...found].filter(Boolean));
  const [tone, title] = bad.length > 0 ? ['bad', 'Clients are affected']
    : doubtful.length > 0 ? ['doubtful', 'Needs attention']
    : ['good', 'Healthy'];
  return { tone, title, findings: [...bad, ...doubtful] };
}
