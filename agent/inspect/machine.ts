/**
 * What has changed on the machine under a member: its name, what names resolve to, its addresses and its disks. A change of the
 * cluster checks these first, but cloud-init, DHCP or a full disk ask nobody. The node may be in the ring all the same.
 */
import { access, constants, stat, statfs } from 'node:fs/promises';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import { diagnose } from '../conf/index.ts';
import { listedNodes, localNode } from '../engine/settings.ts';
import { preferredEngine } from '../node/engine-preference.ts';
import type { NodeLayout } from '../node/layout.ts';
import { withinOr } from '../node/wait.ts';
import { localAddresses, localNetwork } from '../this-node/network.ts';
import { ownEnvironment } from '../this-node/own-environment.ts';

/** Each fault is a clause: the cause and, after a colon, the step that helps. */
export interface MachineFaults {
  /** The name and the disks. No other check names them. */
  readonly own: readonly string[];
  /** What corosync.conf needs of the machine. When it keeps the node out of the ring, the trouble of the engine says it already. */
  readonly conf: readonly string[];
}

/** A resolver or a disk that hangs must not hold up the status. Milliseconds. */
const ANSWER_MS = 1_500;

/** `conf`: this node's corosync.conf. Never rejects, and never blocks: pmxcfs calls it too. */
export async function machineFaults(layout: NodeLayout, conf: string): Promise<MachineFaults> {
  const folders = [
    layout.log,
    layout.treeState,
    layout.home,
    layout.ringState,
    dirname(layout.corosyncConf),
    layout.run,
  ];
  const [disks, ofConf] = await Promise.all([inTime(diskFaults(folders)), inTime(confFaults(layout, conf))]);
  return { own: [...nameFaults(layout.hostname, conf, localAddresses()), ...disks], conf: ofConf };
}

const inTime = (faults: Promise<string[]>): Promise<string[]> =>
  withinOr(
    faults.catch(() => []),
    ANSWER_MS,
    [],
  );

/** The engine finds its node by an address too. Guests and host.fw are found by the name of the machine alone. */
export function nameFaults(hostname: string, conf: string, addresses: readonly string[]): string[] {
  const { nodes } = listedNodes(conf);
  const name = localNode(nodes, hostname, new Set(addresses))?.name ?? null;
  if (name === null || name === hostname) return [];
  return [
    `this machine is called ${hostname}, but its node is ${name}, so it does not find its guests and its host.fw: ` +
      `run "hostnamectl set-hostname ${name}" and reboot (cloud-init needs "preserve_hostname: true")`,
  ];
}

/** The rules of a change that depend on the machine (conf/rules/environment.ts), and the step that helps. */
const REMEDIES: Readonly<Record<string, string>> = {
  unresolvable: 'add it to /etc/hosts',
  'local-address-loopback': 'give the name its network address in /etc/hosts',
  'local-address-absent': 'see "ip address", and /etc/hosts for a name',
  'local-missing': 'see "hostname" and "ip address"',
  'address-broadcast': 'see the prefix in "ip address"',
  'folder-missing': 'create it',
};

async function confFaults(layout: NodeLayout, conf: string): Promise<string[]> {
  const found = await ownEnvironment(layout, conf);
  // An interface without a carrier is not listed, but keeps its address. The status shows that as a link that is down.
  const own = localNode(listedNodes(conf).nodes, layout.hostname, new Set(localAddresses()))?.addresses ?? [];
  const network = localNetwork(layout.root !== '');
  const unplugged: string[] = [];
  for (const { address } of own) {
    const ip = found.hosts[address] ?? address;
    if (isIP(ip) !== 0 && !network.isLocal(ip) && (await network.udpPortTaken(ip, 0)) === null) unplugged.push(ip);
  }
  const environment = { ...found, ips: [...found.ips, ...unplugged] };
  const dialect = preferredEngine(layout) === 'corosync' ? 'corosync3' : 'ringmaster';
  return diagnose(conf, { dialect, environment }).flatMap(({ message, rule }) => {
    const remedy = REMEDIES[rule];
    return remedy === undefined
      ? []
      : `in corosync.conf, ${message.replace(/\.$/, '').replace(/^No /, 'no ')}: ${remedy}`;
  });
}

export interface Disk {
  readonly device: number;
  readonly freeBytes: number;
  /** Null where the file system has no limit. */
  readonly freeFiles: number | null;
  readonly isReadOnly: boolean;
}

/** With less, the next few writes fail. */
const LEAST_BYTES = 256 * 1024;

/** Names each disk once, by the first of its folders. */
export async function diskFaults(folders: readonly string[], look = diskOf): Promise<string[]> {
  const disks = await Promise.all(folders.map(async (folder) => ({ folder, ...(await look(folder)) })));
  return disks
    .filter(({ device }, index) => disks.findIndex((one) => one.device === device) === index)
    .flatMap(({ folder, freeBytes, freeFiles, isReadOnly }) => {
      if (isReadOnly) return `the disk of ${folder} is read-only: "dmesg" says why`;
      if (freeBytes < LEAST_BYTES) return `the disk of ${folder} is full: make room there`;
      return freeFiles === 0 ? `the disk of ${folder} is full, it has no inode left: delete files there` : [];
    });
}

/** A full disk may have kept the folder from being made: then the one above it counts. */
async function diskOf(folder: string): Promise<Disk> {
  const found = await stat(folder).catch(() => null);
  if (found === null && dirname(folder) !== folder) return diskOf(dirname(folder));
  const { bavail, bsize, ffree, files } = await statfs(folder);
  const isReadOnly = await access(folder, constants.W_OK).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EROFS',
  );
  return { device: found?.dev ?? 0, freeBytes: bavail * bsize, freeFiles: files === 0 ? null : ffree, isReadOnly };
}
