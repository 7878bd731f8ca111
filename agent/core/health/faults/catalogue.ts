/** Every fault that the checks and rules know. To add one, put its entry into the file of its subject. */
import { AGENT_VERSION } from './agent-version.ts';
import { READ_ONLY } from '../checks/configuration.ts';
import { MANAGEMENT_FAULTS } from '../checks/management.ts';
import { HA_NOT_ENABLED, NOT_ENABLED } from '../checks/reboot.ts';
import { QUORUM_FAULTS } from '../checks/quorum.ts';
import { HA_FAULTS } from '../checks/ha-faults.ts';
import type { ChangeEffect, Facts } from '../cluster/facts.ts';
import { listAnswering } from '../cluster/hosts.ts';
import { TIMER_STOPPED_FAULT } from '../cluster/stopped-trial.ts';
import type { Finding } from '../finding.ts';
import { ADDRESS_CHANGE_STUCK } from './address-change.ts';
import { AGENT_FAULTS } from './agent.ts';
import { NODE_DELETED } from './deleted-node.ts';
import { FENCING_INEFFECTIVE, NODE_FENCED } from './fenced-nodes.ts';
import { NODE_HELD } from './held-nodes.ts';
import { GUESTS_ORPHANED } from './orphaned-guests.ts';
import { PACEMAKER_FAULTS } from './pacemaker.ts';
import { NODE_FAULTS } from './reported-by-nodes.ts';
import { MISSING_FACT_FAULTS, NO_CONTACT } from './missing-facts.ts';
import { CHANGE_FAULTS } from './changes.ts';
import { SET_ASIDE } from './set-aside.ts';
import { CABLING_FAULTS } from './cabling.ts';
import { DIAGNOSED_FAULTS } from './diagnosed.ts';
import { LINK_FAULTS } from './links.ts';
import { NEWER_VERSION } from './tested-versions.ts';
import { VERSION_FAULTS } from './versions.ts';
import { UPGRADE_FAULTS } from './corosync-upgrade.ts';
import { KEY_FAULTS } from './keys.ts';
import { CONF_FAULTS } from './conf-files.ts';
import { CONF_REJECTED } from './rejected-conf.ts';
import { SERVICE_FAULTS } from './services.ts';
import { TREE_EMPTIED } from './emptied-tree.ts';
import { PARTITION_FAULTS } from './partitions.ts';
import { NAME_FAULTS } from './names.ts';
import { LOCAL_MODE_FAULTS } from './local-mode.ts';
import { PMXCFS_FAULTS } from './pmxcfs.ts';
import { PROXMOX_HA_FAULTS } from './proxmox-ha.ts';
import { PROXMOX_NODE_FAULTS } from './proxmox-node.ts';
import { PROXMOX_STORAGE_FAULTS } from './proxmox-storage.ts';
import { NODE_NAME_FAULTS } from './node-names.ts';
import { STALE_LOCK } from './guest-locks.ts';
import { GUEST_FAULTS } from './guests.ts';
import { MACHINE_FAULTS } from './machines.ts';
import { NETWORK_FAULTS } from './networks.ts';
import { isExamined } from './on-demand.ts';
import { PACEMAKER_SETTING_FAULTS } from './pacemaker-settings.ts';
import { SBD_FAULTS } from './sbd.ts';
import { SSH_FAULTS } from './ssh.ts';
import { SYSTEM_FAULTS } from './systems.ts';
import { TOKEN_FAULTS } from './token.ts';
import { VOTE_FAULTS } from './votes.ts';
import { annotate, reportFault, type Fault } from './fault.ts';

/** Findings of the same severity are shown in this order. */
export const CATALOGUE: readonly Fault[] = [
  ...PARTITION_FAULTS,
  ...UPGRADE_FAULTS,
  NODE_HELD,
  NODE_DELETED,
  TREE_EMPTIED,
  ...NAME_FAULTS,
  ...LOCAL_MODE_FAULTS,
  ...PMXCFS_FAULTS,
  ...PROXMOX_NODE_FAULTS,
  ...PROXMOX_STORAGE_FAULTS,
  STALE_LOCK,
  ...HA_FAULTS,
  ...PACEMAKER_FAULTS,
  ...PROXMOX_HA_FAULTS,
  GUESTS_ORPHANED,
  ...MANAGEMENT_FAULTS,
  NOT_ENABLED,
  HA_NOT_ENABLED,
  TIMER_STOPPED_FAULT,
  ADDRESS_CHANGE_STUCK,
  ...AGENT_FAULTS,
  ...SERVICE_FAULTS,
  ...CONF_FAULTS,
  CONF_REJECTED,
  ...KEY_FAULTS,
  ...VERSION_FAULTS,
  NEWER_VERSION,
  AGENT_VERSION,
  ...LINK_FAULTS,
  ...DIAGNOSED_FAULTS,
  ...CABLING_FAULTS,
  SET_ASIDE,
  NODE_FENCED,
  FENCING_INEFFECTIVE,
  ...CHANGE_FAULTS,
  ...MISSING_FACT_FAULTS,
  ...SBD_FAULTS,
  ...PACEMAKER_SETTING_FAULTS,
  ...MACHINE_FAULTS,
  ...TOKEN_FAULTS,
  ...NODE_NAME_FAULTS,
  ...VOTE_FAULTS,
  ...NETWORK_FAULTS,
  ...SSH_FAULTS,
  ...GUEST_FAULTS,
  ...SYSTEM_FAULTS,
  ...QUORUM_FAULTS,
  READ_ONLY,
  ...NODE_FAULTS,
];

/** For the stored findings of another release. */
const UNKNOWN_FAULT: Fault = {
  id: 'other',
  check: 'configuration',
  needs: [],
  severity: 'warning',
  impact: 'advice',
  isLasting: true,
  explanation: 'Another release has reported this fault.',
  fixSummary: 'Follow the advice in the finding.',
};

/** A stored finding of a health check has only its released id, which stands for the first entry that has it. */
const ENTRIES = new Map([
  ...CATALOGUE.toReversed().flatMap((entry) =>
    entry.healthCheck && entry.releasedId ? [[entry.releasedId, entry] as const] : [],
  ),
  ...CATALOGUE.map((entry) => [entry.id, entry] as const),
]);

export const entryOf = ({ fault, id }: Pick<Finding, 'fault' | 'id'>): Fault =>
  ENTRIES.get(fault ?? id) ?? UNKNOWN_FAULT;

/** Tells whether a change with this effect can cause the finding on purpose. */
export function isCausedBy(found: Finding, effect: ChangeEffect): boolean {
  const { during = [] } = entryOf(found);
  return during !== 'never' && during.includes(effect);
}

export function isInHeadline(found: Finding): boolean {
  const rule = entryOf(found).isInHeadline;
  return rule === true || (rule === 'unless-on-nodes' && found.nodes.length === 0);
}

/** Completes a finding that was stored, or made without its entry. */
export const withEntry = (found: Finding): Finding =>
  found.check === undefined ? annotate(found, entryOf(found)) : found;

const { live: LIVE = [], onDemand: ON_DEMAND = [] } = Object.groupBy(CATALOGUE, ({ healthCheck }) =>
  healthCheck === 'only' ? 'onDemand' : 'live',
);

/** A large cluster would fill pages with evidence. */
const MAX_EVIDENCE = 6;

export function findFaults(facts: Facts): Finding[] {
  if (!facts.cluster.reporter.isLive) return runEntries([NO_CONTACT], facts);
  const found = runEntries(LIVE, facts);
  if (!facts.hosts.some(isExamined)) return found;
  // A health check calls each host by the name of its node, which may differ from the host name.
  const nameOf = (id: number | null): string | undefined => facts.nodes.find(({ nodeId }) => nodeId === id)?.name;
  const hosts = facts.hosts.map((host) => ({ ...host, name: nameOf(host.nodeId) ?? host.name }));
  const more = runEntries(ON_DEMAND, { ...facts, hosts });
  return [...found, ...more.map((own) => ({ ...own, evidence: own.evidence.slice(0, MAX_EVIDENCE) }))];
}

function runEntries(entries: readonly Fault[], facts: Facts): Finding[] {
  const answering = listAnswering(facts);
  return entries.flatMap((fault) => {
    const hosts = answering.filter(({ observation }) =>
      fault.needs.every((name) => (observation[name]?.state ?? 'unreadable') !== 'unreadable'),
    );
    return [fault.find?.(hosts, facts) ?? []].flat().map((occurrence) => reportFault(fault, occurrence));
  });
}
