/**
 * The faults of a Proxmox VE node whose pmxcfs was started with -l. That pmxcfs claims quorum and lists no other node as online. A node
 * with an open watchdog loses its HA lock, and is reset. On any other, HA takes the expired locks after two minutes and starts guests. Pure.
 */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { findManager, haOf, isCrmStopped } from '../cluster/proxmox-ha.ts';
import { findWatchdogStall } from '../cluster/proxmox-node.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { hasLocalPmxcfs } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { settledValueOf } from '../observation/settled.ts';
import { formatGuestStop } from '../../tool-output/proxmox-guests.ts';
import { rejoinInTime } from './avert-reset.ts';
import { onNodes, type Fault } from './fault.ts';
import { PMXCFS_EFFECTS } from './pmxcfs.ts';

/** pmxcfs has no nodelist until it has reached Corosync, which it tries every six seconds. */
const CONNECT_S = 15;

/** A capture of an earlier release has no arguments of pmxcfs. There only a member that lists no cluster shows the local mode. */
export const listLocalNodes = (facts: Pick<Facts, 'nodes'>): LiveNode[] =>
  listProxmoxNodes(facts).filter(
    ({ observation: host, state }) =>
      hasLocalPmxcfs(host) ||
      (state === 'member' &&
        host.sharedConf.state === 'known' &&
        settledValueOf(host.pmxcfsView, CONNECT_S)?.cluster === null),
  );

const describeEvidence = ({ name, observation }: LiveNode) => ({
  node: name,
  text: hasLocalPmxcfs(observation) ? 'pmxcfs was started with the option -l.' : '/etc/pve/.members lists no cluster.',
});

const listHaGuests = (node: LiveNode): string[] =>
  Object.entries(haOf(node)?.requested ?? {}).flatMap(([sid, state]) => (state === 'ignored' ? [] : sid));

const listRunningHaGuests = (node: LiveNode): string[] =>
  listHaGuests(node).filter((sid) => valueOf(node.observation.guests)?.running.includes(sid));

/**
 * No guest has to stop while no manager runs. But a fencing that has begun cannot be called off: the next manager completes it as soon
 * as the node's lock has expired, even if the node is back by then (manage in Manager.pm).
 */
function listGuestsBeingRecovered(facts: Facts, local: readonly LiveNode[]) {
  const services = findManager(listProxmoxNodes(facts).filter(({ name }) => !namesOf(local).includes(name)))?.services;
  return local.flatMap((node) =>
    listRunningHaGuests(node)
      .filter((id) => services?.some(({ sid, state }) => sid === id && (state === 'fence' || state === 'recovery')))
      .map((id) => ({ id, node: node.name })),
  );
}

/** The nodes in local mode come first, and the cluster's manager last, so that no other node takes over from it. */
function listManagersToStop(facts: Facts, local: readonly LiveNode[]): string[] {
  const live = listProxmoxNodes(facts);
  const own = local.filter((node) => listHaGuests(node).length > 0 && !isCrmStopped(node.observation));
  if (local.every((node) => listRunningHaGuests(node).length === 0)) return namesOf(own);
  const master = findManager(live)?.master;
  const others = facts.nodes.filter(({ name, state }) => {
    const host = live.find((node) => node.name === name)?.observation;
    return !namesOf(local).includes(name) && (host === undefined ? state === 'member' : !isCrmStopped(host));
  });
  return namesOf([...own, ...others.toSorted((a, b) => Number(a.name === master) - Number(b.name === master))]);
}

/** Its copy of the manager's status may be from before a recovery. An LRM with its watchdog open would not stop without a manager. */
function hasWaitingLrm(node: LiveNode): boolean {
  const { isWatchdogArmed, manager, runsLrm } = haOf(node) ?? {};
  return runsLrm === true && !isWatchdogArmed && manager?.services.some((own) => own.node === node.name) === true;
}

/** Null when no guest can start twice. */
function avertDoubleStart(facts: Facts, local: readonly LiveNode[]): Remedy | null {
  const managers = listManagersToStop(facts, local);
  const guests = listGuestsBeingRecovered(facts, local);
  const lrms = namesOf(local.filter(hasWaitingLrm));
  const steps: FixStep[] = [
    ...lrms.map((node) => ({ node, title: 'Stop pve-ha-lrm', command: 'systemctl stop pve-ha-lrm' })),
    ...managers.map((node) => ({ node, title: 'Stop pve-ha-crm', command: 'systemctl stop pve-ha-crm' })),
    ...guests.map(({ id, node }) => ({ node, title: `Stop ${id}`, command: formatGuestStop(id) })),
  ];
  if (steps.length === 0) return null;
  const copies = listed(guests.map(({ id, node }) => `${id} on ${node}`));
  const services = [...new Set([...lrms, ...managers])];
  const text = [
    services.length > 0 && `Stop these HA services on ${listed(services)} now. That stops no guest.`,
    guests.length > 0 && `The cluster has begun to recover ${copies}, which must stop there first.`,
    'A second repair then ends the local mode, and starts HA again.',
  ];
  return {
    text: text.filter((sentence) => sentence !== false).join(' '),
    steps,
    averts: 'double-start',
    ...(guests.length > 0 && { confirmation: `Stop ${copies} without a shutdown.` }),
  };
}

const OUTAGE = {
  check: 'configuration',
  needs: [],
  severity: 'error',
  during: ['restart'],
  isSafeInContest: true,
} as const;

export const LOCAL_MODE_FAULTS: readonly Fault[] = [
  {
    ...OUTAGE,
    id: 'pmxcfs-local-ha',
    impact: 'data',
    precedesRepair: true,
    explanation:
      'pmxcfs runs in local mode while HA is active. After two to three minutes, that node starts the HA guests of the whole cluster.',
    fixSummary:
      'Start *Repair* at once, or run the commands of the finding. They stop the HA services that would start the guests, and the guests keep running. A guest is stopped only if the cluster has already begun to recover it. A second repair ends the local mode, and starts HA again.',
    find(_hosts, facts) {
      // A reset ends the local mode before any lock has expired.
      const local = listLocalNodes(facts).filter(({ observation }) => findWatchdogStall(observation) === null);
      const remedy = avertDoubleStart(facts, local);
      return onNodes(remedy === null ? [] : local, (names) => ({
        message: `HA is about to start guests a second time: pmxcfs is running in local mode on ${names}.`,
        evidence: local.map(describeEvidence),
        remedy,
      }));
    },
  },
  {
    ...OUTAGE,
    id: 'pmxcfs-local',
    impact: 'redundancy',
    precedesRepair: true,
    explains: [...PMXCFS_EFFECTS, 'tree-stale', 'stopped'],
    explanation: 'pmxcfs runs in local mode on a node, so its changes are not replicated.',
    fixSummary:
      "Use *Repair*, and do so at once if the node has HA guests: its watchdog resets it after a minute. Do not restart pmxcfs by hand, because the local copy of `/etc/pve` could then replace the cluster's.",
    fix: 'repair',
    find(_hosts, facts) {
      const local = listLocalNodes(facts);
      return onNodes(local, (names) => ({
        message: `pmxcfs is running in local mode on ${names}, so /etc/pve is separate from that of the cluster.`,
        evidence: local.map(describeEvidence),
        remedy: rejoinInTime(facts, local) ?? {
          text: '',
          doNot: `When the copies meet, the one with more writes wins, so do not restart pmxcfs by hand on ${names}.`,
        },
      }));
    },
  },
];
