/**
 * Finds nodes that missed a change of corosync.conf. Corosync exits where its config_version is lower than that of the ring
 * (cmap_sync_activate in exec/cmap.c). pmxcfs gets the new file only through that ring, and on Pacemaker nothing fetches it.
 */
import { model, parse } from '../../conf/index.ts';
import { proxmoxName } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { hasAgent, isProxmox, isQuorateHost, listMemberIds } from '../observation/host-state.ts';
import { valueOf, hostnameOf } from '../observation/observation.ts';
import { listInvalidCopies } from './conf-faults.ts';
import type { HostFacts } from './facts.ts';

interface Stranded {
  readonly node: HostFacts;
  readonly version: number;
  /** The cluster's file gives it another address on one of its links. */
  readonly hasMoved: boolean;
  /** A node that has quorum, and the version of its file. */
  readonly source: HostFacts;
  readonly clusterVersion: number;
}

/** `nodes` are those that answer now. */
export const strandedOf = (nodes: readonly HostFacts[]): Stranded[] => [
  ...findOnProxmox(nodes),
  ...findOnPacemaker(nodes),
];

/** systemd may start Corosync again and again for Pacemaker, so a running process proves nothing. */
function findOnPacemaker(all: readonly HostFacts[]): Stranded[] {
  const nodes = all.filter(({ observation }) => !isProxmox(observation) && !hasAgent(observation));
  const runningVersionOf = ({ observation }: HostFacts): number => valueOf(observation.engine)?.configVersion ?? 0;
  const [source] = nodes
    .filter(({ observation }) => isQuorateHost(observation))
    .sort((a, b) => runningVersionOf(b) - runningVersionOf(a));
  if (source === undefined || nodes.some(isInConfTrial) || listInvalidCopies(source.observation).length > 0) return [];
  const clusterVersion = runningVersionOf(source);
  const { clusterName } = model(parse(valueOf(source.observation.diskConf) ?? '')).totem;
  // The file of the source is the remedy, so it must be the one that runs.
  if (versionOf(valueOf(source.observation.diskConf)) !== clusterVersion) return [];
  return nodes.flatMap((node) => {
    const { nodeId, observation } = node;
    const { totem } = model(parse(valueOf(observation.diskConf) ?? ''));
    const version = totem.configVersion ?? 0;
    const isOutside =
      nodeId !== null && !listMemberIds(source.observation).includes(nodeId) && !isQuorateHost(observation);
    // Corosync does not check a file without a version.
    const isOlder = version !== 0 && version < clusterVersion && totem.clusterName === clusterName;
    return isOutside && isOlder ? { node, version, hasMoved: false, source, clusterVersion } : [];
  });
}

function findOnProxmox(nodes: readonly HostFacts[]): Stranded[] {
  const versionIn = ({ observation }: HostFacts): number => versionOf(valueOf(observation.sharedConf)) ?? 0;
  const [source] = nodes
    .filter(({ observation }) => isProxmox(observation) && isQuorateHost(observation))
    .sort((a, b) => versionIn(b) - versionIn(a));
  const text = valueOf(source?.observation.sharedConf);
  // A file on trial may not stay.
  if (source === undefined || text === null || nodes.some(isInConfTrial)) return [];
  // Bringing a node back would give it a file with which it cannot start.
  if (listInvalidCopies(source.observation).some(({ path }) => path.startsWith('/etc/pve/'))) return [];
  const { nodelist, totem } = model(parse(text));
  const clusterVersion = versionIn(source);
  return nodes.flatMap((node) => {
    const host = node.observation;
    const conf = valueOf(host.diskConf);
    // A node with a quorum of its own may have written to its /etc/pve: a person has to choose between the two.
    if (!isProxmox(host) || conf === null || isQuorateHost(host)) return [];
    const own = model(parse(conf));
    const name = hostnameOf(host).split('.')[0];
    const nodeId = nodelist.find((one) => proxmoxName(one) === name)?.nodeId ?? null;
    const version = own.totem.configVersion ?? 0;
    const isSameNode =
      own.totem.clusterName === totem.clusterName &&
      own.nodelist.some((one) => proxmoxName(one) === name && one.nodeId === nodeId);
    // A removed node must never come back (pvecm(1), "Remove a Cluster Node").
    if (nodeId === null || !isSameNode || version >= clusterVersion) return [];
    if (listMemberIds(source.observation).includes(nodeId)) return [];
    const [old = [], next = []] = [own.nodelist, nodelist].map(
      (list) => list.find((entry) => entry.nodeId === nodeId)?.addresses ?? [],
    );
    const hasMoved = old.some(({ link, address }) =>
      next.some((other) => other.link === link && other.address !== address),
    );
    return [{ node, version, hasMoved, source, clusterVersion }];
  });
}

const isInConfTrial = ({ observation: { trial } }: HostFacts): boolean =>
  trial.state === 'known' && trial.value.decided === 'open' && trial.value.meta.firewall === undefined;
