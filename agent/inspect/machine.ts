/** Collects the facts about the machine under a member: its name, its disks, and whether corosync.conf fits it. */
import { access, constants, stat, statfs } from 'node:fs/promises';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import { diagnose, type Diagnostic } from '../core/conf/index.ts';
import { listedNodes, localNode } from '../core/engine/settings.ts';
import type { DiskFacts, MachineFacts } from '../core/health/node/facts.ts';
import { preferredEngine } from '../os/engine-preference.ts';
import type { NodeLayout } from '../os/layout.ts';
import { withinOr } from '../os/wait.ts';
import { localAddresses, localNetwork } from '../node/network.ts';
import { ownEnvironment } from '../node/own-environment.ts';
import { installedReader } from '../node/packages/installed-build.ts';

/** A resolver or a disk that hangs must not hold up the status. Milliseconds. */
const ANSWER_MS = 1_500;

/** `conf`: this node's corosync.conf. Never rejects, and never blocks: pmxcfs calls it too. */
export async function machineFacts(layout: NodeLayout, conf: string): Promise<MachineFacts> {
  const folders = [
    layout.log,
    layout.treeState,
    layout.home,
    layout.ringState,
    dirname(layout.corosyncConf),
    layout.run,
  ];
  const [disks, confDiagnostics] = await Promise.all([
    inTime(Promise.all(folders.map(async (folder) => ({ folder, ...(await diskOf(folder)) })))),
    inTime(diagnoseHere(layout, conf)),
  ]);
  const { hostname } = layout;
  return { hostname, nodeName: nodeNameOf(hostname, conf, localAddresses()), disks, confDiagnostics };
}

const inTime = <T>(facts: Promise<T[]>): Promise<T[]> =>
  withinOr(
    facts.catch(() => []),
    ANSWER_MS,
    [],
  );

export const nodeNameOf = (hostname: string, conf: string, addresses: readonly string[]): string | null =>
  localNode(listedNodes(conf).nodes, hostname, new Set(addresses))?.name ?? null;

async function diagnoseHere(layout: NodeLayout, conf: string): Promise<Diagnostic[]> {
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
  const reader = installedReader(preferredEngine(layout));
  return diagnose(conf, { ...reader, environment, hasTree: true }).filter(({ rejectedBy }) => rejectedBy === undefined);
}

/** A full disk may have kept the folder from being made: then the one above it counts. */
async function diskOf(folder: string): Promise<Omit<DiskFacts, 'folder'>> {
  const found = await stat(folder).catch(() => null);
  if (found === null && dirname(folder) !== folder) return diskOf(dirname(folder));
  const { bavail, bsize, ffree, files } = await statfs(folder);
  const isReadOnly = await access(folder, constants.W_OK).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EROFS',
  );
  return { device: found?.dev ?? 0, freeBytes: bavail * bsize, freeFiles: files === 0 ? null : ffree, isReadOnly };
}
