/** Finds cluster keys that differ between the nodes, or with which Corosync cannot start. */
import { MIN_KEY_LENGTH, protectionOf } from '../../conf/encryption.ts';
import { listed } from '../../conf/named-node.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { finding, type Finding } from '../finding.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { NO_KEY } from '../readers/machine-questions.ts';

export interface KeyHolder {
  readonly name: string;
  readonly conf: string | null;
  readonly keyDigest?: string | null;
  readonly observation: Pick<Observation, 'keyBytes'>;
}

/** Also checks each key by itself: if it is missing on every node, no keys differ, but Corosync will fail at its next start. */
export function checkKeys(nodes: readonly KeyHolder[]): Finding[] {
  const differing = findDifferingKeys(nodes);
  const evidence = nodes.flatMap(({ conf, keyDigest, name: node, observation }) => {
    if (conf === null || protectionOf(conf) === 'none') return [];
    if (keyDigest === NO_KEY) return { node, text: 'The key file does not exist.' };
    const bytes = valueOf(observation.keyBytes) ?? MIN_KEY_LENGTH;
    return bytes < MIN_KEY_LENGTH
      ? { node, text: `The key file has ${bytes} bytes, but needs ${MIN_KEY_LENGTH}.` }
      : [];
  });
  if (differing.length > 0 || evidence.length === 0) return differing;
  const names = evidence.map(({ node }) => node);
  const message = `The authkey is missing or too short on ${listed(names)}. Corosync cannot start without a valid key.`;
  const remedy = `Do not restart Corosync or reboot yet. ${USE_REPAIR} By hand: restore the authkey from a backup, or from a node that still has it.`;
  return [finding('key-invalid', 'error', message, { nodes: names, evidence, remedy })];
}

function findDifferingKeys(nodes: readonly KeyHolder[]): Finding[] {
  const byDigest = Map.groupBy(nodes, ({ keyDigest }) => keyDigest ?? null);
  const groups = [...byDigest]
    .flatMap(([digest, some]) => (digest === null ? [] : { digest, names: some.map(({ name }) => name) }))
    .sort((a, b) => Number(a.digest === NO_KEY) - Number(b.digest === NO_KEY) || b.names.length - a.names.length);
  const [most, ...others] = groups;
  if (most === undefined || others.length === 0) return [];
  if (nodes.every(({ conf }) => protectionOf(conf ?? '') === 'none')) return [];
  return others.map(({ digest, names }) => {
    const has = `${listed(names)} ${names.length === 1 ? 'has' : 'have'}`;
    const what = digest === NO_KEY ? 'no cluster key' : `a different cluster key than ${listed(most.names)}`;
    return finding('keys-differ', 'error', `${has} ${what}. Nodes with different keys cannot communicate.`, {
      nodes: names,
      evidence: [
        { node: listed(names), text: digest === NO_KEY ? 'The key file does not exist.' : digestWords(digest) },
        { node: listed(most.names), text: digestWords(most.digest) },
      ],
      remedy:
        'Copy the key file (/etc/corosync/authkey, unless corosync.conf specifies another path) from a node with quorum. Then restart the cluster engine on each node that is offline.',
    });
  });
}

const digestWords = (digest: string): string => `The SHA-256 of the key begins with ${digest}.`;
