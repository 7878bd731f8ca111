/** Gives each host the partition that its own output shows, or that of another member. Pure. */
import { quorumInEffect } from '../../conf/quorum-options.ts';
import type { CorosyncConf } from '../../conf/index.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { readQuorumTool, type QuorumTool } from '../observation/read-tools.ts';
import { fieldOf, findNode, type Node, type ReadHost } from './sent-nodes.ts';

export interface PlacedHost extends ReadHost {
  readonly nodeId: number;
  /** The text does not say where it was made, and this node only stands in for that host. */
  readonly isProxy: boolean;
}

export interface Membership {
  /** Its rows include the `unsure` nodes. */
  readonly tool: QuorumTool;
  /** The ids of the nodes that may or may not be members. */
  readonly unsure: readonly number[];
  /** `counted`: Corosync has printed the votes. `derived`: they follow from corosync.conf. `assumed`: not even quorum is known. */
  readonly basis: (typeof BASES)[number];
}

const BASES = ['counted', 'derived', 'uncounted', 'assumed'] as const;

const toRow = ({ nodeId, votes }: Node): QuorumTool['members'][number] => ({
  nodeId,
  votes,
  name: '',
  local: false,
  device: null,
});

const sumVotes = (nodes: readonly { readonly votes: number }[]): number =>
  nodes.reduce((sum, { votes }) => sum + votes, 0);

/** Without a whole table, the other nodes are members only if the votes or the count leave no doubt. */
function readCounted(host: PlacedHost, nodes: readonly Node[], isWholeList: boolean): Membership | null {
  const { nodeId, quorumText, rows, tool } = host;
  if (!tool?.votes) return null;
  if (tool.members.length > 0) return { tool, unsure: [], basis: 'counted' };
  const count = Number(fieldOf(quorumText, 'Nodes'));
  const seen = nodes.filter((node) => node.nodeId === nodeId || rows.some((row) => row.nodeId === node.nodeId));
  const hasAll =
    isWholeList &&
    (count === nodes.length ||
      (Number.isNaN(count) && tool.votes.total >= sumVotes(nodes) && !tool.flags.includes('Qdevice')));
  const sure = hasAll ? nodes : seen;
  const isComplete = !tool.quorate || count === sure.length || sumVotes(sure) === tool.votes.total;
  const unsure = isComplete ? [] : nodes.filter((node) => !sure.includes(node));
  // Only the table says for which nodes a QDevice votes.
  return {
    tool: { ...tool, members: [...sure, ...unsure].map(toRow) },
    unsure: unsure.map((node) => node.nodeId),
    basis: 'counted',
  };
}

/** Pacemaker and the HA manager name the members, and say whether they have quorum. So does a single line of corosync-quorumtool. */
function readNamed(
  host: PlacedHost,
  nodes: readonly Node[],
  conf: CorosyncConf | null,
  text: string,
): Membership | null {
  const { ha, isProxy, nodeId, pacemaker, quorumText, roster, rows } = host;
  const isQuorate = readQuorumTool(quorumText)?.quorate ?? roster?.isQuorate ?? null;
  if (isQuorate === null && ha === null && pacemaker?.dc !== '') return null;
  const rate = (node: Node): boolean | null => {
    if (rows.some((row) => row.nodeId === node.nodeId) || (node.nodeId === nodeId && !isProxy && isQuorate !== null))
      return true;
    const isMember = roster?.nodes.find((entry) => findNode(nodes, entry) === node)?.isMember ?? null;
    return node.nodeId === nodeId ? isMember || null : (isMember ?? (isQuorate === false ? false : null));
  };
  const members = nodes.filter((node) => rate(node) !== false);
  const unsure = members.flatMap((node) => (rate(node) === null ? node.nodeId : []));
  const isPair =
    nodes.length === 2 && (conf === null ? /^[ \t]*two_node:\s*1/m.test(text) : quorumInEffect(conf).twoNode);
  const expected = sumVotes(nodes);
  const total = sumVotes(members);
  const needed = isPair ? 1 : majorityOf(expected);
  // Otherwise Corosync may count other votes than the file has. A node without quorum may reach more nodes than ha-manager tells.
  const isDerived =
    conf?.quorum.device === null && unsure.length === 0 && isQuorate === total >= needed && (isQuorate || ha === null);
  const quorate = isQuorate !== false;
  const tool: QuorumTool = {
    provider: null,
    localNode: null,
    ringId: null,
    quorate,
    votes: { expected, highestExpected: expected, total, quorum: isDerived ? needed : 0 },
    flags: [...(quorate ? ['Quorate' as const] : []), ...(isPair && isDerived ? ['2Node' as const] : [])],
    members: members.map(toRow),
  };
  return { tool, unsure, basis: isDerived ? 'derived' : isQuorate === null ? 'assumed' : 'uncounted' };
}

/** People copy the outputs of their nodes one after the other, within minutes. */
const SAME_TIME_MS = 30 * 60_000;
/** Two outputs of Pacemaker that have quorum without each other are often the steps of a failover test. */
const SPLIT_BRAIN_MS = 2 * 60_000;

export const dateOf = ({ quorumText, roster }: ReadHost): string | null =>
  fieldOf(quorumText, 'Date') ?? roster?.date ?? null;

export const timeOf = (host: ReadHost): number => Date.parse(`${dateOf(host) ?? '?'} UTC`);
const listSure = ({ tool, unsure }: Membership): number[] =>
  tool.members.flatMap(({ nodeId }) => (unsure.includes(nodeId) ? [] : nodeId)).sort((a, b) => a - b);

export interface Memberships {
  readonly partitions: ReadonlyMap<PlacedHost, Membership>;
  /** Their outputs are from before a change that another output shows. Both together would look like a split brain. */
  readonly outdated: readonly PlacedHost[];
}

/** `file`: corosync.conf, if it is whole and has a nodelist. */
export function findMemberships(
  hosts: readonly PlacedHost[],
  nodes: readonly Node[],
  file: { readonly conf: CorosyncConf; readonly text: string } | null,
): Memberships {
  const bestFirst = hosts
    .flatMap((host) => {
      const own =
        readCounted(host, nodes, file !== null) ?? readNamed(host, nodes, file?.conf ?? null, file?.text ?? '');
      return own === null ? [] : { host, own };
    })
    .reverse()
    .sort(
      (a, b) =>
        BASES.indexOf(a.own.basis) - BASES.indexOf(b.own.basis) ||
        (b.own.tool.ringId?.sequence ?? 0) - (a.own.tool.ringId?.sequence ?? 0) ||
        a.own.unsure.length - b.own.unsure.length ||
        timeOf(b.host) - timeOf(a.host),
    );
  const isOld = ({ host, own }: (typeof bestFirst)[number]): boolean =>
    bestFirst.some(
      (other) =>
        (other.own.basis === 'counted') === (own.basis === 'counted') &&
        timeOf(other.host) - timeOf(host) >
          (own.basis !== 'counted' && own.tool.quorate && other.own.tool.quorate ? SPLIT_BRAIN_MS : SAME_TIME_MS),
    );
  const chosen: Membership[] = [];
  for (const { own } of bestFirst.filter((found) => !isOld(found))) {
    const mayBeSame = (other: Membership): boolean =>
      listSure(other).some((id) => listSure(own).includes(id)) ||
      own.basis === 'assumed' ||
      (own.tool.quorate && other.tool.quorate && own.unsure.length + other.unsure.length > 0);
    if (!chosen.some(mayBeSame)) chosen.push(own);
  }
  const stopped = hosts.flatMap(({ nodeId, stopped: daemons }) => (daemons.includes('corosync') ? nodeId : []));
  const placed = [...chosen.flatMap(listSure), ...stopped];
  const all = chosen.map((own): Membership => {
    const unsure = own.unsure.filter((id) => !placed.includes(id));
    const members = own.tool.members.filter(({ nodeId }) => unsure.includes(nodeId) || !own.unsure.includes(nodeId));
    return { ...own, unsure, tool: { ...own.tool, members } };
  });
  const partitions = new Map(
    hosts.flatMap((host) => {
      const own = all.find(({ tool }) => tool.members.some(({ nodeId }) => nodeId === host.nodeId));
      return own === undefined || stopped.includes(host.nodeId) ? [] : [[host, own] as const];
    }),
  );
  const outdated = bestFirst.filter(({ host, own }) => {
    const shown = partitions.get(host);
    // HA reports a lack of quorum while Corosync is stopped.
    if (stopped.includes(host.nodeId) && !own.tool.quorate) return false;
    if (shown === undefined || (own.basis !== 'assumed' && shown.tool.quorate !== own.tool.quorate)) return true;
    // Pacemaker calls a member offline on which it does not run.
    const isComparable =
      own.unsure.length + shown.unsure.length === 0 && (own.basis === 'counted') === (shown.basis === 'counted');
    return isComparable && listSure(shown).join() !== listSure(own).join();
  });
  return { partitions, outdated: outdated.map(({ host }) => host) };
}
