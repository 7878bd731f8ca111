/** Turns the state of a simulated host into its observation, and the hosts into the input of the repair planner. */
import assert from 'node:assert/strict';
import { model, parse } from '../../../agent/core/conf/index.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { readConfiguredCluster, toMembers } from '../../../agent/core/health/observation/configured-cluster.ts';
import type { EngineStatus } from '../../../agent/core/health/observation/engine-status.ts';
import { blankObservation } from '../../../agent/core/health/observation/from-agent.ts';
import type { Hold } from '../../../agent/core/health/observation/hold.ts';
import { absent, known, knownOrAbsent, statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { EmptiedTree, Observation, PacemakerStatus } from '../../../agent/core/health/observation/observation.ts';
import type { InterfaceAddress } from '../../../agent/core/tool-output/machine-questions.ts';
import type { HaManager } from '../../../agent/core/tool-output/proxmox-ha.ts';
import type { ClusterEvidence, ClusterKind, RepairFacts, RepairHost } from '../../../agent/core/repair/evidence.ts';
import type { ServiceName } from '../../../agent/core/repair/evidence.ts';
import { UNITS } from '../../../agent/core/repair/host.ts';
import { majorityOf } from '../../../agent/core/quorum/majority.ts';
import type { CopyReport } from '../../../agent/core/replica/copy-report.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

export const CLOCK_S = 1000;
/** Corosync has started at this time. */
export const START_S = 500;

interface Ring {
  /** The file that Corosync has loaded. */
  readonly text: string;
  readonly nodeId: number;
  readonly members: readonly number[];
  readonly isQuorate: boolean;
  readonly totalVotes: number;
  readonly expectedVotes: number;
  readonly connectedLinks: readonly { readonly peer: number; readonly link: number }[];
  /** Null for the bundled engine. */
  readonly cmap: ReadonlyMap<string, string> | null;
}

type Service = { readonly isRunning: boolean; readonly boot: string | null; readonly hasFailed?: boolean };

/** What a test can say about a host. */
export interface HostState extends Partial<Omit<RepairFacts, 'agent'>> {
  readonly id: string;
  readonly hostname: string;
  readonly hasSystemd?: boolean;
  readonly addresses: readonly InterfaceAddress[];
  readonly diskConf: string | null;
  readonly sharedConf: string | null;
  readonly draftedConf?: string | null;
  readonly inlineKeyDigest?: string | null;
  readonly ring: Ring | null;
  readonly services: Readonly<Partial<Record<ServiceName, Service>>>;
  readonly corosyncPackage?: string | null;
  readonly hold?: Hold | null;
  readonly hasDlm?: boolean;
  readonly isWatchdogArmed?: boolean;
  readonly haManager?: HaManager;
  readonly pacemaker?: PacemakerStatus;
  readonly guests?: readonly string[];
  readonly hasRepairedConf?: boolean;
  readonly copy?: CopyReport;
  readonly databaseDamage?: string;
  readonly emptied?: EmptiedTree;
  /** Replaces facts of the observation. */
  readonly observation?: Partial<Observation>;
}

export type HostChange = (host: HostState) => Partial<HostState>;

function describeEngine({
  cmap,
  connectedLinks,
  expectedVotes,
  members,
  text,
  totalVotes,
  ...ring
}: Ring): EngineStatus {
  const { nodelist, totem } = model(parse(text));
  const votes = { expectedVotes, highestExpected: expectedVotes, totalVotes };
  const unmeasured = { address: '', since: null, latencyUs: null, mtu: null, failures: 0 };
  return {
    engine: cmap === null ? 'totem' : 'corosync',
    state: { kind: 'operational' },
    clusterName: totem.clusterName ?? '',
    configVersion: totem.configVersion ?? 0,
    transport: totem.transport ?? 'knet',
    localNode: nodeId(ring.nodeId),
    ringId: { representative: nodeId(members[0] ?? 1), sequence: members.reduce((sum, id) => sum + 2 ** id, 0) },
    members: toMembers(nodelist, ring.nodeId).map((node) =>
      members.includes(node.nodeId) ? { ...node, state: 'member' } : node,
    ),
    links: connectedLinks.map(({ link, peer }) => ({
      ...unmeasured,
      link,
      peer: nodeId(peer),
      connected: true,
      state: 'up',
    })),
    quorum: {
      ...votes,
      quorate: ring.isQuorate,
      quorum: ring.isQuorate ? totalVotes : majorityOf(expectedVotes),
      flags: [],
    },
  };
}

const DAEMONS: Readonly<Record<string, string>> = { pacemaker: 'pacemakerd', qdevice: 'corosync-qdevice' };

function observe(host: HostState, kind: ClusterKind): Observation {
  const { addresses, diskConf, draftedConf = null, hasSystemd = true, hostname, ring, sharedConf } = host;
  const fact = <T>(value: T | null | undefined) => knownOrAbsent(value ?? null, 0);
  const services = Object.entries(host.services) as [ServiceName, Service][];
  const running = services.flatMap(([name, { isRunning }]) => (isRunning ? (DAEMONS[name] ?? name) : []));
  const units = services.map(([name, { boot, hasFailed, isRunning }]) => {
    const state = isRunning ? 'active' : hasFailed ? 'failed' : 'inactive';
    return [UNITS[name], { state, boot: boot ?? '' }] as const;
  });
  const isMounted = kind === 'proxmox' && running.includes('pmxcfs');
  const texts = [kind === 'proxmox' && !isMounted ? null : sharedConf, diskConf, draftedConf].filter(
    (text) => text !== null,
  );
  const own = { hostname, addresses: addresses.map(({ address }) => address), major: 3 };
  const packages = {
    ...(host.corosyncPackage && { corosync: host.corosyncPackage }),
    ...(kind === 'proxmox' && { 'pve-cluster': '9.0.6' }),
    ...(kind === 'pacemaker' && { pacemaker: '3.0.0' }),
  };
  const ha = { runsLrm: true, hasTimer: false, isArmPending: false, requested: {}, lrms: {} };
  const observation: Observation = {
    ...blankObservation(0),
    source: 'shell',
    agent: absent(0),
    system: fact({ hostname, os: '', hasSystemd }),
    clock: fact({ nowMs: CLOCK_S * 1000, uptimeS: CLOCK_S, counters: null }),
    software: fact({ corosync: '3.1.9', proxmox: null, packages, missingTools: [], toolSigns: [] }),
    addresses: fact(addresses),
    processes: fact(host.hasDlm ? [...running, 'dlm_controld'] : running),
    units: fact(Object.fromEntries(units)),
    diskConf: fact(diskConf),
    sharedConf: fact(kind === 'proxmox' && !isMounted ? null : sharedConf),
    keyDigest: fact(host.inlineKeyDigest ?? host.key?.digest),
    keyBytes: fact(host.inlineKeyDigest ? null : host.key?.bytes),
    cib: fact(kind === 'pacemaker' ? { hasResources: true, draftedConf } : null),
    configured: fact(readConfiguredCluster(texts, own)),
    runningConf: fact(ring?.cmap && Object.fromEntries(ring.cmap)),
    engine: fact(ring && describeEngine(ring)),
    engineAgeS: fact(ring && CLOCK_S - START_S),
    pmxcfs: fact(isMounted ? { hangs: false, offline: null } : null),
    givenUp: fact(isMounted ? [] : null),
    hostNames: fact({ atBoot: hostname, lookups: {} }),
    proxmoxHa: fact(
      kind === 'proxmox'
        ? { ...ha, isWatchdogArmed: host.isWatchdogArmed === true, manager: host.haManager ?? null }
        : null,
    ),
    guests: fact(kind === 'proxmox' ? { running: host.guests ?? [], leaving: [] } : null),
    pacemaker: fact(host.pacemaker),
    hold: fact(host.hold),
  };
  if (kind !== 'agent') return { ...observation, ...host.observation };
  const { databaseDamage, emptied } = host;
  const agent = {
    findings: databaseDamage === undefined ? [] : [fault('files', 'database-damaged', databaseDamage)],
    fileSystem: running.includes('pmxcfs')
      ? { synced: true, writability: { kind: 'writable' } as const, ...(emptied && { emptied }) }
      : null,
    diskVersion: null,
    underWay: null,
    guestCounts: null,
  };
  return {
    ...observation,
    source: 'agent',
    engine: fact(statusOf(observation)),
    agent: known(agent, 0),
    ...host.observation,
  };
}

export function toRepairHost(host: HostState, kind: ClusterKind): RepairHost {
  const { copy = null, hasRepairedConf = false } = host;
  const services = Object.fromEntries(Object.entries(host.services).map(([name, { isRunning }]) => [name, isRunning]));
  return {
    root: '',
    diskDigest: null,
    diskChangedAt: 0,
    storedConf: kind === 'proxmox' ? host.sharedConf : null,
    backupConf: null,
    stagedConf: null,
    startCheck: null,
    key: null,
    unusedAddresses: [],
    network: null,
    resolved: new Map(),
    hostsFile: '',
    isLocalMode: false,
    mountPointFiles: [],
    pausedUnits: [],
    reachesQnetd: null,
    respondingAddresses: [],
    store: null,
    ha: null,
    log: [],
    unread: [],
    ...host,
    isLive: true,
    sshArguments: [`root@${host.addresses[0]?.address}`],
    needsSudo: false,
    observation: observe(host, kind),
    agent: kind === 'agent' ? { services, hasRepairedConf, copy } : null,
  };
}

/** Like the app, it takes the hosts that name the cluster for its nodes. */
export function assessHosts(hosts: readonly RepairHost[], name: string): Pick<ClusterEvidence, 'assessment' | 'hosts'> {
  const own = hosts.filter(({ observation }) => statusOf(observation)?.clusterName === name);
  const others = hosts.filter((host) => !own.includes(host));
  return { hosts, assessment: assessCluster({ hosts: own, others }) ?? assert.fail('no host names the cluster') };
}

export function qnetdWith(clients: readonly number[], ca: string | null): ClusterEvidence['qnetd'] {
  const system = known({ hostname: 'q', os: '', hasSystemd: true }, 0);
  const observation = { ...blankObservation(0), system, processes: known(['corosync-qnetd'], 0) };
  return { id: 'q', name: 'q', isLive: true, observation, sshArguments: [], needsSudo: false, clients, ca };
}
