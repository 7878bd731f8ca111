/** An invented cluster "prod" of each type, with one standalone host "spare1" of the same kind. The capabilities are the real drivers'. */
import type { AdoptedCluster, ClusterType, HostView, Snapshot } from '../../electron/host/api.ts';
import { inventedSnapshot, withCapabilities, type InventedCluster } from './invented-clusters.ts';

export type RealType = Exclude<ClusterType, 'demo'>;

const SOFTWARE: Readonly<Record<Exclude<RealType, 'agent'>, Pick<AdoptedCluster, 'manager' | 'tool'>>> = {
  proxmox: { manager: 'proxmox', tool: 'pvecm' },
  pcs: { manager: 'pacemaker', tool: 'pcs' },
  crm: { manager: 'pacemaker', tool: 'crm' },
  pacemaker: { manager: 'pacemaker', tool: null },
  corosync: { manager: 'plain', tool: null },
};

export function snapshotOfType(type: RealType, scene: Partial<InventedCluster> = {}): Snapshot {
  const cluster = { name: 'prod', nodes: 3, ...scene };
  if (type === 'agent') return inventedSnapshot([cluster]);
  // A host without our agent reports neither a version nor a file system.
  const snapshot = inventedSnapshot([
    { ...cluster, isPlain: type !== 'proxmox', report: { agentVersion: '', fileSystem: null, services: [] } },
  ]);
  const adopted = { ...SOFTWARE[type], versions: 'Corosync 3.1.9', dialect: 'corosync3', offers: [] } as const;
  const { manager } = adopted;
  const withoutAgent = (host: HostView): HostView => ({
    ...host,
    agent: { kind: 'absent' },
    adopted: { manager, corosync: '3.1.9', programs: [], running: true, links: [], statistics: null, gaps: [] },
    foreign: type === 'proxmox' ? { owner: 'Proxmox VE', found: [], remainsOnly: false } : null,
    filesOverSsh: type === 'proxmox',
  });
  return {
    ...snapshot,
    clusters: snapshot.clusters.map((view) => withCapabilities({ ...view, adopted })),
    hosts: snapshot.hosts.map(withoutAgent),
  };
}
