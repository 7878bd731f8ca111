/** Tests firewall rules with new connections to the other nodes, the QDevice and the servers that the node needs. Connection tracking lets old ones pass. */
import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { DATACENTER_FILE } from '../../core/conf/datacenter.ts';
import { machineScript, readMachine, withPrefixes } from '../../core/conf/index.ts';
import { listed } from '../../core/conf/named-node.ts';
import { type MemberStatus, nameOfMember } from '../../core/engine/engine.ts';
import {
  flowWords,
  lostNames,
  namesOfFlows,
  ownFlows,
  type Flow,
  type FlowFacts,
} from '../../core/firewall/rules/flows.ts';
import { CEPH_FILE } from '../../core/firewall/rules/service-flows.ts';
import type { TreeAccess } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { knock } from '../../os/knock.ts';
import { runProgram } from '../../os/run-program.ts';
import { withinOr } from '../../os/wait.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { allFacts } from '../../rollout/store.ts';

/** These facts from /etc/pve determine which connections the nodes need. Another process gets them as JSON. */
export interface FlowSources {
  readonly datacenter: string;
  readonly storage: string;
  /** Null without the file. */
  readonly ceph: string | null;
  /** All addresses of each node. */
  readonly addresses: readonly (readonly [node: string, addresses: readonly string[]])[];
}

export async function flowSources(tree: TreeAccess, members: readonly MemberStatus[]): Promise<FlowSources> {
  const facts = await allFacts(tree);
  return {
    datacenter: (await readOrNull(tree, DATACENTER_FILE)) ?? '',
    storage: (await readOrNull(tree, 'storage.cfg')) ?? '',
    ceph: await readOrNull(tree, CEPH_FILE),
    addresses: members.map((member) => [
      nameOfMember(member),
      withPrefixes(facts.get(member.nodeId)?.interfaces ?? []).map(({ address }) => address),
    ]),
  };
}

/** Tries again all that worked before. Gives a clause on what was seen, or on what works no more. */
export type FlowProof = () => Promise<Result<string, string>>;

/**
 * The engine has the ring's ports, and does not answer a stranger. Nothing listens on this UDP port, which the same given rule opens,
 * so the other kernel answers "port unreachable" when the datagram has passed both firewalls. A rule with REJECT gives another answer.
 */
const CLOSED_RING_PORT = 5403;
const BEFORE_MS = 1_500;
/** A busy node may lose a packet, so a flow gets several tries. */
const AFTER_MS = [1_500, 3_000, 3_000];
const RESOLVE_MS = 6_000;

async function reachesRing({ from, to }: Flow, withinMs: number): Promise<boolean> {
  const socket = createSocket(isIPv6(to.address) ? 'udp6' : 'udp4');
  const answer = new Promise<boolean>((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
    socket.on('connect', () => socket.send('', () => undefined));
    socket.bind({ address: from.address, exclusive: true }, () => socket.connect(CLOSED_RING_PORT, to.address));
  });
  return withinOr(answer, withinMs, false).finally(() => socket.close());
}

/** `opened` collects the flows whose port was seen open. A closed port of Ceph answers too: not every node has a daemon. */
async function failing(flows: readonly Flow[], withinMs: number, opened: Set<Flow>): Promise<Flow[]> {
  const begins = async (flow: Flow): Promise<boolean> => {
    if (flow.protocol === 'udp') return reachesRing(flow, withinMs);
    const answer = await knock(flow.to.address, flow.port, withinMs);
    if (answer === 'open') opened.add(flow);
    return answer === 'open' || (answer === 'refused' && flow.service === 'ceph' && !opened.has(flow));
  };
  const begun = await Promise.all(flows.map(begins));
  return flows.filter((_flow, index) => begun[index] !== true);
}

export async function resolveNames(names: readonly string[]): Promise<FlowFacts['resolved']> {
  if (names.length === 0) return [];
  const printed = await runProgram('sh', ['-c', machineScript(names)], { timeoutMs: RESOLVE_MS, inheritsEnv: true });
  return readMachine(printed).resolved ?? [];
}

interface Cluster extends Omit<FlowFacts, 'resolved'> {
  readonly self: string;
  /** The names of the nodes in the ring. */
  readonly ring: readonly string[];
  readonly sshPorts: readonly number[];
  /** This node's flows to storages, Ceph and fence devices, and the names of those servers. */
  readonly services: { readonly flows: readonly Flow[]; readonly names: readonly string[] };
}

/** To be called under the old rules: a link that is down already is not held against the new ones. */
export async function beginProof({ ring, self, services, sshPorts, ...facts }: Cluster): Promise<FlowProof> {
  const names = [...new Set([...namesOfFlows(facts.conf), ...services.names])];
  const resolved = await resolveNames(names);
  const flows = [...ownFlows({ ...facts, resolved }, sshPorts), ...services.flows].filter(
    ({ from, protocol, to }) =>
      from.node === self && protocol !== 'sctp' && (to.node === null || ring.includes(to.node)),
  );
  const opened = new Set<Flow>();
  const dead = await failing(await failing(flows, BEFORE_MS, opened), BEFORE_MS, opened);
  const working = flows.filter((flow) => !dead.includes(flow));
  return async () => {
    let blocked = working;
    for (const withinMs of AFTER_MS) blocked = await failing(blocked, withinMs, opened);
    if (blocked.length > 0) return err(`these rules block new connections for ${flowWords(blocked)}`);
    const once = async (): Promise<string[]> => lostNames(resolved, await resolveNames(names));
    const lost = (await once()).length === 0 ? [] : await once();
    if (lost.length > 0)
      return err(
        `with these rules, the node cannot resolve ${listed(lost)}. Name resolution is required at the next start: allow outgoing DNS, or use /etc/hosts`,
      );
    const purposes = listed([...new Set(working.map(({ purpose }) => purpose))]);
    const seen = working.length === 0 ? 'there were no connections to test' : `new connections work for ${purposes}`;
    return ok(
      dead.length === 0
        ? seen
        : `${seen}; not tested, because there was no response with the old rules either: ${flowWords(dead)}`,
    );
  };
}
