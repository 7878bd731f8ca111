/** Cluster keys that differ between the nodes, or with which Corosync cannot start. An unreachable node may have got the right one meanwhile. */
import { MIN_KEY_LENGTH, protectionOf } from '../../conf/encryption.ts';
import { listed } from '../../conf/named-node.ts';
import { groupsBy } from '../cluster/hosts.ts';
import { listBuilds, usesBundledEngine } from '../observation/host-state.ts';
import { onNodes, type Fault, type Occurrence } from './fault.ts';
import { NO_KEY } from '../../tool-output/machine-questions.ts';
import { valueOf } from '../observation/observation.ts';
import type { HostFacts } from '../cluster/facts.ts';
import { capitalize } from '../../typography.ts';

type Hosts = readonly Pick<HostFacts, 'name' | 'observation'>[];

/** A file without encryption settings needs a key only where all nodes encrypt by default. corosync-upgrade.ts reports a mix. */
const usesKey = ({ observation }: Hosts[number], hosts: Hosts): boolean =>
  protectionOf(valueOf(observation.diskConf) ?? '', listBuilds(hosts)) !== 'none';

const describeKey = (digest: string): string =>
  digest === NO_KEY ? 'The key file does not exist.' : `The SHA-256 of the key begins with ${digest}.`;

function findDifferingKeys(hosts: Hosts): Occurrence[] {
  const [most, ...others] = groupsBy(hosts, ({ observation: { keyDigest } }) =>
    keyDigest.state === 'absent' ? NO_KEY : valueOf(keyDigest),
  ).sort((a, b) => Number(a[0] === NO_KEY) - Number(b[0] === NO_KEY));
  if (most === undefined || others.length === 0 || !hosts.some((host) => usesKey(host, hosts))) return [];
  return others.map(([digest, nodes]) => {
    const what = digest === NO_KEY ? 'no cluster key' : `a different cluster key than ${listed(most[1])}`;
    return {
      message: `${listed(nodes)} ${nodes.length === 1 ? 'has' : 'have'} ${what}.`,
      detail: 'Nodes with different keys cannot communicate.',
      nodes,
      evidence: [
        { node: listed(nodes), text: describeKey(digest) },
        { node: listed(most[1]), text: describeKey(most[0]) },
      ],
      remedy: {
        text: '',
        byHand:
          'Copy the key file (/etc/corosync/authkey, unless corosync.conf specifies another path) from a node with quorum. Then restart the cluster engine on each node that is offline.',
      },
    };
  });
}

/** If the key is missing on every node, no keys differ, but Corosync will fail at its next start. */
function findInvalidKeys(hosts: Hosts): Occurrence[] {
  const invalid = hosts.flatMap((host) => {
    const { keyBytes, keyDigest } = host.observation;
    const bytes = valueOf(keyBytes) ?? MIN_KEY_LENGTH;
    if ((keyDigest.state !== 'absent' && bytes >= MIN_KEY_LENGTH) || !usesKey(host, hosts)) return [];
    const text =
      keyDigest.state === 'absent'
        ? describeKey(NO_KEY)
        : `The key file has ${bytes} bytes, but needs ${MIN_KEY_LENGTH}.`;
    return { name: host.name, text };
  });
  const engine = hosts.some(({ observation }) => usesBundledEngine(observation)) ? 'the cluster engine' : 'Corosync';
  return onNodes(findDifferingKeys(hosts).length > 0 ? [] : invalid, (names) => ({
    message: `The authkey is missing or too short on ${names}.`,
    detail: `${capitalize(engine)} cannot start without a valid key.`,
    evidence: invalid.map(({ name, text }) => ({ node: name, text })),
    remedy: {
      text: '',
      doNot: `Do not restart ${engine} or reboot yet.`,
      byHand: 'Restore the authkey from a backup, or from a node that still has it.',
    },
  }));
}

const KEY = {
  check: 'reboot',
  healthCheck: 'too',
  needs: ['keyDigest'],
  severity: 'error',
  impact: 'redundancy',
  during: ['files'],
  fix: 'repair',
} as const;

export const KEY_FAULTS: readonly Fault[] = [
  {
    ...KEY,
    id: 'keys-differ',
    explains: ['node-absent', 'key-invalid'],
    explanation: 'The nodes have different cluster keys. A node with another key cannot rejoin after a restart.',
    fixSummary:
      '*Repair* copies the cluster key to the nodes that have another one. By hand, copy `/etc/corosync/authkey` from a node with quorum, and restart the cluster engine on each node that is offline.',
    find: findDifferingKeys,
  },
  {
    ...KEY,
    id: 'key-invalid',
    explanation: 'The authkey is missing or too short.',
    fixSummary:
      'Do not restart Corosync or reboot yet. *Repair* copies the key from another node, or creates a new one if no node has it.',
    find: findInvalidKeys,
  },
];
