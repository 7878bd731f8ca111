/** Faults of the operating systems of the nodes: time, versions, names of interfaces, and the programs that corosync.conf needs. */
import { plainAddress } from '../../conf/address.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { hasGhostMemberBug } from '../cluster/missed-change.ts';
import { addressesOf, packageOf, runsPacemaker } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { confTextOf, lookUp, onDemand, withEvidence } from './on-demand.ts';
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

const describeUnsupported = ({ observation }: HostFacts): string =>
  Object.entries(SUPPORTED)
    .flatMap(([name, { excluded, oldest }]) => {
      const version = usedPackageOf(observation, name)?.replace(/^\d+:/, '');
      if (version === undefined) return [];
      if (excluded !== null && version.startsWith(excluded)) return `${name} ${version} is excluded by SUSE.`;
      return isOlder(/^[\d.]*\d/.exec(version)?.[0] ?? oldest, oldest)
        ? `${name} ${version} is older than ${oldest}.`
        : [];
    })
    .join(' ');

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

const UPDATE = 'Update the outdated nodes.';

const settingsOf = ({ observation }: HostFacts) => valueOf(observation.hostSettings);

export const SYSTEM_FAULTS = onDemand(SYSTEM, {
  'heuristics-missing': {
    check: 'quorum',
    needs: ['hostSettings'],
    severity: 'warning',
    explanation: 'A program of the QDevice’s heuristics cannot be run.',
    find: (hosts) =>
      withEvidence(hosts, describeMissingHeuristics, (names) => ({
        message: `A heuristic of the QDevice cannot run on ${names}, so that side loses every tie.`,
        remedy: 'Install the program on every node, or correct its path in corosync.conf.',
      })),
  },
  'unsupported-version': {
    needs: ['software'],
    severity: 'warning',
    explanation: 'Corosync, Pacemaker or sbd is older than SUSE supports.',
    find: (hosts) =>
      withEvidence(hosts, describeUnsupported, (names) => ({
        message: `The cluster software on ${names} is too old, or is a build with known defects.`,
        remedy: 'Update the packages.',
      })),
  },
  'corosync-defect': {
    needs: ['software'],
    explanation: 'A Corosync package of Proxmox has a known defect.',
    find: (hosts) =>
      withEvidence(hosts, describeDefect, (names) => ({
        message: `Corosync on ${names} has a known defect: a node that boots with an older config_version can hang /etc/pve on all nodes.`,
        remedy: 'Update to corosync 3.1.10-pve3 or later.',
      })),
  },
  'time-service': {
    needs: ['hostSettings'],
    explanation: 'No time service is running on a node.',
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
  'time-zones': mixed(
    'time zones',
    (host) => settingsOf(host)?.utcOffset?.replace(/^/, 'UTC'),
    'Set the same zone with "timedatectl set-timezone", so that logs and scheduled jobs agree.',
  ),
  'mixed-sbd': mixed('sbd versions', ({ observation }) => usedPackageOf(observation, 'sbd'), UPDATE),
  'mixed-knet': mixed('libknet versions', ({ observation }) => packageOf(observation, 'libknet1'), UPDATE),
  'mixed-distribution': mixed(
    'operating systems',
    ({ observation }) => valueOf(observation.system)?.os,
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
    'Use the same names on all nodes, or make sure that no resource names an interface.',
  ),
});
