/** What the first node knows of the others: their host keys, and the addresses at which Proxmox VE reaches them. */
import * as z from 'zod';
import type { OfferedKey } from '../../api.ts';
import { NODE_SHELL } from '../../node-scripts/scripts.ts';
import {
  fingerprintOf,
  hostLabel,
  type KnownHostLine,
  type KnownHostsFile,
  parseKnownHosts,
  recordsOf,
} from '../../ssh/known-hosts.ts';

/**
 * The most trustworthy first. From release 8.2 on, each node of Proxmox VE writes its own file (PVE/Cluster/Setup.pm of pve-cluster), and
 * the common one is no longer kept up to date.
 */
const KEY_FILES = [
  '/etc/pve/nodes/*/ssh_known_hosts',
  '/etc/pve/priv/known_hosts',
  '/etc/ssh/ssh_known_hosts',
  '/root/.ssh/known_hosts',
  '"$(getent passwd "${SUDO_USER:-root}" | cut -d : -f 6)/.ssh/known_hosts"',
];
const MEMBERS = '/etc/pve/.members';
const MAX_FILE_SIZE = 2_000_000;

/** Prints each file after a form feed and its name. */
export const KEYS_SCRIPT = `${NODE_SHELL}
for file in ${MEMBERS} ${KEY_FILES.join(' ')}; do
  printf '\\f%s\\n' "$file"
  limited 3 head -c ${MAX_FILE_SIZE} "$file" 2>/dev/null | tr -d '\\f'
done
exit 0`;

export interface ClusterKeys {
  readonly files: readonly KnownHostsFile[];
  /** The address of each node's name, by that name. */
  readonly addresses: ReadonlyMap<string, string>;
}

const members = z.object({ nodelist: z.record(z.string(), z.object({ ip: z.string().optional() })) });

function addressesIn(text: string): Map<string, string> {
  try {
    const { nodelist } = members.parse(JSON.parse(text));
    return new Map(Object.entries(nodelist).flatMap(([name, { ip }]) => (ip === undefined ? [] : [[name, ip]])));
  } catch {
    return new Map();
  }
}

export function readClusterKeys(output: string): ClusterKeys {
  const files = output.split('\f').map((part) => {
    const end = part.indexOf('\n');
    return { path: part.slice(0, end), text: part.slice(end + 1) };
  });
  return {
    files: files.slice(1).flatMap(({ path, text }) => (path === MEMBERS ? [] : parseKnownHosts(text, path))),
    addresses: addressesIn(files.find(({ path }) => path === MEMBERS)?.text ?? ''),
  };
}

/** The records of a node with these names and addresses: those of the first file that has some, and all that revoke a key. */
export async function keysOfNode(
  { files }: ClusterKeys,
  places: readonly string[],
  ports: readonly number[],
): Promise<KnownHostLine[]> {
  const hostEntries = new Set(places.flatMap((place) => [22, ...ports].map((port) => hostLabel(place, port))));
  const found: KnownHostLine[] = [];
  for (const file of files) {
    const lines = (await Promise.all([...hostEntries].map((hostEntry) => recordsOf([file], hostEntry)))).flat();
    const isDecided = found.some(({ revoked }) => !revoked);
    found.push(...new Set(lines.filter(({ revoked }) => revoked || !isDecided)));
  }
  return found;
}

export function judgeByCluster(records: readonly KnownHostLine[], key: Buffer): OfferedKey {
  const fingerprint = fingerprintOf(key);
  const same = records.filter((line) => line.key === key.toString('base64'));
  const against = same.find(({ revoked }) => revoked);
  if (against === undefined && same[0] !== undefined) return { kind: 'confirmed', fingerprint, source: same[0].where };
  const other = against ?? records.find(({ revoked }) => !revoked);
  return other === undefined ? { kind: 'unknown', fingerprint } : { kind: 'differs', fingerprint, source: other.where };
}
