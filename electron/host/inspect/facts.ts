/** Turns the answers of a host without an agent into facts, and missing answers into sentences. Pure. */
import { model, parse, remembered } from '../../../agent/conf/index.ts';
import { clusterConf } from '../../../agent/health/cluster/inspected.ts';
import type { RetransmitCount } from '../../../agent/health/cluster/retransmits.ts';
import {
  loadBetween,
  readAddresses,
  readKeyDigest,
  readLoadCounters,
  type InterfaceAddress,
  type LoadCounters,
  type MachineLoad,
} from '../../../agent/health/readers/machine-questions.ts';
import { readProxmoxHa, type ProxmoxHa } from '../../../agent/health/readers/proxmox-ha.ts';
import { readSbd, type Sbd } from '../../../agent/pacemaker/fencing/sbd.ts';
import { fixSyntax } from '../../../agent/repair/conf-files.ts';
import { draftConfFromCib } from '../../../agent/repair/conf-from-cib.ts';
import type { AdoptedManager } from '../api.ts';
import {
  knetLinks,
  missedSchedules,
  readCmap,
  readObjects,
  ringStatistics,
  runtimeMembers,
} from '../../../agent/health/readers/read-cmap.ts';
import type { KnetLink, Pause, RingStatistics, RuntimeMember } from '../../../agent/health/readers/read-cmap.ts';
import { readCfgTool, readQuorumTool, type QuorumTool, type ToolLink } from './read-tools.ts';
import { corosyncVersion, majorOf, managerOf, packageVersions, proxmoxVersion } from './read-versions.ts';
import type { Major, Versions } from './read-versions.ts';
import { textOf, type Answers } from '../../../agent/health/readers/sections.ts';
import { readTrialState, type TrialState } from './trial-state.ts';

/** Facts that change only with an installation or a boot. */
export interface Standing {
  readonly hostname: string;
  readonly os: string;
  readonly addresses: readonly InterfaceAddress[];
  readonly versions: Versions;
  readonly systemd: boolean;
  /** Units that systemd knows, by name without `.service`, and their state (`active`, `failed`, ...). */
  readonly units: ReadonlyMap<string, string>;
  /** Programs that a trial with a rollback timer needs and that are not there. */
  readonly toolsMissing: readonly string[];
  /** Signs that pcs or crmsh is installed and in use (cluster-tool.ts). */
  readonly toolSigns?: readonly string[];
}

export interface AdoptedFacts extends Standing {
  /** By the host's own clock, milliseconds since 1970. */
  readonly clockMs: number;
  /** Seconds since the host's boot; a rollback timer counts in them. */
  readonly uptime: number;
  readonly major: Major | null;
  readonly manager: AdoptedManager;
  readonly running: { readonly corosync: boolean; readonly pacemaker: boolean; readonly pmxcfs: boolean };
  /** The host has not told in time which programs run, so a `false` above means nothing. */
  readonly isRunningUnknown?: true;
  readonly treeMounted: boolean;
  /** Programs wait for /etc/pve, and it does not answer them. */
  readonly treeHangs: boolean;
  /** /etc/corosync/corosync.conf, and on Proxmox VE /etc/pve/corosync.conf. */
  readonly conf: string | null;
  readonly treeConf: string | null;
  /** `conf` is also null when the host did not answer in time. */
  readonly isConfMissing?: true;
  /** A file drafted from the CIB; null unless the file on disk is empty or missing. */
  readonly draftedConf?: string | null;
  readonly cmap: ReadonlyMap<string, string>;
  readonly quorum: QuorumTool | null;
  readonly runtime: readonly RuntimeMember[];
  readonly links: readonly KnetLink[];
  readonly pauses?: readonly Pause[];
  /** Seconds since Corosync started. */
  readonly runsForS?: number | null;
  readonly keyDigest?: string | null;
  readonly retransmits?: readonly RetransmitCount[];
  readonly loadCounters?: LoadCounters | null;
  /** Since the inspection before. */
  readonly load?: MachineLoad;
  readonly toolLinks: readonly ToolLink[];
  readonly statistics: RingStatistics | null;
  readonly trial: TrialState | null;
  /** The text in which HA tells the nodes in standby (read-standby.ts); null where it does not answer. */
  readonly standby?: string | null;
  /** Null unless a node of Proxmox VE has told it. */
  readonly ha?: ProxmoxHa | null;
  /** A checksum of the resource operations that Pacemaker has recorded; null where it does not run. */
  readonly haActivity?: string | null;
  /** The CIB on its disk has resources. */
  readonly hasHaResources?: boolean;
  readonly sbd?: Sbd | null;
  /** A sentence for each fact that could not be determined. */
  readonly gaps: readonly string[];
}

/** From the answers to the whole list of questions. */
export function readStanding(answers: Answers): Standing {
  const units = new Map<string, string>();
  for (const block of (textOf(answers, 'units') ?? '').split(/\n\n+/)) {
    const value = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(block)?.[1] ?? '';
    if (value('LoadState') === 'loaded') units.set(value('Id').replace(/\.service$/, ''), value('ActiveState'));
  }
  return {
    hostname: (textOf(answers, 'hostname') ?? '').trim(),
    os: (textOf(answers, 'os') ?? '').trim(),
    addresses: readAddresses(textOf(answers, 'addresses') ?? ''),
    versions: {
      corosync: corosyncVersion(textOf(answers, 'corosync-version') ?? ''),
      proxmox: proxmoxVersion(textOf(answers, 'pve-version') ?? ''),
      packages: packageVersions(textOf(answers, 'packages') ?? ''),
    },
    systemd: answers.get('units')?.kind === 'said' && textOf(answers, 'units') !== null,
    units,
    toolsMissing: (textOf(answers, 'trial-tools') ?? '').split(/\s+/).filter((word) => word !== ''),
    toolSigns: (textOf(answers, 'tool-signs') ?? '').split(/\s+/).filter((word) => word !== ''),
  };
}

/** From the answers to the brief list, beside what stands. Null where neither Corosync nor a file of it is. */
export function readFacts(answers: Answers, standing: Standing): AdoptedFacts | null {
  const [seconds = '', uptime = ''] = (textOf(answers, 'now') ?? '').split('\n');
  const running = new Set((textOf(answers, 'running') ?? '').split(/\s+/));
  const conf = textOf(answers, 'conf');
  const treeMounted = textOf(answers, 'tree-mount') !== null;
  const treeConf = textOf(answers, 'tree-conf');
  const { versions } = standing;
  const installed = versions.corosync !== null || versions.packages.has('corosync');
  if (!installed && conf === null && !running.has('corosync')) return null;
  const major = majorOf(versions.corosync ?? versions.packages.get('corosync') ?? null);
  const cmapText = textOf(answers, 'cmap');
  const cmap = cmapText !== null ? readCmap(cmapText) : readObjects(textOf(answers, 'objects') ?? '');
  const stats = readCmap(textOf(answers, 'stats') ?? '');
  const quorum = readQuorumTool(saidText(answers, 'quorum'));
  const manager = managerOf({ versions, treeMounted, pacemaker: running.has('pacemakerd') });
  const addresses = textOf(answers, 'addresses');
  return {
    ...standing,
    ...(addresses !== null && { addresses: readAddresses(addresses) }),
    clockMs: Number(seconds) * 1000,
    uptime: Math.floor(Number(uptime.split(' ')[0] ?? '0')),
    major,
    manager,
    running: {
      corosync: running.has('corosync') || cmap.size > 0,
      pacemaker: running.has('pacemakerd'),
      pmxcfs: running.has('pmxcfs'),
    },
    ...(textOf(answers, 'running') === null && { isRunningUnknown: true }),
    treeMounted,
    treeHangs: textOf(answers, 'tree-hangs')?.trim() === 'yes',
    conf,
    ...(conf === null && answers.get('conf')?.kind === 'said' && { isConfMissing: true }),
    treeConf: manager === 'proxmox' ? treeConf : null,
    draftedConf: draftConfFromCib(textOf(answers, 'cib-nodes') ?? ''),
    cmap,
    quorum,
    runtime: runtimeMembers(cmap),
    links: knetLinks(stats, quorum?.localNode ?? localNode(cmap) ?? 0),
    pauses: missedSchedules(stats),
    runsForS: Number.parseInt(textOf(answers, 'runs-for') ?? '', 10) || null,
    keyDigest: readKeyDigest(textOf(answers, 'key')),
    loadCounters: readLoadCounters(textOf(answers, 'load') ?? ''),
    toolLinks: readCfgTool(textOf(answers, 'links') ?? ''),
    statistics: ringStatistics(stats, cmap),
    trial: readTrialState(textOf(answers, 'trial') ?? ''),
    standby: textOf(answers, 'standby'),
    ha:
      manager === 'proxmox'
        ? readProxmoxHa(textOf(answers, 'ha-node'), textOf(answers, 'ha-commands'), textOf(answers, 'standby'))
        : null,
    haActivity: textOf(answers, 'ha-activity'),
    hasHaResources: textOf(answers, 'ha-resources')?.trim() === 'yes',
    sbd: readSbd(textOf(answers, 'sbd') ?? ''),
    gaps: gapsOf(answers, { running: running.has('corosync'), major, manager }),
  };
}

/** Adds the present count of retransmits to the last two. */
export function withRetransmits(facts: AdoptedFacts, before: AdoptedFacts | null): AdoptedFacts {
  const { statistics, uptime: atS } = facts;
  const earlier = (before?.retransmits ?? []).filter((one) => one.atS < atS).slice(-2);
  return { ...facts, retransmits: statistics === null ? [] : [...earlier, { atS, count: statistics.retransmits }] };
}

export function withLoad(facts: AdoptedFacts, before: AdoptedFacts | null): AdoptedFacts {
  const former = before?.loadCounters ?? null;
  const now = facts.loadCounters ?? null;
  // The counters begin anew at a boot.
  if (former === null || now === null || now.wholeMs <= former.wholeMs) return facts;
  return { ...facts, load: loadBetween(former, now) };
}

/** corosync-quorumtool ends with 2 where there is no quorum (as seen on 3.1.7); what it says counts all the same. */
function saidText(answers: Answers, name: string): string {
  const answer = answers.get(name);
  return answer?.kind === 'said' ? answer.text : '';
}

/** The node id that cmap knows the host by. */
export function localNode(cmap: ReadonlyMap<string, string>): number | null {
  const position = cmap.get('nodelist.local_node_pos');
  const id = Number(
    cmap.get('runtime.votequorum.this_node_id') ?? cmap.get(`nodelist.node.${position ?? ''}.nodeid`) ?? '0',
  );
  return Number.isInteger(id) && id > 0 ? id : null;
}

const WHAT: Readonly<Record<string, string>> = {
  conf: '/etc/corosync/corosync.conf',
  'tree-conf': '/etc/pve/corosync.conf',
  cmap: 'Corosync’s keys (corosync-cmapctl)',
  stats: 'its statistics (corosync-cmapctl -m stats)',
  quorum: 'its votes (corosync-quorumtool)',
  links: 'its links (corosync-cfgtool)',
  packages: 'the versions of its packages',
};

function gapsOf(
  answers: Answers,
  seen: {
    readonly running: boolean;
    readonly major: Major | null;
    readonly manager: AdoptedManager;
  },
): string[] {
  const gaps: string[] = [];
  for (const [name, what] of Object.entries(WHAT)) {
    const answer = answers.get(name);
    if (answer === undefined) continue;
    if (name === 'tree-conf' && seen.manager !== 'proxmox') continue;
    // Corosync 1 keeps its keys elsewhere, and only Corosync 3 has the map of statistics.
    if ((name === 'cmap' || name === 'stats') && seen.major === 1) continue;
    if (name === 'stats' && seen.major === 2) continue;
    if (answer.kind === 'late') gaps.push(`${what}: timed out.`);
    else if (answer.kind === 'cut') gaps.push(`${what}: the connection was lost.`);
    else if (answer.kind === 'missing' && seen.running) gaps.push(`${what}: the command is not installed.`);
    else if (answer.kind === 'said' && answer.code !== 0 && seen.running && name !== 'quorum' && name !== 'packages') {
      gaps.push(`${what}: ${lastLine(answer.text)}`);
    }
  }
  return gaps;
}

function lastLine(text: string): string {
  const line = text.trim().split('\n').at(-1) ?? '';
  return line === '' ? 'it cannot be read.' : /[.!?]$/.test(line) ? line : `${line}.`;
}

const withFixedSyntax = remembered((text) => fixSyntax(text));

/** The text that names the host's cluster and its nodes, also when the file is empty or a lost brace has moved its sections. */
export function readableConf(facts: AdoptedFacts): string | null {
  const text = clusterConf(facts);
  return text === '' || text === null ? (facts.draftedConf ?? text) : withFixedSyntax(text);
}

/**
 * Is it a cluster that the file speaks of? Debian's package comes with a file of one node at 127.0.0.1, and starts
 * Corosync on it: such a host is free.
 */
export function isConfigured(facts: AdoptedFacts): boolean {
  const text = readableConf(facts);
  if (text === null || text.trim() === '') return facts.cmap.size > 0;
  const { nodelist, totem } = model(parse(text));
  const addresses = nodelist.flatMap(({ addresses: all }) => all.map(({ address }) => address));
  if (addresses.length === 0) {
    const bound = totem.interfaces.flatMap(({ bindnetaddr }) => bindnetaddr ?? []);
    return bound.length > 0 && !bound.every((address) => address.startsWith('127.'));
  }
  return !addresses.every((address) => address.startsWith('127.') || address === '::1');
}
