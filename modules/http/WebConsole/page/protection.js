// Replicas, rebalancing, drift and backups. A field that INFO lacks is unknown.
import { ReplyError } from './client.js';
import { element, show, table } from './elements.js';
import { count, duration, readable, time } from './format.js';

const PARTITIONS = 4096;
const BACKUP_SECONDS_MAX = 26 * 3600;
const NAME_BYTES_MAX = 200;

/** The fields of INFO; none for a user who may not run it. */
export async function readInfo(client) {
  const text = await client.ask('INFO', 'everything').catch(error => error instanceof ReplyError ? '' : Promise.reject(error));
  return Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name, value]));
}

// Each check returns its text, its tone, and a finding for the health summary.
const UNKNOWN = { text: 'unknown' };

function replicas({ cluster: { replicas, effectiveReplicasMin, underreplicatedPartitions } }) {
  return underreplicatedPartitions > 0
    ? {
      tone: effectiveReplicasMin === 0 ? 'bad' : 'doubtful',
      text: `${count(underreplicatedPartitions)} partitions have fewer than ${replicas}; the lowest count is ${effectiveReplicasMin}`,
    }
    : { tone: 'good', text: `${replicas} of each partition` };
}

function rebalancing({ node }, info) {
  const [received, moving] = [info.cluster_bootstrap_percent, info.cluster_partitions_rebalancing].map(Number);
  if (node.state === 'loading' && received < 100) {
    return { tone: 'doubtful', percent: received, text: `this node is joining, ${Math.floor(received)}% done` };
  }
  const percent = 100 * (1 - moving / PARTITIONS);
  return moving > 0
    ? {
      tone: 'doubtful',
      percent,
      text: `${Math.floor(percent)}% in place, ${count(moving)} partitions to go`,
      finding: `${count(moving)} partitions are moving to new owners.`,
    }
    : moving === 0 ? { tone: 'good', text: 'none' } : UNKNOWN;
}

const drift = (field, kind, remedy) => (_, info) => {
  const names = info[field] && readable(info[field], NAME_BYTES_MAX).replaceAll(',', ', ');
  return names
    ? { tone: 'doubtful', text: names, finding: `On this node, these ${kind} differ from the cluster's: ${names}. Set them with ${remedy}.` }
    : names === '' ? { tone: 'good', text: 'none' } : UNKNOWN;
};

function backup(_, info) {
  const at = Number(info.last_cluster_backup_time);
  if (!(at > 0)) {
    return at === 0 ? { text: 'never' } : UNKNOWN;
  }
  const age = Math.max(0, Math.round(info.server_time_usec / 1e6 - at));
  const isOld = age > BACKUP_SECONDS_MAX;
  return {
    tone: isOld ? 'doubtful' : 'good',
    text: `${duration(age)} ago, at ${time(at * 1000)}`,
    finding: isOld && `The last backup is ${duration(age)} old. Take one with marekvs backup.`,
  };
}

function archive(_, { archive_status: state, archive_lag_seconds: lag }) {
  const text = state === 'off' || lag === undefined ? state : `${state}, ${duration(Number(lag))} behind`;
  return state === 'failing' ? { tone: 'doubtful', text, finding: 'This node cannot archive its journal.' }
    : state ? { tone: state === 'ok' ? 'good' : undefined, text }
    : UNKNOWN;
}

const OF_MEMBERS = [
  ['Replicas', replicas],
  ['Rebalancing', rebalancing],
  ['Drift of users', drift('cluster_users_drift', 'users', 'CLUSTER ACL SETUSER')],
  ['Drift of settings', drift('cluster_settings_drift', 'settings', 'CLUSTER CONFIG SET')],
];
const OF_ALL = [['Last backup', backup], ['Journal archive', archive]];

export const check = (status, info) =>
  [...status.node.role === 'member' ? OF_MEMBERS : [], ...OF_ALL].map(([name, run]) => ({ name, ...run(status, info) }));

export function showProtection(checks) {
  show('protection', table(['Check', 'State'], checks.map(({ name, tone = 'quiet', text, percent }) => [
    name,
    element('span', { className: tone }, ...percent === undefined ? [] : [element('progress', { max: 100, value: percent, ariaLabel: name })], text),
  ]), ''));
}
