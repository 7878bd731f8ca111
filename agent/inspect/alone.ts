/** Collects the facts about an engine that runs without the others: its address and port, and the answers of the absent nodes. */
import type { EngineStatus, MemberStatus } from '../core/engine/engine.ts';
import type { EndpointFacts, PeerAnswer } from '../core/health/node/facts.ts';
import { fault, type NodeFinding } from '../core/health/node/fault.ts';
import { endpointFault, peerFault } from '../core/health/node/ring.ts';
import { ownerOfUdpPort } from '../os/port-owner.ts';
import { greet, onAnyLink, proofOf, proofWithoutKey, type Greeting } from '../rollout/news/exchange.ts';
import type { Node } from '../node/node.ts';

/** A member on the same network answers within some milliseconds. */
const ANSWER_MS = 1_000;
/** The node asks no more nodes than this. */
const MAX_ASKED = 8;

interface Questions {
  /** Asks another node for news. */
  ask(address: string): Promise<Greeting>;
  owner: typeof ownerOfUdpPort;
}

type Self = Pick<Node, 'files' | 'hostname' | 'network' | 'paths' | 'services'>;

/** Null when the ring has quorum, is being formed, or nothing is known. */
export async function whyAlone(
  node: Self,
  status: EngineStatus,
  { ask, owner }: Questions = { ask: asker(node, status), owner: ownerOfUdpPort },
): Promise<NodeFinding | null> {
  const { members, quorum, state } = status;
  if (state.kind === 'outdated') return fault('ring', 'old-config', state.reason);
  const others = members.filter((one) => one.state === 'absent' && !one.local);
  if (quorum.quorate || !members.some(({ local }) => local) || others.length === 0) return null;
  const endpoint = await endpointFacts(node, status, owner);
  const own = endpointFault(endpoint);
  if (own !== null) return own;
  const answers = await Promise.all(
    others.slice(0, MAX_ASKED).map(async (other) => {
      const addresses = other.addresses.map(({ address }) => address);
      return answerOf(other, await onAnyLink(addresses, ask), status);
    }),
  );
  return peerFault({ ...endpoint, keyPath: node.paths.authkey, conf: node.files.readConf() ?? '', answers });
}

function answerOf({ name, nodeId }: MemberStatus, greeting: Greeting, status: EngineStatus): PeerAnswer {
  const links = status.links.filter(({ peer }) => peer === nodeId);
  const linksAreDown = links.length > 0 && links.every(({ state }) => state === 'down');
  if (greeting.kind === 'news' && greeting.news.kind === 'member')
    return { name: greeting.news.from, kind: 'member', conf: greeting.news.conf, linksAreDown };
  const kind = greeting.kind === 'silent' || greeting.kind === 'other-key' ? greeting.kind : 'other';
  return { name: name ?? `node ${nodeId}`, kind, conf: null, linksAreDown };
}

export async function endpointFacts(
  { network, paths, services }: Self,
  { members, port = 5405, state }: EngineStatus,
  ownerOf = ownerOfUdpPort,
): Promise<EndpointFacts> {
  const addresses = (members.find(({ local }) => local)?.addresses ?? []).map(({ address }) => address);
  const resolved = await Promise.all(addresses.map((address) => network.resolve(address)));
  // A name that does not resolve is not lost: the rules of corosync.conf name it.
  const isLost = resolved.every((ips) => ips.length > 0 && !ips.some((ip) => network.isLocal(ip)));
  const ip = resolved[0]?.[0];
  return {
    confPath: paths.conf,
    restart: services.command('restart', 'engine'),
    lostAddresses: isLost ? addresses : [],
    port,
    portOwner: ip === undefined ? 'unknown' : ownerOf(ip, port),
    engineRuns: state.kind !== 'down',
  };
}

function asker({ files, hostname }: Self, { clusterName, localNode }: EngineStatus): Questions['ask'] {
  const key = files.readAuthkey();
  const proof = key === null ? proofWithoutKey(clusterName) : proofOf(Buffer.from(key, 'base64'));
  return (address) => greet(address, { nodeId: localNode, name: hostname }, proof, ANSWER_MS);
}
