/** Faults of the operating systems of the nodes: time, versions, names of interfaces, and the programs that corosync.conf needs. */
import { plainAddress } from '../../conf/address.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import { groupsBy } from '../cluster/hosts.ts';
import type { Remedy } from '../finding.ts';
import { hasGhostMemberBug } from '../cluster/missed-change.ts';
import { addressesOf, packageOf, proxmoxVersionOf, runsPacemaker } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { confTextOf, lookUp, onDemand, withEvidence, type Entry, type Hosts } from './on-demand.ts';
import { mixed } from './versions.ts';

const SYSTEM = { check: 'reboot', severity: 'info' } as const;

const usedPackageOf = (host: Observation, name: string): string | null =>
  name === 'sbd' && valueOf(host.sbd)?.runs !== true ? null : packageOf(host, name);

/** The oldest versions that SUSE's Trento accepts, and the two builds that it excludes. */
const SUPPORTED = {
  corosync: { oldest: '2.4.5', excluded: null },
  pacemaker: { oldest: '2.0.1', excluded: '2.0.3+20200511.2b248d828' },
  sbd: { oldest: '1.4.0', excluded: '1.4.0+20190326.c38c5e6' },
} as const;

const isOlder = (version: string, other: string): boolean => version.localeCompare(other, 'en', { numeric: true }) < 0;

const listUnsupported = ({ observation }: HostFacts) =>
  Object.entries(SUPPORTED).flatMap(([name, { excluded, oldest }]) => {
    const version = usedPackageOf(observation, name)?.replace(/^\d+:/, '');
    if (version === undefined) return [];
    if (excluded !== null && version.startsWith(excluded))
      return { name, text: `${name} ${version} is excluded by SUSE.` };
    return isOlder(/^[\d.]*\d/.exec(version)?.[0] ?? oldest, oldest)
      ? { name, text: `${name} ${version} is older than ${oldest}.` }
      : [];
  });

const describeUnsupported = (host: HostFacts): string =>
  listUnsupported(host)
    .map(({ text }) => text)
    .join(' ');

/** yum is also a name of dnf. */
const UPDATERS = [
  [/debian|ubuntu/i, 'apt-get update && apt-get install --only-upgrade --yes'],
  [/suse|sles/i, 'zypper --non-interactive update'],
  [/red hat|rocky|alma|centos|oracle|fedora/i, 'yum --assumeyes update'],
] as const;

/** An update may restart the cluster services, so Repair does not run it. */
function updatePackages(hosts: Hosts, packagesOf: (host: HostFacts) => readonly string[], text: string): Remedy {
  const steps = hosts.flatMap((host) => {
    const names = packagesOf(host).join(' ');
    const updater = UPDATERS.find(([system]) => system.test(valueOf(host.observation.system)?.os ?? ''))?.[1];
    if (names === '' || updater === undefined) return [];
    return { node: host.name, title: `Update ${names}`, command: `${updater} ${quoteAll(packagesOf(host))}` };
  });
  const advice = `${text} Drain and update one node at a time, and restart its cluster services afterwards.`;
  return steps.length === 0 ? { text: advice } : { text: advice, steps, isManual: true };
}

/** Replaces the remedy of an entry with one that depends on the hosts. */
const withRemedy = ({ find, ...entry }: Entry, advise: (hosts: Hosts) => Remedy | null): Entry => ({
  ...entry,
  find: (hosts, facts) =>
    [find?.(hosts, facts) ?? []].flat().map((found) => ({ ...found, remedy: advise(hosts) ?? found.remedy ?? null })),
});

/** `names`: the names that distributions have for the package. */
function mixedPackage(subject: string, ...names: readonly string[]): Entry {
  const listUsed = ({ observation }: HostFacts): string[] => names.filter((name) => usedPackageOf(observation, name));
  const read = (host: HostFacts): string | null => usedPackageOf(host.observation, listUsed(host)[0] ?? '');
  const text = 'Update the outdated nodes.';
  const fixSummary = 'Update the outdated nodes one at a time, and restart their cluster services.';
  return withRemedy({ ...mixed(subject, read, text), fixSummary }, (hosts) => {
    const isOutdated = (own: string | null): boolean =>
      own !== null && hosts.some((other) => isOlder(own, read(other) ?? own));
    return updatePackages(hosts, (host) => (isOutdated(read(host)) ? listUsed(host) : []), text);
  });
}

/** The zone of most nodes wins. */
function useSameZone(hosts: Hosts): Remedy | null {
  const [[offset, names = []] = []] = groupsBy(hosts, (host) => settingsOf(host)?.utcOffset ?? null);
  const [zone] = hosts.flatMap((host) => (names.includes(host.name) ? (settingsOf(host)?.timeZone ?? []) : []));
  if (zone === undefined) return null;
  return {
    text: 'Use the same zone on all nodes, so that logs and scheduled jobs agree.',
    confirmation: `The scheduled jobs of these nodes may run by the time in ${zone}.`,
    steps: hosts
      .filter((host) => (settingsOf(host)?.utcOffset ?? offset) !== offset)
      .map(({ name }) => ({
        node: name,
        title: 'Set the time zone',
        command: `timedatectl set-timezone ${quote(zone)}`,
      })),
  };
}

/** The newest package of Proxmox VE 8 is 3.1.10-pve2~bpo12+1 (debian/changelog of corosync-pve, branch stable-8). */
function adviseOnDefect(hosts: Hosts): Remedy {
  const affected = hosts.filter(describeDefect);
  if (affected.some(({ observation }) => Number.parseInt(proxmoxVersionOf(observation) ?? '', 10) < 9))
    return {
      text: 'Proxmox VE 8 has no package with the fix, which comes with the upgrade to Proxmox VE 9. Until then, install the pending updates, and change corosync.conf only while all nodes are online.',
    };
  return updatePackages(affected, () => ['corosync'], 'Update to corosync 3.1.10-pve3 or later.');
}

/** Other distributions add fixes without changing the version, so only the packages of Proxmox can be judged. */
function describeDefect({ observation }: HostFacts): string | null {
  const version = packageOf(observation, 'corosync');
  if (version === null || !version.includes('-pve') || !hasGhostMemberBug(version)) return null;
  return `corosync ${version} is installed.${isOlder(version, '3.1.10-pve2') ? ' The fixes for CVE-2026-35091 and CVE-2026-35092 came with 3.1.10-pve2.' : ''}`;
}

function describeMissingHeuristics(host: HostFacts): string | false {
  const missing = valueOf(host.observation.hostSettings)?.missingHeuristics ?? [];
  const isOn = /^\s*mode\s*:\s*(on|sync|yes|1)\s*$/m.test(confTextOf(host));
  return isOn && missing.length > 0 && `Not executable: ${missing.join(', ')}.`;
}

/** A container has the clock of its host. */
function describeTimeService({ observation }: HostFacts): string | false {
  const { platform = null, timeServices = [] } = valueOf(observation.hostSettings) ?? {};
  const isMissing = platform !== null && platform !== 'container' && timeServices.length === 0;
  return isMissing && 'None of chrony, ntpsec, openntpd and systemd-timesyncd is active.';
}

/** Resources such as IPaddr2 name one interface for all nodes. */
function readNics(host: HostFacts, { nodes }: Facts): string | null {
  const nics = (nodes.find(({ nodeId }) => nodeId === host.nodeId)?.addresses ?? []).map(({ address }) => {
    const ips = (lookUp(host, address) ?? [address]).map(plainAddress);
    return addressesOf(host.observation).find((own) => ips.includes(plainAddress(own.address)))?.interface;
  });
  return runsPacemaker(host.observation) && !nics.includes(undefined) ? nics.join(' + ') : null;
}

const settingsOf = ({ observation }: HostFacts) => valueOf(observation.hostSettings);

export const SYSTEM_FAULTS = onDemand(SYSTEM, {
  'heuristics-missing': {
    check: 'quorum',
    needs: ['hostSettings'],
    severity: 'warning',
    explanation: 'A program of the QDevice’s heuristics cannot be run.',
    fixSummary: 'Install the program on every node and make it executable, or correct its path in `corosync.conf`.',
    find: (hosts) =>
      withEvidence(hosts, describeMissingHeuristics, (names) => ({
        message: `A heuristic of the QDevice cannot run on ${names}, so that side loses every tie.`,
        remedy: 'Install the program on every node and make it executable, or correct its path in corosync.conf.',
      })),
  },
  'unsupported-version': {
    needs: ['software'],
    severity: 'warning',
    explanation: 'Corosync, Pacemaker or sbd is older than SUSE supports.',
    fixSummary: 'Update the packages, or the operating system if it has no newer ones.',
    find: (hosts) =>
      withEvidence(hosts, describeUnsupported, (names) => ({
        message: `The cluster software on ${names} is too old, or is a build with known defects.`,
        remedy: updatePackages(
          hosts,
          (host) => listUnsupported(host).map(({ name }) => name),
          'Update the packages, or the operating system if it has no newer ones.',
        ),
      })),
  },
  'corosync-defect': {
    needs: ['software'],
    explanation: 'A Corosync package of Proxmox has a known defect.',
    fixSummary:
      'Update `corosync` to 3.1.10-pve3 or later. Proxmox VE 8 has no fixed package, so there change `corosync.conf` only while all nodes are online.',
    find: (hosts) =>
      withEvidence(hosts, describeDefect, (names) => ({
        message: `Corosync on ${names} has a known defect: a node that boots with an older config_version can hang /etc/pve on all nodes.`,
        remedy: adviseOnDefect(hosts),
      })),
  },
  'time-service': {
    needs: ['hostSettings'],
    explanation: 'No time service is running on a node.',
    fixSummary: 'Install and start chrony.',
    find: (hosts) =>
      withEvidence(hosts, describeTimeService, (names) => ({
        message: `No time service is running on ${names}, so the clocks will drift apart.`,
        remedy: 'Install and start chrony.',
      })),
  },
  'mixed-kernel': mixed(
    'kernel versions',
    ({ observation }) => valueOf(observation.programs)?.kernel,
    'Update the outdated nodes, and reboot them one at a time.',
  ),
  'mixed-qemu': mixed(
    'QEMU versions',
    ({ observation }) => valueOf(observation.programs)?.qemu,
    'Update the outdated nodes: a running VM may fail to migrate to an older QEMU version.',
  ),
  'time-zones': withRemedy(
    {
      ...mixed(
        'time zones',
        (host) => settingsOf(host)?.utcOffset?.replace(/^/, 'UTC'),
        'Set the same zone with "timedatectl set-timezone", so that logs and scheduled jobs agree.',
      ),
      fixSummary: 'Set the same zone with `timedatectl set-timezone`, so that logs and scheduled jobs agree.',
    },
    useSameZone,
  ),
  'mixed-sbd': mixedPackage('sbd versions', 'sbd'),
  'mixed-knet': mixedPackage('libknet versions', 'libknet1', 'libknet1t64'),
  'mixed-distribution': mixed(
    'operating systems',
    // pvecm has only the reports of the agents, which do not name the system.
    ({ observation }) => valueOf(observation.system)?.os || valueOf(observation.programs)?.system,
    'Finish the upgrade, so that all nodes run the same release.',
  ),
  'mixed-architecture': mixed(
    'processor architectures',
    (host) => settingsOf(host)?.architecture,
    'Restrict each guest or resource to the nodes that can run it.',
  ),
  'nic-names': mixed(
    'interface names for the cluster links',
    readNics,
    'Give the interfaces the same names on all nodes (systemd.link(5)), or make sure that no resource names an interface.',
  ),
});
