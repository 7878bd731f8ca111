/** Turns the state of a node with our agent into an observation. The app adds it to what a shell has read there. */
import type { ServiceFacts } from '../node/facts.ts';
import { fault, type NodeFinding } from '../node/fault.ts';
import type { VersionGap } from '../../agent-version.ts';
import { nameConfVersion } from '../../conf/version-words.ts';
import type { InterfaceAddress, MachineLoad } from '../../tool-output/machine-questions.ts';
import type { EngineStatus } from './engine-status.ts';
import type { Hold } from './hold.ts';
import { absent, known, knownOrAbsent, NOT_COLLECTED, unreadable } from './observation.ts';
import type { AgentFacts, Fact, NodeStandby, Observation, RejectedConf } from './observation.ts';

/** The fields of NodeReport (agent/rpc/api.ts) that matter here. A command has only some of them. */
export interface AgentReport {
  readonly hostname: string;
  readonly agentVersion?: string;
  readonly versionGap?: VersionGap;
  readonly os?: string;
  readonly supervision?: 'systemd' | 'self';
  readonly addresses?: readonly InterfaceAddress[];
  readonly engine: EngineStatus | null;
  readonly fileSystem: AgentFacts['fileSystem'];
  readonly services: readonly (ServiceFacts & { readonly name: string })[];
  readonly findings?: readonly NodeFinding[];
  readonly localConfigVersion: number | null;
  readonly rejectedConf?: RejectedConf | null;
  readonly hold?: Hold | null;
  readonly armedWatchdog?: AgentFacts['armedWatchdog'];
  readonly underWay?: string | null;
  readonly isChanging?: boolean;
  readonly joining?: readonly number[];
  readonly apply?: { readonly version: number; readonly author: string; readonly phase?: string } | null;
  readonly firewallChange?: { readonly author: string; readonly leader: string } | null;
  readonly load?: MachineLoad;
  readonly guests?: NonNullable<AgentFacts['guestCounts']>;
  readonly archivedGuests?: AgentFacts['archivedGuests'];
  readonly setAside?: AgentFacts['setAside'];
  readonly acknowledged?: AgentFacts['acknowledged'];
  readonly standby?: readonly NodeStandby[];
}

export const describeApply = ({ author, version }: NonNullable<AgentReport['apply']>): string =>
  `${nameConfVersion(version)}, applied by ${author}, is waiting for confirmation. Wait until it is confirmed or rolled back.`;

export const describeFirewallChange = ({ author, leader }: NonNullable<AgentReport['firewallChange']>): string =>
  `${author} is changing the firewall on ${leader}. Wait until that change is finished.`;

/** The outage first. Where the report names none, its basic fields may still show one. */
function listFindings(
  { fileSystem, findings, services }: AgentReport,
  { state }: EngineStatus,
): readonly NodeFinding[] {
  const told = findings ?? [];
  if (told.some(({ part }) => part === 'engine' || part === 'files')) return told;
  if (state.kind === 'down') return [fault('engine', 'failed', state.reason), ...told];
  const pmxcfs = services.find(({ name }) => name === 'pmxcfs');
  if (findings !== undefined || fileSystem !== null || pmxcfs === undefined) return told;
  if (pmxcfs.state !== 'running') return [fault('files', 'failed', pmxcfs.reason ?? 'pmxcfs is not running')];
  return [{ ...fault('files', 'silent', 'pmxcfs is running but not responding'), silentProgram: 'pmxcfs' }];
}

export function observeAgent(report: AgentReport, atMs: number): Observation {
  const { apply, engine, firewallChange, hostname, os = '', supervision } = report;
  const missing = unreadable(NOT_COLLECTED, atMs);
  const ifReported = <T>(value: T | undefined): Fact<T> => (value === undefined ? missing : known(value, atMs));
  // A report without `underWay` still names these two kinds of change.
  const trial = apply ? describeApply(apply) : firewallChange ? describeFirewallChange(firewallChange) : null;
  const agent = {
    findings: engine === null ? [] : listFindings(report, engine),
    ...(report.versionGap && { otherVersion: { version: report.agentVersion ?? '', gap: report.versionGap } }),
    diskVersion: report.localConfigVersion,
    ...(report.rejectedConf && { rejectedConf: report.rejectedConf }),
    fileSystem: report.fileSystem,
    ...(report.armedWatchdog && { armedWatchdog: report.armedWatchdog }),
    underWay: report.underWay ?? trial,
    ...(report.isChanging === true && { isChanging: true as const }),
    ...(report.joining !== undefined && { joining: report.joining }),
    ...(apply && apply.phase !== 'confirm' && { isLoading: true as const }),
    guestCounts: report.guests ?? null,
    ...(report.archivedGuests !== undefined && { archivedGuests: report.archivedGuests }),
    ...(report.setAside !== undefined && { setAside: report.setAside }),
    ...(report.acknowledged !== undefined && { acknowledged: report.acknowledged }),
  };
  return {
    ...blankObservation(atMs),
    system: known({ hostname, os, hasSystemd: supervision === 'systemd' }, atMs),
    addresses: ifReported(report.addresses),
    load: ifReported(report.load),
    // The agent also has a status for an engine that is down, with the reason.
    engine: knownOrAbsent(engine, atMs),
    standby: ifReported(report.standby),
    ...(report.hold !== undefined && { hold: knownOrAbsent(report.hold, atMs) }),
    agent: known(agent, atMs),
  };
}

/** These describe the files and processes, which the agent changes. */
const CHANGED_BY_AGENT = [
  'diskConf',
  'sharedConf',
  'keyDigest',
  'keyBytes',
  'runningConf',
  'processes',
  'units',
  'pmxcfs',
] as const;

/**
 * Puts the facts of the agent's report, `own`, on top of those of the shell. Unless `isCurrent`, the agent has reported a change since
 * the shell read the host. The files from before it would contradict the report, so they count as unknown.
 */
export function withAgentFacts(shell: Observation, own: Observation, isCurrent: boolean): Observation {
  const { agent, atMs, engine, source, standby, system } = own;
  const outdated = CHANGED_BY_AGENT.map((name) => [name, unreadable(NOT_COLLECTED, atMs)] as const);
  return {
    ...shell,
    ...(!isCurrent && Object.fromEntries(outdated)),
    // A node that has left its cluster may still have the file.
    ...(engine.state === 'absent' && { configured: engine }),
    // The agent does not list the addresses of an interface without a carrier.
    addresses: isCurrent && shell.addresses.state === 'known' ? shell.addresses : own.addresses,
    load: own.load.state === 'known' ? own.load : shell.load,
    ...(own.hold !== undefined && { hold: own.hold }),
    atMs: Math.max(atMs, shell.atMs),
    source,
    system,
    engine,
    standby,
    agent,
  };
}

/** Our agent tells of its changes in `agent`, and never runs beside the HA of Proxmox VE. */
export function blankObservation(atMs: number): Observation {
  const missing = unreadable(NOT_COLLECTED, atMs);
  const facts = Object.fromEntries(FACTS.map((name) => [name, missing])) as Record<(typeof FACTS)[number], Fact<never>>;
  return { version: 1, source: 'agent', atMs, ...facts, trial: absent(atMs), proxmoxHa: absent(atMs) };
}

const FACTS = [
  ...(['system', 'clock', 'load', 'software', 'addresses', 'processes', 'units'] as const),
  ...(['diskConf', 'sharedConf', 'keyDigest', 'cib', 'configured'] as const),
  ...(['runningConf', 'engine', 'engineAgeS', 'statistics', 'ringFaults'] as const),
  ...(['pmxcfs', 'guests', 'pacemaker', 'sbd', 'standby', 'agent'] as const),
];
