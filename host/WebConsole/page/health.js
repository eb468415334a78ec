// What /status says, as a verdict.
import { count, duration, size } from './format.js';

const LAG_BYTES_MAX = 16 << 20;
const CLOCK_SECONDS_MAX = 1;

export const isAbsent = member => member.state === 'down' || (member.state !== 'left' && member.connected === 0);

function* faults({ node, journal, store, cluster }) {
  yield node.refusal ?? node.writeRefusal;
  yield node.state !== 'loading' && !journal.writable && 'The journal takes no writes: see to the disk.';
  yield store.digestMismatches > 0 && 'Memory or disk returned what was not written.';
  yield node.state === 'serving' && cluster.effectiveReplicasMin === 0 && 'Some partitions have no copy in reach.';
}

function* doubts({ node, cluster, clients }) {
  yield node.state !== 'serving' && `This node is ${node.state}.`;
  for (const member of cluster.members.filter(member => !member.self && member.state !== 'left')) {
    yield isAbsent(member) && `Node ${member.node} cannot be reached.`;
    yield !member.compatible && `Node ${member.node} has other modules.`;
    yield member.lagBytes > LAG_BYTES_MAX && `Node ${member.node} is ${size(member.lagBytes)} behind.`;
    yield Math.abs(member.clockAheadSeconds) > CLOCK_SECONDS_MAX &&
      `The clock of node ${member.node} is off by ${duration(member.clockAheadSeconds)}.`;
  }
  yield cluster.underreplicatedPartitions > 0 &&
    `${count(cluster.underreplicatedPartitions)} partitions have fewer than ${cluster.replicas} copies.`;
  yield clients.connected > 0.9 * clients.max && `${count(clients.connected)} of ${count(clients.max)} connections are taken.`;
}

export function judge(status) {
  const [bad, doubtful] = [faults, doubts].map(findings => [...findings(status)].filter(Boolean));
  const [tone, title] = bad.length > 0 ? ['bad', 'Clients are affected']
    : doubtful.length > 0 ? ['doubtful', 'Needs a look']
    : ['good', 'All is well'];
  return { tone, title, findings: [...bad, ...doubtful] };
}
