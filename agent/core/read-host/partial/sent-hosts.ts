/** Decides which host each pasted output and each report comes from. Pure. */
import { familyOf } from '../../conf/address.ts';
import { shortName } from '../../health/observation/configured-cluster.ts';
import type { Excerpt, ExcerptSource } from '../../intake/reports.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { readCfgTool, readMemberRows, readQuorumTool, type QuorumTool } from '../observation/read-tools.ts';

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
  if (kind === 'links') return { localId: Number(/^Local node ID (\d+)/.exec(text)?.[1]) || null, ownWord: null };
  const row = kind === 'quorum' ? readMemberRows(text).find(({ local }) => local) : undefined;
  const localId = kind === 'quorum' ? (readQuorumTool(text)?.localNode ?? row?.nodeId ?? null) : null;
  return { localId, ownWord: row?.name || null };
}

const isAddress = (word: string): boolean => familyOf(word) !== null;
const areEqual = (a: string, b: string): boolean => a === b || (!isAddress(a) && shortName(a) === shortName(b));
const differ = (a: string | null, b: string | null): boolean =>
  a !== null && b !== null && isAddress(a) === isAddress(b) && !areEqual(a, b);

/** Every new cluster begins with node 1, so the id alone does not identify a host. */
function findHost(hosts: readonly SentHost[], found: SentHost): SentHost | undefined {
  const { hostname, localId, ownWord } = found;
  const possible = hosts.filter((host) => !differ(host.hostname, hostname));
  // A host gets another id when it joins a cluster.
  const named = possible.find((host) => hostname !== null && host.hostname !== null);
  return (
    named ??
    possible.find((host) => localId !== null && host.localId === localId && !differ(host.ownWord, ownWord)) ??
    (hosts.length === 1 && (localId === null || hosts[0]?.localId === null) ? possible[0] : undefined)
  );
}

/** `confs`: the copies of corosync.conf that no prompt assigns to a host. */
export function listSentHosts(excerpts: readonly Excerpt[]): { hosts: SentHost[]; confs: SentConf[] } {
  const hosts: SentHost[] = [];
  const confs: SentConf[] = [];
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
    for (const output of outputs) {
      if (output.host === null && output.kind === 'conf') confs.push(toSentConf(output));
      if (output.host === null && (output.kind === 'conf' || output.kind === 'failure')) continue;
      const found: SentHost = { source, hostname: output.host, ...identify(output), outputs: [], parts: {} };
      const host = findHost(hosts, found) ?? found;
      if (host === found) hosts.push(host);
      host.hostname ??= found.hostname;
      host.localId = found.localId ?? host.localId;
      host.ownWord = found.ownWord ?? host.ownWord;
      host.outputs.push(output);
    }
  }
  return { hosts, confs };
}

/** Holds the state of a host according to its most recent status output. */
export interface HostStatus {
  /** Null without the votes. Its table is empty unless it has every member. */
  readonly tool: QuorumTool | null;
  /** The rows of all its tables since that state began. `pvecm nodes` has the names, and `pvecm status` the addresses. */
  readonly rows: QuorumTool['members'];
  readonly quorumText: string;
  readonly linksText: string;
  readonly failure: string | null;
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
    return kind === 'failure' ? kind : tool?.votes ? JSON.stringify([tool.quorate, tool.votes]) : null;
  };
  const states = outputs.map(stateOf);
  const last = states.findLastIndex((state) => state !== null);
  const before = states.findLastIndex((state) => state !== null && state !== states[last]);
  const current = outputs.slice(before + 1).filter((output) => [null, localId].includes(identify(output).localId));
  const texts = current.flatMap(({ kind, text }) => (kind === 'quorum' ? text : []));
  const failure = states[last] === 'failure' ? (outputs[last]?.text ?? null) : null;
  const quorumText = (last >= 0 && failure === null ? outputs[last]?.text : texts.at(-1)) ?? '';
  const read = readQuorumTool(quorumText);
  const tables = [quorumText, ...texts].map(readMemberRows);
  const tool = read?.votes
    ? { ...read, members: tables.find((rows) => rows.length > 0 && isWholeTable(rows, read, quorumText)) ?? [] }
    : null;
  // Only -s lists the nodes that are unreachable, and only -n the addresses of the others.
  const links = current.filter(({ kind }) => kind === 'links').map(({ text }) => text);
  const linksText = links.findLast((text) => readCfgTool(text).some(({ peers }) => peers.length > 0)) ?? links.at(-1);
  return { tool, rows: tables.flat(), quorumText, linksText: linksText ?? '', failure, hasChanged: before >= 0 };
}
