/** Every fault that the checks and rules know. To add one, put its entry into the file of its subject. */
import { READ_ONLY } from '../checks/configuration.ts';
import { MANAGEMENT_FAULTS } from '../checks/management.ts';
import { NOT_ENABLED } from '../checks/reboot.ts';
import { QUORUM_FAULTS } from '../checks/quorum.ts';
import { HA_FAULTS } from '../checks/ha-faults.ts';
import type { Facts } from '../cluster/facts.ts';
import { listAnswering } from '../cluster/hosts.ts';
import { TIMER_STOPPED_FAULT } from '../cluster/stopped-trial.ts';
import type { Finding } from '../finding.ts';
import { AGENT_FAULTS } from './agent.ts';
import { PACEMAKER_FAULTS } from './pacemaker.ts';
import { NODE_FAULTS } from './reported-by-nodes.ts';
import { MISSING_FACT_FAULTS } from './missing-facts.ts';
import { CHANGE_FAULTS } from './changes.ts';
import { SET_ASIDE } from './set-aside.ts';
import { CABLING_FAULTS } from './cabling.ts';
import { LINK_FAULTS } from './links.ts';
import { VERSION_FAULTS } from './versions.ts';
import { KEY_FAULTS } from './keys.ts';
import { CONF_FAULTS } from './conf-files.ts';
import { SERVICE_FAULTS } from './services.ts';
import { TREE_EMPTIED } from './emptied-tree.ts';
import { PARTITION_FAULTS } from './partitions.ts';
import { NAME_FAULTS } from './names.ts';
import { PMXCFS_FAULTS } from './pmxcfs.ts';
import { PROXMOX_HA_FAULTS } from './proxmox-ha.ts';
import { annotate, reportFault, type Fault } from './fault.ts';

/** Findings of the same severity are shown in this order. */
export const CATALOGUE: readonly Fault[] = [
  ...PARTITION_FAULTS,
  TREE_EMPTIED,
  ...NAME_FAULTS,
  ...PMXCFS_FAULTS,
  ...HA_FAULTS,
  ...PACEMAKER_FAULTS,
  ...PROXMOX_HA_FAULTS,
  ...MANAGEMENT_FAULTS,
  NOT_ENABLED,
  TIMER_STOPPED_FAULT,
  ...AGENT_FAULTS,
  ...SERVICE_FAULTS,
  ...CONF_FAULTS,
  ...KEY_FAULTS,
  ...VERSION_FAULTS,
  ...LINK_FAULTS,
  ...CABLING_FAULTS,
  SET_ASIDE,
  ...CHANGE_FAULTS,
  ...MISSING_FACT_FAULTS,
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
  fix: 'remedy',
};

export const entryOf = ({ fault, id }: Pick<Finding, 'fault' | 'id'>): Fault =>
  CATALOGUE.find((entry) => entry.id === (fault ?? id)) ?? UNKNOWN_FAULT;

/** Completes a finding that was stored, or made without its entry. */
export const withEntry = (found: Finding): Finding =>
  found.check === undefined ? annotate(found, entryOf(found)) : found;

export function findFaults(facts: Facts, entries: readonly Fault[] = CATALOGUE): Finding[] {
  const answering = listAnswering(facts);
  return entries.flatMap((fault) => {
    const hosts = answering.filter(({ observation }) =>
      fault.needs.every((name) => (observation[name]?.state ?? 'unreadable') !== 'unreadable'),
    );
    return [fault.find?.(hosts, facts) ?? []].flat().map((occurrence) => reportFault(fault, occurrence));
  });
}
