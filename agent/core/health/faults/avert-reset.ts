/**
 * The fixes that avert the reset by a watchdog of Proxmox VE. None of them touches the watchdog. They only let HA renew its lock again,
 * which fails without quorum and once the cluster has begun to fence the node. Such a node is still reset. Pure.
 */
import { deviceOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { hasInvalidCopy } from '../cluster/conf-faults.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import { findWatchdogStall, hasHungCorosync } from '../cluster/proxmox-node.ts';
import { withEffects, type Finding, type Remedy } from '../finding.ts';
import { hasLocalPmxcfs, runsDaemon } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { formatSetAside, listRestartSteps } from './pmxcfs-fixes.ts';
import { WATCHDOG_STALLED } from './pmxcfs.ts';

const describeUrgency = (names: readonly string[]): string => `Act now to avert the reset of ${listed(names)}.`;

/** Marks the fix of a fault that keeps a quorate node from renewing its HA lock. */
export function markAverting(found: Finding, { cluster, nodes }: Facts): Finding {
  const { remedy } = found;
  if (remedy?.steps === undefined || remedy.averts !== undefined || !cluster.quorum.quorate) return found;
  const stalled = withEffects(found).flatMap((effect) => (effect.fault === WATCHDOG_STALLED.id ? effect.nodes : []));
  const names = namesOf(nodes.filter(({ name, state }) => stalled.includes(name) && state === 'member'));
  if (names.length === 0) return found;
  return { ...found, remedy: { ...remedy, text: `${describeUrgency(names)} ${remedy.text}`.trim(), averts: 'reset' } };
}

/** An LRM reports every few seconds while it has quorum. So a node whose last report the others lack has had a quorum of its own. */
function sharesHistory(node: LiveNode, peer: LiveNode): boolean {
  const [own, known] = [node, peer].map((reader) => haOf(reader)?.lrms[node.name]?.timestamp);
  return own !== undefined && known !== undefined && own <= known;
}

/** Repair would have nothing to correct or to merge before it starts Corosync there. */
function needsOnlyStart(node: LiveNode, peers: readonly LiveNode[]): boolean {
  const { diskConf, keyDigest, pmxcfs, sharedConf, trial, units } = node.observation;
  const conf = valueOf(diskConf);
  const agreesWith = (peer: LiveNode): boolean =>
    valueOf(peer.observation.diskConf) === conf &&
    valueOf(peer.observation.keyDigest) === valueOf(keyDigest) &&
    sharesHistory(node, peer);
  return (
    conf !== null &&
    conf === valueOf(sharedConf) &&
    !hasInvalidCopy(node.observation) &&
    keyDigest.state === 'known' &&
    trial.state === 'absent' &&
    valueOf(node.observation.hold) === null &&
    valueOf(units)?.['corosync']?.boot === 'enabled' &&
    valueOf(pmxcfs)?.hangs === false &&
    !hasLocalPmxcfs(node.observation) &&
    peers.length > 0 &&
    peers.every(agreesWith)
  );
}

/** Null unless the node's Corosync hangs, and the node can simply return. The signal does nothing to a process that is running. */
export function resumeCorosyncInTime(facts: Facts, node: LiveNode): Remedy | null {
  const peers = listProxmoxNodes(facts).filter(({ name }) => name !== node.name);
  if (!hasHungCorosync(node.observation) || !peers.every((peer) => sharesHistory(node, peer))) return null;
  return {
    text: `${describeUrgency([node.name])} A Corosync that is suspended only needs to continue. Otherwise reduce the load of the node.`,
    steps: [{ node: node.name, title: 'Resume Corosync', command: 'systemctl kill --signal=CONT corosync' }],
    averts: 'reset',
  };
}

const WAIT_FOR_QUORUM = `timeout 20 sh -c 'until corosync-quorumtool -s | grep -q "^Quorate: *Yes"; do sleep 0.5; done'`;
const STOP_LOCAL_PMXCFS = `pkill -x pmxcfs; timeout 15 sh -c 'while pidof pmxcfs >/dev/null; do sleep 0.2; done'`;

/**
 * Ends the local mode of nodes that have lost their HA lock in it. Without a database they cannot overwrite the cluster's, but root's
 * keys are in that database too. So it is set aside only once Corosync has quorum. Null unless all of them can simply return.
 */
export function rejoinInTime(facts: Facts, local: readonly LiveNode[]): Remedy | null {
  const [source] = listReplicating(facts);
  const conf = valueOf(source?.observation.sharedConf);
  const canRejoin = ({ observation: host, state }: LiveNode): boolean =>
    findWatchdogStall(host) !== null &&
    (state === 'member' || runsDaemon(host, 'corosync') === false) &&
    [host.diskConf, host.sharedConf].every((copy) => valueOf(copy) === conf) &&
    valueOf(host.keyDigest) === valueOf(source?.observation.keyDigest);
  if (conf === null || facts.cluster.contest !== undefined || !local.every(canRejoin)) return null;
  const restarts = local.map(({ name }) => listRestartSteps(facts, name));
  const steps = local.flatMap(({ name: node, state }, index) => [
    ...(state === 'member'
      ? []
      : [{ node, title: 'Start Corosync', command: `systemctl start corosync && ${WAIT_FOR_QUORUM}` }]),
    { node, title: 'Stop pmxcfs in local mode', command: STOP_LOCAL_PMXCFS },
    { node, title: 'Set the local database aside', command: formatSetAside('local') },
    ...(restarts[index] ?? []),
  ]);
  if (restarts.includes(null)) return null;
  return {
    text: `${describeUrgency(namesOf(local))} End the local mode, and fetch /etc/pve from the cluster. Guests keep running.`,
    steps,
    confirmation: `Discard the changes that were made in local mode on ${listed(namesOf(local))}. The database is kept below /var/lib/pve-cluster.`,
    averts: 'reset',
  };
}

/**
 * Starts Corosync where its stop has set off a watchdog, on that node or on those that have lost quorum with it. The boot after the reset
 * would start it too. Null when no start is both urgent and safe.
 */
export function startCorosyncInTime(facts: Facts): { readonly names: string[]; readonly remedy: Remedy } | null {
  const live = listProxmoxNodes(facts);
  const expiring = live.filter(({ entry }) => entry?.resetsAtMs !== undefined);
  if (expiring.length === 0) return null;
  const hasQuorum = facts.cluster.quorum.quorate;
  const stopped = live.filter(
    (node) =>
      runsDaemon(node.observation, 'corosync') === false &&
      (expiring.includes(node) || !hasQuorum) &&
      needsOnlyStart(
        node,
        live.filter((peer) => peer !== node),
      ),
  );
  if (stopped.length === 0) return null;
  const steps = stopped.map(({ name, observation }) => {
    const qdevice = deviceOf(valueOf(observation.diskConf) ?? '') === null ? '' : ' corosync-qdevice';
    return { node: name, title: 'Start Corosync', command: `systemctl start corosync${qdevice}` };
  });
  const saved = namesOf(expiring.filter((node) => stopped.includes(node) || !hasQuorum));
  const text = `${describeUrgency(saved)} Start Corosync, and afterwards read "journalctl -b -u corosync" to see why it stopped.`;
  return { names: namesOf(stopped), remedy: { text, steps, averts: 'reset' } };
}
