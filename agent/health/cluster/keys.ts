/** Compares the keys of the nodes by their digests. */
import { protectionOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { finding, type Finding } from '../finding.ts';
import { NO_KEY } from '../readers/machine-questions.ts';

export interface KeyHolder {
  readonly name: string;
  readonly conf: string | null;
  readonly keyDigest?: string | null;
}

export function differingKeys(nodes: readonly KeyHolder[]): Finding[] {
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
