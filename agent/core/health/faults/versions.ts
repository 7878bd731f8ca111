/** Nodes that run different programs, or different versions of one. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { groupsBy, isAgentCluster, type Group } from '../cluster/hosts.ts';
import { finding, type Finding, type Severity } from '../finding.ts';
import {
  corosyncMajorOf,
  packageOf,
  managerOfHost,
  usesBundledEngine,
  corosyncVersionOf,
} from '../observation/host-state.ts';
import type { Fault } from './fault.ts';
import { valueOf, type Observation } from '../observation/observation.ts';

const groupWords = (groups: readonly Group[]): string =>
  listed(groups.map(([value, names]) => `${value} on ${listed(names)}`));

export const mixedVersions = (
  id: string,
  severity: Severity,
  program: string,
  groups: readonly Group[],
  remedy: string,
): Finding[] =>
  groups.length < 2
    ? []
    : [finding(id, severity, `The nodes have different ${program} versions: ${groupWords(groups)}.`, { remedy })];

export const mixedWithinRelease = (groups: readonly Group[]): Finding[] =>
  mixedVersions(
    'mixed-corosync',
    'info',
    'Corosync',
    groups,
    'Different minor versions can run together during a rolling upgrade. Finish the upgrade.',
  );

const groupHosts = (facts: Facts, read: (host: Observation) => string | null): Group[] =>
  groupsBy(facts.hosts, ({ observation }) => read(observation));

const usedVersionOf = (host: Observation): string | null => (usesBundledEngine(host) ? null : corosyncVersionOf(host));

const VERSIONS = {
  check: 'reboot',
  needs: ['software'],
  severity: 'warning',
  impact: 'advice',
  fix: 'remedy',
} as const;

const mixed = (id: string, program: string, read: (host: Observation) => string | null, remedy: string): Fault => ({
  ...VERSIONS,
  id,
  explanation: `The nodes have different versions of ${program}.`,
  find: (_hosts, facts) => mixedVersions(id, 'warning', program, groupHosts(facts, read), remedy),
});

const listMajors = (facts: Facts): string[] =>
  groupHosts(facts, (host) => corosyncMajorOf(host)?.toString() ?? null)
    .map(([major]) => major)
    .sort();

const MANAGERS = { proxmox: 'Proxmox VE', pacemaker: 'Pacemaker', plain: 'nothing else' } as const;

export const VERSION_FAULTS: readonly Fault[] = [
  {
    ...VERSIONS,
    id: 'mixed-majors',
    severity: 'error',
    impact: 'redundancy',
    explanation: 'The nodes have different major versions of Corosync, which cannot form a cluster together.',
    find(_hosts, facts) {
      const majors = listMajors(facts);
      if (majors.length < 2) return [];
      const message = `The nodes have different major versions of Corosync (${listed(majors)}): ${groupWords(groupHosts(facts, usedVersionOf))}. These releases are incompatible.`;
      const text =
        'Bring all nodes to the same release in one maintenance window. Until then the cluster cannot be changed from this app.';
      return { message, remedy: { text, command: 'corosync -v' } };
    },
  },
  {
    ...VERSIONS,
    id: 'mixed-corosync',
    severity: 'info',
    explanation: 'The nodes have different minor versions of Corosync.',
    find: (_hosts, facts) => (listMajors(facts).length > 1 ? [] : mixedWithinRelease(groupHosts(facts, usedVersionOf))),
  },
  mixed(
    'mixed-proxmox',
    'Proxmox VE',
    ({ software }) => valueOf(software)?.proxmox ?? null,
    'Finish the upgrade: guests can only migrate from older nodes to newer ones.',
  ),
  mixed(
    'mixed-pacemaker',
    'Pacemaker',
    (host) => packageOf(host, 'pacemaker'),
    'Finish the upgrade: new features are unavailable until every node supports them.',
  ),
  {
    ...VERSIONS,
    id: 'mixed-managers',
    explanation: 'Some nodes run Proxmox VE or Pacemaker, and others do not.',
    find(_hosts, facts) {
      const groups = groupHosts(facts, (host) => MANAGERS[managerOfHost(host)]);
      // Our agent installs Pacemaker on one node after the other.
      return groups.length < 2 || isAgentCluster(facts)
        ? []
        : { message: `The nodes are managed by different software: ${groupWords(groups)}.` };
    },
  },
];
