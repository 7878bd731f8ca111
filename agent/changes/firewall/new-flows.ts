/** Tests firewall rules with new connections to the other nodes and the witness. Connection tracking lets old ones pass. */
import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { machineScript, readMachine } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { flowWords, lostNames, namesOfFlows, ownFlows, type Flow, type FlowFacts } from '../../firewall/rules/flows.ts';
import { knock } from '../../os/knock.ts';
import { runProgram } from '../../os/run-program.ts';
import { withinOr } from '../../os/wait.ts';
import { err, ok, type Result } from '../../result.ts';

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

async function failing(flows: readonly Flow[], withinMs: number): Promise<Flow[]> {
  const begins = async (flow: Flow): Promise<boolean> =>
    flow.protocol === 'udp'
      ? reachesRing(flow, withinMs)
      : (await knock(flow.to.address, flow.port, withinMs)) === 'open';
  const begun = await Promise.all(flows.map(begins));
  return flows.filter((_flow, index) => begun[index] !== true);
}

async function resolve(names: readonly string[]): Promise<FlowFacts['resolved']> {
  if (names.length === 0) return [];
  const printed = await runProgram('sh', ['-c', machineScript(names)], { timeoutMs: RESOLVE_MS, inheritsEnv: true });
  return readMachine(printed).resolved ?? [];
}

interface Cluster extends Omit<FlowFacts, 'resolved'> {
  readonly self: string;
  /** The names of the nodes in the ring. */
  readonly ring: readonly string[];
  readonly sshPorts: readonly number[];
}

/** To be called under the old rules: a link that is down already is not held against the new ones. */
export async function beginProof({ ring, self, sshPorts, ...facts }: Cluster): Promise<FlowProof> {
  const names = namesOfFlows(facts.conf);
  const resolved = await resolve(names);
  const flows = ownFlows({ ...facts, resolved }, sshPorts).filter(
    ({ from, protocol, to }) =>
      from.node === self && protocol !== 'sctp' && (to.node === null || ring.includes(to.node)),
  );
  const dead = await failing(await failing(flows, BEFORE_MS), BEFORE_MS);
  const working = flows.filter((flow) => !dead.includes(flow));
  return async () => {
    let blocked = working;
    for (const withinMs of AFTER_MS) blocked = await failing(blocked, withinMs);
    if (blocked.length > 0) return err(`with these rules no new flow begins for ${flowWords(blocked)}`);
    const once = async (): Promise<string[]> => lostNames(resolved, await resolve(names));
    const lost = (await once()).length === 0 ? [] : await once();
    if (lost.length > 0)
      return err(
        `with these rules it gets no address for ${listed(lost)}, which the ring needs at its next start: let DNS out, or use /etc/hosts`,
      );
    const purposes = listed([...new Set(working.map(({ purpose }) => purpose))]);
    const seen = working.length === 0 ? 'it had no flow to try' : `new flows begin for ${purposes}`;
    return ok(
      dead.length === 0
        ? seen
        : `${seen}; not tried, because no answer came with the old rules either: ${flowWords(dead)}`,
    );
  };
}
