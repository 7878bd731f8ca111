/** Rules for the operating systems of the nodes: time, versions, names of interfaces, and the programs that corosync.conf needs. */
import { plainAddress, specialOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { groupsBy } from '../cluster/hosts.ts';
import { hasGhostMemberBug } from '../cluster/missed-change.ts';
import { finding, type Finding, type Severity } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import type { CheckupFacts, CheckupRule, Examination } from './facts.ts';

const packageOf = ({ observation }: Examination, name: string): string | null =>
  valueOf(observation.software)?.packages[name] ?? null;

type Reading = (node: Examination, facts: CheckupFacts) => string | null;

/** A note for a value that should be the same on all nodes. */
const mixed =
  (id: string, subject: string, read: Reading, remedy: string): CheckupRule =>
  (facts) => {
    const groups = groupsBy(facts.examined, (node) => read(node, facts));
    if (groups.length < 2) return [];
    const values = listed(groups.map(([value, names]) => `${value} on ${listed(names)}`));
    const evidence = groups.map(([value, [node = '']]) => ({ node, text: `It reports ${value}.` }));
    return [finding(id, 'info', `The nodes have different ${subject}: ${values}.`, { evidence, remedy })];
  };

/** One finding for all nodes for which `read` returns evidence. */
const onNodes =
  (id: string, severity: Severity, describe: (names: string) => string, read: Reading, remedy: string): CheckupRule =>
  (facts): Finding[] => {
    const evidence = facts.examined.flatMap((node) => {
      const text = read(node, facts);
      return text === null ? [] : { node: node.name, text };
    });
    const nodes = evidence.map(({ node }) => node);
    return nodes.length === 0 ? [] : [finding(id, severity, describe(listed(nodes)), { nodes, evidence, remedy })];
  };

/** A container has the clock of its host. */
const timeService = onNodes(
  'time-service',
  'info',
  (names) => `No time service is running on ${names}, so the clocks will drift apart.`,
  ({ observation }) => {
    const { platform = null, timeServices = [] } = valueOf(observation.hostSettings) ?? {};
    const isMissing = platform !== null && platform !== 'container' && timeServices.length === 0;
    return isMissing ? 'None of chrony, ntpsec, openntpd and systemd-timesyncd is active.' : null;
  },
  'Install and start chrony.',
);

const missingHeuristics = onNodes(
  'heuristics-missing',
  'warning',
  (names) => `A heuristic of the QDevice cannot run on ${names}, so that side loses every tie.`,
  ({ conf, observation }) => {
    const missing = valueOf(observation.hostSettings)?.missingHeuristics ?? [];
    const isOn = /^\s*mode\s*:\s*(on|sync|yes|1)\s*$/m.test(conf ?? '');
    return isOn && missing.length > 0 ? `Not executable: ${missing.join(', ')}.` : null;
  },
  'Install the program on every node, or correct its path in corosync.conf.',
);

/** Proxmox VE reaches a node at the address of its name. The sixth check reports a name without an address of the node. */
const hostNameAddress = onNodes(
  'host-name-address',
  'warning',
  (names) => `The host name of ${names} resolves to an address that is on several of its interfaces.`,
  ({ interfaces, name, proxmox, resolved }) => {
    const addresses = (resolved.get(name) ?? []).filter((address) => specialOf(address) === null).map(plainAddress);
    if (proxmox === null || addresses.length === 0 || interfaces.length === 0) return null;
    const holdersOf = (address: string): string[] =>
      interfaces.flatMap((nic) => (nic.addresses.some((own) => plainAddress(own.address) === address) ? nic.name : []));
    const holders = addresses.flatMap(holdersOf);
    if (holders.length === 0 || addresses.some((address) => holdersOf(address).length === 1)) return null;
    return `${name} resolves to ${listed(resolved.get(name) ?? [])}, which is on ${listed(holders)}.`;
  },
  'Assign that address to one interface only.',
);

/** The oldest versions that SUSE's Trento accepts, and the two builds that it excludes. */
const SUPPORTED = {
  corosync: { oldest: '2.4.5', excluded: null },
  pacemaker: { oldest: '2.0.1', excluded: '2.0.3+20200511.2b248d828' },
  sbd: { oldest: '1.4.0', excluded: '1.4.0+20190326.c38c5e6' },
} as const;

const unsupportedVersions = onNodes(
  'unsupported-version',
  'warning',
  (names) => `The cluster software on ${names} is too old, or is a build with known defects.`,
  (node) => {
    const faults = Object.entries(SUPPORTED).flatMap(([name, { excluded, oldest }]) => {
      const version = packageOf(node, name)?.replace(/^\d+:/, '');
      if (version === undefined || (name === 'sbd' && !node.runsSbd)) return [];
      if (excluded !== null && version.startsWith(excluded)) return `${name} ${version} is excluded by SUSE.`;
      const release = /^[\d.]*\d/.exec(version)?.[0] ?? oldest;
      return release.localeCompare(oldest, 'en', { numeric: true }) < 0
        ? `${name} ${version} is older than ${oldest}.`
        : [];
    });
    return faults.join(' ') || null;
  },
  'Update the packages.',
);

/** Other distributions add fixes without changing the version, so only the packages of Proxmox can be judged. */
const knownDefects = onNodes(
  'corosync-defect',
  'info',
  (names) =>
    `Corosync on ${names} has a known defect: a node that boots with an older config_version can hang /etc/pve on all nodes.`,
  (node) => {
    const version = packageOf(node, 'corosync');
    if (version === null || !version.includes('-pve') || !hasGhostMemberBug(version)) return null;
    const lacksSecurityFixes = version.localeCompare('3.1.10-pve2', 'en', { numeric: true }) < 0;
    return `corosync ${version} is installed.${lacksSecurityFixes ? ' The fixes for CVE-2026-35091 and CVE-2026-35092 came with 3.1.10-pve2.' : ''}`;
  },
  'Update to corosync 3.1.10-pve3 or later.',
);

/** Resources such as IPaddr2 name one interface for all nodes. */
const readNics: Reading = ({ interfaces, nodeId, pacemaker, resolved }, { members }) => {
  const nics = (members.find((member) => member.nodeId === nodeId)?.addresses ?? []).map(({ address }) => {
    const addresses = (resolved.get(address) ?? [address]).map(plainAddress);
    return interfaces.find((nic) => nic.addresses.some((own) => addresses.includes(plainAddress(own.address))))?.name;
  });
  return pacemaker === null || nics.length === 0 || nics.includes(undefined) ? null : nics.join(' + ');
};

const UPDATE = 'Update the outdated nodes.';

export const SYSTEM_RULES = [
  missingHeuristics,
  hostNameAddress,
  unsupportedVersions,
  knownDefects,
  timeService,
  mixed(
    'time-zones',
    'time zones',
    ({ observation }) => valueOf(observation.hostSettings)?.utcOffset?.replace(/^/, 'UTC') ?? null,
    'Set the same zone with "timedatectl set-timezone", so that logs and scheduled jobs agree.',
  ),
  mixed('mixed-sbd', 'sbd versions', (node) => (node.runsSbd ? packageOf(node, 'sbd') : null), UPDATE),
  mixed('mixed-knet', 'libknet versions', (node) => packageOf(node, 'libknet1'), UPDATE),
  mixed(
    'mixed-distribution',
    'operating systems',
    ({ observation }) => valueOf(observation.system)?.os || null,
    'Finish the upgrade, so that all nodes run the same release.',
  ),
  mixed(
    'mixed-architecture',
    'processor architectures',
    ({ observation }) => valueOf(observation.hostSettings)?.architecture ?? null,
    'Restrict each guest or resource to the nodes that can run it.',
  ),
  mixed(
    'nic-names',
    'interface names for the cluster links',
    readNics,
    'Use the same names on all nodes, or make sure that no resource names an interface.',
  ),
];
