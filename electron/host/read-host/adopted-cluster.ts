/** A cluster without our agent as the page shows it. Pure. */
import { createHash } from 'node:crypto';
import {
  packageOf,
  proxmoxVersionOf,
  managerOfHost,
  corosyncVersionOf,
  runsCorosync,
  listGaps,
  corosyncMajorOf,
} from '../../../agent/core/health/observation/host-state.ts';
import { valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import type { AdoptedCluster, AdoptedManager, AdoptedNode, ClusterMember } from '../api.ts';
import { chooseTool } from './cluster-tool.ts';
import { dialectOf } from '../../../agent/core/health/observation/versions.ts';
import { diskTextOf, sharedTextOf, type HostReading } from './host-reading.ts';

/** Packages that are worth a line, under the name that people use. */
const PROGRAMS: readonly (readonly [string, string])[] = [
  ['pacemaker', 'Pacemaker'],
  ['pcs', 'pcs'],
  ['crmsh', 'crmsh'],
  ['pve-cluster', 'pmxcfs'],
  ['libknet1', 'knet'],
];

export function adoptedNode(host: Observation): AdoptedNode {
  const statistics = valueOf(host.statistics);
  const programs = PROGRAMS.flatMap(([name, shown]) => {
    const version = packageOf(host, name);
    return version === null ? [] : [{ name: shown, version }];
  });
  const release = proxmoxVersionOf(host);
  const proxmox = release === null ? [] : [{ name: 'Proxmox VE', version: release }];
  return {
    manager: managerOfHost(host),
    corosync: corosyncVersionOf(host),
    programs: [...proxmox, ...programs],
    running: runsCorosync(host),
    links: (statistics?.links ?? []).map(
      ({ link, peer, connected, latencyUs, latencyMaxUs, mtu, downs, sendErrors }) => {
        return { link, peer, connected, latencyUs, latencyMaxUs, mtu, downs, sendErrors };
      },
    ),
    statistics: statistics?.ring ?? null,
    gaps: listGaps(host),
  };
}

/** One host of the cluster that was asked. */
export interface AskedNode {
  readonly name: string;
  readonly facts: HostReading;
  /** True while the node answers. Otherwise the facts are the last ones that it gave. */
  readonly live: boolean;
}

export interface Asked extends AskedNode {
  readonly hostId: string;
}

/** Null when nobody of the cluster was asked. */
export function adoptedCluster(nodes: readonly Asked[], members: readonly ClusterMember[]): AdoptedCluster | null {
  const [first] = nodes;
  if (first === undefined) return null;
  const manager = managerOf(nodes);
  const versions = [
    ...new Set(
      nodes.flatMap(
        ({ facts: { observation } }) => corosyncVersionOf(observation) ?? packageOf(observation, 'corosync') ?? [],
      ),
    ),
  ].sort(byVersion);
  // A host that is off may have been upgraded or removed since it last answered.
  const current = nodes.some(({ live }) => live) ? nodes.filter(({ live }) => live) : nodes;
  const readOnly = whyReadOnly(current);
  return {
    manager,
    tool: chooseTool(
      manager,
      current.map(({ facts }) => valueOf(facts.observation.software)?.toolSigns ?? []),
    ),
    versions: versionWords(versions),
    dialect: current.some(({ facts }) => dialectOf(corosyncMajorOf(facts.observation)) === 'corosync2')
      ? 'corosync2'
      : 'corosync3',
    confDigest: createHash('sha256')
      .update(JSON.stringify(nodes.map(({ facts }) => [diskTextOf(facts), sharedTextOf(facts)])))
      .digest('hex'),
    guestsDigest: createHash('sha256')
      .update(JSON.stringify(nodes.map(({ facts }) => valueOf(facts.observation.guests)?.running)))
      .digest('hex'),
    ...(readOnly !== null && { readOnly }),
    offers: members.flatMap(({ nodeId, name, hostId, addresses }) => {
      const address = addresses[0]?.address;
      return hostId !== null || address === undefined ? [] : [{ nodeId, name, address }];
    }),
  };
}

/** One node of Proxmox VE makes it a cluster of Proxmox VE: what belongs to pmxcfs is left to it. */
export function managerOf(nodes: readonly AskedNode[]): AdoptedManager {
  const all = nodes.map(({ facts }) => managerOfHost(facts.observation));
  if (all.includes('proxmox')) return 'proxmox';
  return all.includes('pacemaker') ? 'pacemaker' : 'plain';
}

function versionWords(versions: readonly string[]): string {
  const lowest = versions[0];
  const highest = versions.at(-1);
  if (lowest === undefined || highest === undefined) return 'Corosync';
  return lowest === highest ? `Corosync ${lowest}` : `Corosync ${lowest} to ${highest}`;
}

const byVersion = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

/** Null when changes can be made; else why not, a sentence. */
export function whyReadOnly(nodes: readonly AskedNode[]): string | null {
  const majors = new Set(nodes.flatMap(({ facts }) => corosyncMajorOf(facts.observation) ?? []));
  if (majors.has(1)) {
    return 'Corosync 1 cannot change its nodelist at runtime, so this cluster is read-only here.';
  }
  if (majors.size > 1)
    return 'The nodes run different releases of Corosync. Nothing can be changed until they all run the same release.';
  if (!majors.has(2)) return null;
  const tools =
    managerOf(nodes) === 'proxmox' ? 'the Proxmox VE tools' : 'pcs or crmsh, or edit corosync.conf on each node';
  return `This cluster runs Corosync 2, so it is read-only here: changes can be verified and rolled back only on Corosync 3. Use ${tools}.`;
}
