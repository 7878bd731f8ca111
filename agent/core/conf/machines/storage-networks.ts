/** Finds links that share a subnet with a storage server. Storage traffic can delay Corosync until nodes drop out. */
import { familyOf, isInSubnet, specialOf } from '../address.ts';
import { linkOfKey, linksOf, model } from '../model.ts';
import type { Report } from '../rules/report.ts';
import { valueRange, type ConfDocument, type Entry } from '../syntax.ts';
import { findOwnAddress, subnetOf } from './addresses.ts';
import { placedNodes, type Machine, type StorageServer } from './machine.ts';

const BY_PORT: Readonly<Record<string, string>> = {
  2049: 'NFS',
  3260: 'iSCSI',
  3300: 'Ceph',
  4420: 'NVMe/TCP',
  6789: 'Ceph',
};
const BY_FILE_SYSTEM: Readonly<Record<string, string>> = { nfs: 'NFS', nfs4: 'NFS', cifs: 'SMB', smb3: 'SMB' };

/** POSIX shell that changes nothing. It does not read storage.cfg, because /etc/pve may hang. */
export const STORAGE_SCRIPT = `grep -sE ' - (${Object.keys(BY_FILE_SYSTEM).join('|')}) ' /proc/self/mountinfo | sed 's/.* - /mounted /'
ss -H -tn 2>/dev/null | grep -E '^ESTAB.*:(${Object.keys(BY_PORT).join('|')}) *$' | head -n 256`;

export function readStorageServers(output: string): StorageServer[] {
  const servers = new Map<string, StorageServer>();
  for (const line of output.split('\n')) {
    const [kind, type = '', source = '', options = '', peer = ''] = line.trim().split(/\s+/);
    // The source of a mount may be a name. The kernel lists its address among the options.
    const endpoint = kind === 'ESTAB' ? peer : (/(?:^|,)addr=([^,]+)/.exec(options)?.[1]?.concat(':') ?? source);
    const protocol =
      kind === 'ESTAB' ? BY_PORT[peer.replace(/.*:/, '')] : kind === 'mounted' ? BY_FILE_SYSTEM[type] : undefined;
    const address = endpoint.replace(/:[^:]*$/, '').replace(/^\[(::ffff:(?=\d+\.))?|\]$/g, '');
    if (protocol !== undefined && familyOf(address) !== null && specialOf(address) === null)
      servers.getOrInsert(address, { address, protocol });
  }
  return [...servers.values()];
}

interface StorageLink {
  readonly link: number;
  readonly subnet: string;
  readonly server: StorageServer;
  /** The first address of the link in that subnet. */
  readonly entry: Entry;
  /** The link carries the cluster traffic while all links are up. */
  readonly isPreferred: boolean;
}

/** In passive mode knet uses the link with the highest priority, and of those the lowest number. */
function isPreferred(document: ConfDocument, link: number): boolean {
  const { interfaces, linkMode, rrpMode } = model(document).totem;
  if (linkMode === 'active' || linkMode === 'rr' || (rrpMode ?? 'none') !== 'none') return true;
  const priorityOf = (number: number): number =>
    interfaces.findLast(({ linkNumber }) => linkNumber === number)?.priority ?? 1;
  return linksOf(document).toSorted((a, b) => priorityOf(b) - priorityOf(a))[0] === link;
}

export function findStorageLinks(document: ConfDocument, machines: readonly Machine[]): StorageLink[] {
  // Pacemaker mounts a file system on one node only, and may move it to any other.
  const servers = [
    ...new Map(
      machines.flatMap(({ storageServers = [] }) => storageServers).map((server) => [server.address, server]),
    ).values(),
  ];
  if (servers.length === 0) return [];
  const found = new Map<number, StorageLink>();
  const checked = new Set<string>();
  for (const { machine, section } of placedNodes(document, machines))
    for (const entry of section.entries) {
      const link = linkOfKey(entry.name);
      const own = link === null || found.has(link) ? undefined : findOwnAddress(machine, entry.value);
      const subnet = own === undefined ? null : subnetOf(own);
      if (link === null || own === undefined || subnet === null || checked.has(`${link} ${subnet}`)) continue;
      checked.add(`${link} ${subnet}`);
      const server = servers.find(({ address }) => isInSubnet(address, own.address, own.prefix));
      if (server !== undefined)
        found.set(link, { link, subnet, server, entry, isPreferred: isPreferred(document, link) });
    }
  return [...found.values()];
}

export const STORAGE_RISK =
  'A backup or other heavy storage traffic can delay Corosync until nodes drop out of the cluster.';

/** A link that is added as a fallback gets no warning: any second network is better than none. */
export function checkStorageLinks(
  document: ConfDocument,
  running: ConfDocument,
  machines: readonly Machine[],
  report: Report,
): void {
  const after = findStorageLinks(document, machines);
  const before = after.length === 0 ? [] : findStorageLinks(running, machines);
  for (const { entry, isPreferred: willBePreferred, link, server, subnet } of after) {
    const old = before.find((known) => known.link === link);
    const isMoved = old === undefined && linksOf(running).includes(link);
    const isPromoted = willBePreferred && !before.some((known) => known.isPreferred);
    if (!isMoved && !isPromoted) continue;
    report.warn({
      rule: 'link-on-storage-network',
      at: valueRange(entry),
      message: `Link ${link} would ${old === undefined ? 'share' : 'become the active link while sharing'} ${subnet} with the ${server.protocol} server ${server.address}.`,
      why: `${STORAGE_RISK} Use that network only for a fallback link.`,
    });
  }
}
