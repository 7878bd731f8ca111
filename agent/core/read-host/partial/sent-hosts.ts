/** Decides which host each pasted output and each report comes from. Pure. */
import { familyOf } from '../../conf/address.ts';
import { shortName } from '../../health/observation/configured-cluster.ts';
import type { Excerpt, ExcerptSource } from '../../intake/reports.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { readUnitStatus } from '../../tool-output/unit-status.ts';
import { readCfgTool, readMemberRows, readQuorumTool, type QuorumTool } from '../observation/read-tools.ts';
import { findStopped, listRunning } from './host-timeline.ts';

export interface SentConf {
  readonly text: string;
  readonly isShared: boolean;
  readonly isFragment: boolean;
}

/** Holds the reports and status output that were sent for one host. */
export interface SentHost {
  readonly source: ExcerptSource;
  /** From its report, or from its shell prompt. */
  hostname: string | null;
  localId: number | null;
  /** The first address of the host, or its name, as its own tools print it. */
  ownWord: string | null;
  /** In the order of the text. */
  readonly outputs: ToolOutput[];
  readonly parts: Excerpt['parts'];
}

export const toSentConf = ({ command, isFragment, text }: ToolOutput): SentConf => ({
  text,
  isShared: command.includes('/etc/pve'),
  isFragment: isFragment === true,
});

function identify({ kind, text }: ToolOutput): Pick<SentHost, 'localId' | 'ownWord'> {
  if (kind === 'links') return { localId: Number(/^Local node ID (\d+)/m.exec(text)?.[1]) || null, ownWord: null };
  const row = kind === 'quorum' ? readMemberRows(text).find(({ local }) => local) : undefined;
  const localId = kind === 'quorum' ? (readQuorumTool(text)?.localNode ?? row?.nodeId ?? null) : null;
  return { localId, ownWord: row?.name || null };
}

const isAddress = (word: string): boolean => familyOf(word) !== null;
const areEqual = (a: string, b: string): boolean => a === b || (!isAddress(a) && shortName(a) === shortName(b));
const differ = (a: string | null, b: string | null): boolean =>
  a !== null && b !== null && isAddress(a) === isAddress(b) && !areEqual(a, b);

/** Every new cluster begins with node 1, so the id alone does not identify a host. */
function findHost(hosts: readonly SentHost[], found: SentHost, hasPrompt: boolean): SentHost | undefined {
  const { hostname, localId, ownWord } = found;
  const possible = hosts.filter(
    (host) =>
      !differ(host.hostname, hostname) &&
      (host.hostname !== null || localId !== null || !differ(host.ownWord, hostname)),
  );
  // A host gets another id when it joins a cluster.
  const named = possible.find((host) => hostname !== null && host.hostname !== null);
  return (
    named ??
    possible.find((host) => localId !== null && host.localId === localId && !differ(host.ownWord, ownWord)) ??
    (hasPrompt && hosts.length === 1 && (localId === null || hosts[0]?.localId === null) ? possible[0] : undefined)
  );
}

/** Some outputs name their host even without a prompt. */
function findHostName({ host, kind, text }: ToolOutput, all: readonly ToolOutput[]): string | null {
  if (host !== null) return host;
  if (kind === 'unit') {
    const { host: logged, name, state } = readUnitStatus(text);
    // The HA manager sees every LRM that is not running.
    const silent = all.flatMap(({ troubles }) =>
      troubles.filter(({ line, topic }) => topic === 'ha-silent' && line.startsWith('lrm ')),
    );
    const [only = null, other] = new Set(silent.flatMap(({ nodes }) => nodes));
    return (
      logged ?? (name === 'pve-ha-lrm' && /^(?:inactive|failed)$/.test(state) && other === undefined ? only : null)
    );
  }
  const pattern = /^quorum No quorum on node '([^']+)'|Last updated: (?:\S+ ){5}on (\S+)/m;
  return kind === 'ha' || kind === 'pacemaker' ? (pattern.exec(text)?.slice(1).join('') ?? null) : null;
}

/** All members of a partition print the same. */
export const isOfCluster = ({ kind }: ToolOutput): boolean => kind === 'ha' || kind === 'pacemaker' || kind === 'cib';

const hasVotes = ({ kind, text }: ToolOutput): boolean => kind === 'quorum' && /^(?:Quorate|Total votes):/m.test(text);

const toHost = (outputs: ToolOutput[]): SentHost => ({
  source: 'status output',
  hostname: null,
  localId: null,
  ownWord: null,
  outputs,
  parts: {},
});

/** Gives the outputs that name no host to the only host, unless they may as well come from another one. Returns the rest. */
function placeNameless(hosts: SentHost[], outputs: readonly ToolOutput[]): ToolOutput[] {
  const { shared = [], own = [] } = Object.groupBy(outputs, (output) => (isOfCluster(output) ? 'shared' : 'own'));
  const [only] = hosts.length === 1 ? hosts : [];
  const runsAnything = [...(only?.outputs ?? []), ...shared].some((output) => listRunning(output).length > 0);
  const stopped = only?.outputs.flatMap((output) => findStopped(output) ?? []) ?? [];
  const fits = (output: ToolOutput): boolean => {
    // People show a node that fails beside one that works.
    if (findStopped(output) !== null) return !runsAnything;
    const twins = [...own, ...(only?.outputs ?? [])].filter(
      ({ command, kind }) => kind === output.kind && command === output.command,
    );
    return twins.length === 1 && !listRunning(output).some((other) => stopped.includes(other));
  };
  const placed = only === undefined ? [] : own.filter(fits);
  only?.outputs.push(...placed);
  // Unless another output has a state or trouble, a host stands in for the trouble that a tool has printed.
  const isAlone = [...hosts.flatMap((host) => host.outputs), ...shared].every(
    (other) => other.troubles.length === 0 && !isOfCluster(other) && other.kind !== 'quorum' && other.kind !== 'links',
  );
  const needsHost = (output: ToolOutput): boolean =>
    output.kind === 'standalone' || (isAlone && output.troubles.length > 0);
  const failures = own.filter((output) => !placed.includes(output) && needsHost(output));
  // Two partitions have different DCs.
  const byDc = Map.groupBy(shared, ({ text }) => /Current DC: (?!NONE)(\S+)/.exec(text)?.[1]);
  const groups = byDc.size > 2 || !byDc.has(undefined) ? [...byDc.values()] : [shared];
  hosts.push(...[...groups, failures].filter(({ length }) => length > 0).map(toHost));
  return own.filter((output) => !placed.includes(output) && !failures.includes(output));
}

/** `confs`: the copies of corosync.conf that no prompt assigns to a host. `unplaced`: the other outputs of an unknown host. */
export function listSentHosts(excerpts: readonly Excerpt[]) {
  const hosts: SentHost[] = [];
  const confs: SentConf[] = [];
  const nameless: ToolOutput[] = [];
  const reportsFirst = excerpts.toSorted(
    (a, b) => Number(a.source === 'status output') - Number(b.source === 'status output'),
  );
  for (const { outputs, parts, source } of reportsFirst) {
    if (source !== 'status output') {
      const ids = outputs.map(identify).filter(({ localId }) => localId !== null);
      const hostname = /^[\w][\w.-]{0,252}$/.test(parts.hostname ?? '') ? (parts.hostname ?? null) : null;
      const earlier = hosts.findIndex((host) => hostname !== null && host.hostname === hostname);
      if (earlier >= 0) hosts.splice(earlier, 1);
      hosts.push({ source, hostname, localId: null, ownWord: null, ...ids.at(-1), outputs: [...outputs], parts });
      continue;
    }
    // A log says nothing about the present state of a host.
    for (const output of outputs.filter(({ kind }) => kind !== 'log')) {
      const found: SentHost = { ...toHost([]), hostname: findHostName(output, outputs), ...identify(output) };
      if (found.hostname === null && output.kind !== 'quorum' && output.kind !== 'links') {
        if (output.kind === 'conf') confs.push(toSentConf(output));
        else nameless.push(output);
        continue;
      }
      // An output without a node id that contradicts an unnamed host comes from another one.
      const stopped = findStopped(output);
      const isOther = (host: SentHost): boolean =>
        host.hostname === null && stopped !== null && host.outputs.flatMap(listRunning).includes(stopped);
      // People quote the parts of one status separately.
      const isRest =
        output.kind === 'quorum' && found.localId === null && !hosts.some((host) => host.outputs.some(hasVotes));
      const match = findHost(hosts, found, output.host !== null || isRest);
      const host = match === undefined || isOther(match) ? found : match;
      if (host === found) hosts.push(host);
      host.hostname ??= found.hostname;
      host.localId = found.localId ?? host.localId;
      host.ownWord = found.ownWord ?? host.ownWord;
      host.outputs.push(output);
    }
  }
  return { unplaced: placeNameless(hosts, nameless), hosts, confs };
}

/** Holds the state of a host according to its most recent status output. */
export interface HostStatus {
  /** Null without the votes. Its table is empty unless it has every member. */
  readonly tool: QuorumTool | null;
  /** The rows of all its tables since that state began. `pvecm nodes` has the names, and `pvecm status` the addresses. */
  readonly rows: QuorumTool['members'];
  readonly quorumText: string;
  readonly linksText: string;
  /** Its earlier outputs show another state. */
  readonly hasChanged: boolean;
}

const sumVotes = (rows: QuorumTool['members']): number => rows.reduce((sum, { votes }) => sum + votes, 0);

/** A post may end in the middle of the table, and the missing rows are no absent nodes. */
function isWholeTable(rows: QuorumTool['members'], tool: QuorumTool, text: string): boolean {
  const count = /^Nodes:\s+(\d+)/m.exec(text)?.[1];
  if (count !== undefined) return rows.length === Number(count);
  const device = Number(/^(?:0x0+|0)\s+(\d+)\s+Qdevice/m.exec(text)?.[1] ?? 0);
  return sumVotes(rows) + device === tool.votes?.total;
}

export function readHostStatus({ localId, outputs }: SentHost): HostStatus {
  const stateOf = ({ kind, text }: ToolOutput): string | null => {
    const tool = kind === 'quorum' ? readQuorumTool(text) : null;
    return tool?.votes ? JSON.stringify([tool.quorate, tool.votes]) : null;
  };
  const states = outputs.map(stateOf);
  const last = states.findLastIndex((state) => state !== null);
  const before = states.findLastIndex((state) => state !== null && state !== states[last]);
  const current = outputs.slice(before + 1).filter((output) => [null, localId].includes(identify(output).localId));
  const texts = current.flatMap(({ kind, text }) => (kind === 'quorum' ? text : []));
  const quorumText = (last >= 0 ? outputs[last]?.text : texts.at(-1)) ?? '';
  const read = readQuorumTool(quorumText);
  const tables = [quorumText, ...texts].map(readMemberRows);
  const tool = read?.votes
    ? { ...read, members: tables.find((rows) => rows.length > 0 && isWholeTable(rows, read, quorumText)) ?? [] }
    : null;
  // Only -s lists the nodes that are unreachable, and only -n the addresses of the others.
  const links = current.filter(({ kind }) => kind === 'links').map(({ text }) => text);
  const isByNode = (text: string): boolean => !/^(?:LINK|RING) ID/m.test(text);
  const byLink = links.filter((text) => !isByNode(text));
  const listed = byLink.findLast((text) => readCfgTool(text).some(({ peers }) => peers.length > 0)) ?? byLink.at(-1);
  const linksText = `${listed ?? ''}${links.findLast(isByNode) ?? ''}`;
  return { tool, rows: tables.flat(), quorumText, linksText, hasChanged: before >= 0 };
}
