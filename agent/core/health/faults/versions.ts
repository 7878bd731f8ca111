/** Nodes that run different programs, or different versions of one. */
import { listed } from '../../conf/named-node.ts';
import { listUpgradeWarnings } from '../../conf/upgrade.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { groupsBy, isAgentCluster, type Group } from '../cluster/hosts.ts';
import {
  corosyncMajorOf,
  installedBuildOf,
  packageOf,
  managerOfHost,
  usesBundledEngine,
  corosyncVersionOf,
  proxmoxVersionOf,
} from '../observation/host-state.ts';
import type { Fault } from './fault.ts';
import { valueOf, type Observation } from '../observation/observation.ts';

const groupWords = (groups: readonly Group[]): string =>
  listed(groups.map(([value, names]) => `${value} on ${listed(names)}`));

/** The part of an entry for a value that should be the same on all nodes. A host without that value does not count. */
export const mixed = (
  subject: string,
  read: (host: HostFacts, facts: Facts) => string | null | undefined,
  remedy: string,
): Pick<Fault, 'explanation' | 'find' | 'fixSummary'> => ({
  explanation: `The nodes have different ${subject}.`,
  fixSummary: remedy,
  find(_hosts, facts) {
    const groups = groupsBy(facts.hosts, (host) => read(host, facts) || null);
    const evidence = groups.map(([value, [node = '']]) => ({ node, text: `It reports ${value}.` }));
    const message = `The nodes have different ${subject}: ${groupWords(groups)}.`;
    return groups.length < 2 ? [] : { message, evidence, remedy };
  },
});

const groupHosts = (facts: Facts, read: (host: Observation) => string | null): Group[] =>
  groupsBy(facts.hosts, ({ observation }) => read(observation));

const usedVersionOf = (host: Observation): string | null => (usesBundledEngine(host) ? null : corosyncVersionOf(host));

const VERSIONS = {
  check: 'reboot',
  needs: ['software'],
  severity: 'warning',
  impact: 'advice',
} as const;

const listMajors = (facts: Facts): string[] =>
  groupHosts(facts, (host) => corosyncMajorOf(host)?.toString() ?? null)
    .map(([major]) => major)
    .sort();

const MANAGERS = { proxmox: 'Proxmox VE', pacemaker: 'Pacemaker', plain: 'nothing else' } as const;

export const VERSION_FAULTS: readonly Fault[] = [
  {
    ...VERSIONS,
    id: 'mixed-majors',
    explains: ['mixed-corosync'],
    severity: 'error',
    impact: 'redundancy',
    explanation: 'The nodes have different major versions of Corosync, which cannot form a cluster together.',
    fixSummary:
      'Bring all nodes to the same major version in one maintenance window. Until then, the app cannot change the cluster.',
    find(_hosts, facts) {
      const majors = listMajors(facts);
      if (majors.length < 2) return [];
      const message = `The nodes have different major versions of Corosync (${listed(majors)}): ${groupWords(groupHosts(facts, usedVersionOf))}.`;
      const text =
        'Bring all nodes to the same release in one maintenance window. Until then the cluster cannot be changed from this app.';
      return { message, detail: 'These releases are incompatible.', remedy: { text, command: 'corosync -v' } };
    },
  },
  {
    ...VERSIONS,
    id: 'mixed-corosync',
    severity: 'info',
    ...mixed(
      'Corosync versions',
      // The advice to finish the upgrade is wrong for such a file. corosync-upgrade.ts has the right one.
      ({ observation }) =>
        listUpgradeWarnings(valueOf(observation.diskConf) ?? '').length > 0 &&
        installedBuildOf(observation)?.allowsUnencrypted === false
          ? null
          : usedVersionOf(observation),
      'Different minor versions can run together during a rolling upgrade. Finish the upgrade.',
    ),
  },
  {
    ...VERSIONS,
    id: 'mixed-proxmox',
    during: ['update'],
    ...mixed(
      'Proxmox VE versions',
      ({ observation }) => proxmoxVersionOf(observation),
      'Finish the upgrade: guests can only migrate from older nodes to newer ones.',
    ),
  },
  {
    ...VERSIONS,
    id: 'mixed-pacemaker',
    during: ['update'],
    ...mixed(
      'Pacemaker versions',
      ({ observation }) => packageOf(observation, 'pacemaker'),
      'Finish the upgrade: new features are unavailable until every node supports them.',
    ),
  },
  {
    ...VERSIONS,
    id: 'mixed-managers',
    explanation: 'Some nodes run Proxmox VE or Pacemaker, and others do not.',
    fixSummary:
      'Install and start the missing software, or remove those nodes from the cluster. A node that only adds a vote needs no change.',
    find(_hosts, facts) {
      const groups = groupHosts(facts, (host) => MANAGERS[managerOfHost(host)]);
      // Our agent installs Pacemaker on one node after the other.
      return groups.length < 2 || isAgentCluster(facts)
        ? []
        : {
            message: `The nodes are managed by different software: ${groupWords(groups)}.`,
            remedy:
              'Install and start the missing software, or remove those nodes from the cluster. A node that only adds a vote needs no change.',
          };
    },
  },
];
