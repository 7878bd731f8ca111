/** Rules for nodes that run different programs, or different versions of one. */
import { listed } from '../../conf/named-node.ts';
import { finding, type Finding, type Rule, type Severity } from '../finding.ts';
import type { Inspection } from '../observation/inspection.ts';
import type { Facts } from './facts.ts';
import { groupsBy, inspected, type Group } from './inspected.ts';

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

const mixed =
  (id: string, program: string, version: (host: Inspection) => string | null, remedy: string): Rule<Facts> =>
  (facts) =>
    mixedVersions(id, 'warning', program, groupsBy(inspected(facts), version), remedy);

const corosyncOf = ({ versions }: Inspection): string | null => versions.corosync;

export const mixedWithinRelease = (groups: readonly Group[]): Finding[] =>
  mixedVersions(
    'mixed-corosync',
    'info',
    'Corosync',
    groups,
    'Different minor versions can run together during a rolling upgrade. Finish the upgrade.',
  );

const mixedCorosync: Rule<Facts> = (facts) => {
  const hosts = inspected(facts);
  const majors = [...new Set(hosts.flatMap((one) => one.facts.major ?? []))].sort().map(String);
  if (majors.length < 2) return mixedWithinRelease(groupsBy(hosts, corosyncOf));
  const message = `The nodes have different major versions of Corosync (${listed(majors)}): ${groupWords(groupsBy(hosts, corosyncOf))}. These releases are incompatible.`;
  const remedy =
    'Bring all nodes to the same release in one maintenance window. Until then the cluster cannot be changed from this app.';
  return [finding('mixed-majors', 'error', message, { remedy: { text: remedy, command: 'corosync -v' } })];
};

const mixedProxmox = mixed(
  'mixed-proxmox',
  'Proxmox VE',
  ({ versions }) => versions.proxmox,
  'Finish the upgrade: guests can only migrate from older nodes to newer ones.',
);

const mixedPacemaker = mixed(
  'mixed-pacemaker',
  'Pacemaker',
  ({ versions }) => versions.packages.get('pacemaker') ?? null,
  'Finish the upgrade: new features are unavailable until every node supports them.',
);

const MANAGERS = { proxmox: 'Proxmox VE', pacemaker: 'Pacemaker', plain: 'nothing else' } as const;

const mixedManagers: Rule<Facts> = (facts) => {
  const groups = groupsBy(inspected(facts), ({ manager }) => MANAGERS[manager]);
  if (groups.length < 2) return [];
  return [finding('mixed-managers', 'warning', `The nodes are managed by different software: ${groupWords(groups)}.`)];
};

export const VERSION_RULES = [mixedCorosync, mixedProxmox, mixedPacemaker, mixedManagers];
