/** Makes the status of a running Corosync from its own keys and tools. No value comes from a file. Pure. */
import { model, parse, type CorosyncConf } from '../../conf/index.ts';
import { recoverRunningConf } from '../../conf/running-conf.ts';
import { defaultTransport, isExample, toMembers } from '../../health/observation/configured-cluster.ts';
import type { EngineStatus, LinkStatus, MemberStatus, QuorumStatus } from '../../health/observation/engine-status.ts';
import { hasLostProvider } from '../../health/observation/host-state.ts';
import { runtimeMembers, type KnetLink } from '../../tool-output/read-cmap.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { nodeId } from '../../totem/ids.ts';
import type { QuorumTool, ToolLink } from './read-tools.ts';

export interface RunningCorosync {
  readonly cmap: ReadonlyMap<string, string>;
  readonly tool: QuorumTool | null;
  readonly knet: readonly KnetLink[];
  readonly toolLinks: readonly ToolLink[];
  readonly major: number | null;
  /** Pacemaker or pmxcfs runs on top. Neither works without a quorum provider. */
  readonly needsProvider: boolean;
}

export function findLocalNode(cmap: ReadonlyMap<string, string>, tool: QuorumTool | null): number | null {
  const position = cmap.get('nodelist.local_node_pos') ?? '';
  const id = Number(cmap.get('runtime.votequorum.this_node_id') ?? cmap.get(`nodelist.node.${position}.nodeid`));
  return tool?.localNode ?? (Number.isInteger(id) && id > 0 ? id : null);
}

/** Null while it runs Debian's example. */
export const readEngine = (corosync: RunningCorosync): EngineStatus | null =>
  describeEngine(corosync, model(parse(recoverRunningConf(corosync.cmap, []))));

/** `conf` stands for the running configuration, whose keys a partial capture may lack. */
export function describeEngine(corosync: RunningCorosync, conf: CorosyncConf): EngineStatus | null {
  const { cmap, major, tool } = corosync;
  const local = findLocalNode(cmap, tool) ?? 1;
  const members = listMembers(corosync, conf, local);
  if (isExample(members)) return null;
  const online = members.filter(({ state }) => state === 'member');
  const ring = tool?.ringId ?? null;
  // Older versions print the sequence alone. The lowest node id of a ring is its representative.
  const representative = nodeId(ring?.representative ?? online[0]?.nodeId ?? local);
  return {
    engine: 'corosync',
    state: { kind: 'operational' },
    clusterName: cmap.get('totem.cluster_name') ?? 'corosync',
    configVersion: conf.totem.configVersion ?? 0,
    transport: cmap.get('totem.transport') ?? defaultTransport(major),
    localNode: nodeId(local),
    ringId: ring && { representative, sequence: ring.sequence },
    members,
    links: listLinks(corosync, members, local),
    quorum: readVotes(corosync, conf, online),
  };
}

function listMembers({ cmap, tool }: RunningCorosync, { nodelist }: CorosyncConf, local: number): MemberStatus[] {
  const runtime = runtimeMembers(cmap);
  const rows = tool?.members ?? [];
  const online = (rows.length > 0 ? rows : runtime.filter(({ joined }) => joined)).map((member) => member.nodeId);
  const rowOf = (id: number | null) => rows.find((row) => row.nodeId === id);
  // A member need not be in the nodelist, and Corosync 1 and 2 need none.
  const unlisted = online
    .filter((id) => !nodelist.some((node) => node.nodeId === id))
    .map((id) => ({
      nodeId: id,
      name: /[A-Za-z]/.test(rowOf(id)?.name ?? '') ? (rowOf(id)?.name ?? null) : null,
      votes: 1,
      addresses: runtime.find((member) => member.nodeId === id)?.addresses ?? [],
    }));
  return toMembers([...nodelist, ...unlisted], local).map((member) => ({
    ...member,
    votes: rowOf(member.nodeId)?.votes ?? member.votes,
    state: online.includes(member.nodeId) ? 'member' : 'absent',
  }));
}

function listLinks(
  { knet, toolLinks }: RunningCorosync,
  members: readonly MemberStatus[],
  local: number,
): LinkStatus[] {
  const paths =
    knet.length > 0
      ? knet
      : toolLinks.flatMap(({ link, peers }) =>
          peers.map(({ connected, nodeId: peer }) => ({ link, peer, connected, latencyUs: null, downs: 0 })),
        );
  return paths
    .filter(({ peer }) => peer >= 1 && peer !== local)
    .map(({ connected, downs, latencyUs, link, peer }) => ({
      link,
      peer: nodeId(peer),
      address:
        members.find((node) => node.nodeId === peer)?.addresses.find((entry) => entry.link === link)?.address ?? '',
      connected,
      state: connected ? 'up' : 'down',
      since: null,
      latencyUs,
      // knet tells how much payload fits, not the size of the IP packet.
      mtu: null,
      failures: downs,
    }));
}

const sumVotes = (nodes: readonly { readonly votes: number }[]): number =>
  nodes.reduce((sum, { votes }) => sum + votes, 0);

/** Counts as votequorum does, from the keys that it keeps up to date (calculate_quorum in exec/votequorum.c). */
function countVotes(cmap: RunningCorosync['cmap'], conf: CorosyncConf, ring: readonly MemberStatus[]): QuorumStatus {
  const valueOf = (key: string): number => Number(cmap.get(`runtime.votequorum.${key}`));
  const expectedVotes = valueOf('ev_barrier') || sumVotes(conf.nodelist);
  const totalVotes = sumVotes(ring);
  const quorum = valueOf('two_node') === 1 ? 1 : majorityOf(expectedVotes);
  const quorate = totalVotes >= quorum && valueOf('wait_for_all_status') !== 1;
  return { quorate, expectedVotes, highestExpected: expectedVotes, totalVotes, quorum, flags: [] };
}

function readVotes(
  { cmap, needsProvider, tool }: RunningCorosync,
  conf: CorosyncConf,
  ring: readonly MemberStatus[],
): QuorumStatus {
  if (!tool?.votes && hasLostProvider(cmap)) return countVotes(cmap, conf, ring);
  if (!tool?.votes) {
    const online = ring.length;
    // Without a provider, Corosync takes every partition for quorate (corosync.conf(5), quorum.provider).
    const quorate = !needsProvider && (tool?.quorate ?? online > 0);
    return { quorate, expectedVotes: online, highestExpected: 0, totalVotes: online, quorum: 0, flags: [] };
  }
  const { expected: expectedVotes, highestExpected, total: totalVotes, quorum } = tool.votes;
  const { device } = conf.quorum;
  const contacts = tool.members.flatMap(({ nodeId: id, device: contact }) =>
    contact === null ? [] : { nodeId: nodeId(id), ...contact },
  );
  // corosync-quorumtool has no column for a device that no corosync-qdevice has registered. Its votes are expected all the same.
  const isExpected = expectedVotes > sumVotes(conf.nodelist);
  const members =
    contacts.length === 0 && isExpected
      ? tool.members.map(({ nodeId: id }) => ({ nodeId: nodeId(id), client: 'none', votes: false }) as const)
      : contacts;
  const qdevice = device !== null &&
    members.length > 0 && {
      witness: {
        host: device.host,
        votes: device.votes,
        members,
        ...(device.algorithm === 'lms' && { algorithm: 'lms' as const }),
      },
    };
  return { quorate: tool.quorate, expectedVotes, highestExpected, totalVotes, quorum, flags: tool.flags, ...qdevice };
}
