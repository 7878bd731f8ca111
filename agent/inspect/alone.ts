/**
 * Says why the engine of this node runs without the others: asks them (rollout/news/exchange.ts), and compares their answers with this
 * node's files.
 */
import { plannedChanges } from '../conf/index.ts';
import type { EngineStatus, MemberStatus } from '../engine/engine.ts';
import { ownerOfUdpPort } from '../node/port-owner.ts';
import { greet, proofOf, proofWithoutKey, type Greeting } from '../rollout/news/exchange.ts';
import type { Node } from '../this-node/node.ts';

/** A member on the same network answers within some milliseconds. */
const ANSWER_MS = 1_000;
/** The node asks no more nodes than this. */
const MOST_ASKED = 8;

interface Questions {
  /** Asks another node for news. */
  ask(address: string): Promise<Greeting>;
  owner: typeof ownerOfUdpPort;
}

type Self = Pick<Node, 'files' | 'hostname' | 'network' | 'paths' | 'services'>;

/** A clause, or null: the ring has quorum, is being formed, or nothing is known. */
export async function whyAlone(
  node: Self,
  status: EngineStatus,
  { ask, owner }: Questions = { ask: asker(node, status), owner: ownerOfUdpPort },
): Promise<string | null> {
  const { members, quorum, state } = status;
  if (state.kind === 'outdated') return state.reason;
  const self = members.find(({ local }) => local);
  const others = members.filter((one) => one.state === 'absent' && !one.local);
  if (quorum.quorate || self === undefined || others.length === 0) return null;
  const fault = (await whyNoAddress(node, status)) ?? (await whyNoPort(node, status, owner));
  if (fault !== null) return fault;
  const heard = await Promise.all(
    others.slice(0, MOST_ASKED).map(async (other) => {
      const address = other.addresses[0]?.address;
      return { other, greeting: address === undefined ? SILENT : await ask(address) };
    }),
  );
  return fromAnswers(node, status, heard);
}

const SILENT: Greeting = { kind: 'silent' };

interface Heard {
  readonly other: MemberStatus;
  readonly greeting: Greeting;
}

function fromAnswers({ files, paths, services }: Self, status: EngineStatus, heard: readonly Heard[]): string | null {
  const restart = services.command('restart', 'engine');
  for (const { other, greeting } of heard) {
    if (greeting.kind === 'other-key')
      return `the key of this node is not that of ${nameOf(other)}: copy ${paths.authkey} from there, then run "${restart}"`;
    if (greeting.kind !== 'news' || greeting.news.kind !== 'member') continue;
    const { conf, from } = greeting.news;
    const [difference] = plannedChanges(conf, files.readConf() ?? '').filter(({ effect }) => effect !== 'none');
    if (difference !== undefined) {
      const what = difference.sentence.replace(/\.$/, '');
      return `${paths.conf} of this node is not that of ${from} (${what}): copy it from there, then run "${restart}"`;
    }
    const links = status.links.filter(({ peer }) => peer === other.nodeId);
    if (links.length > 0 && links.every(({ state }) => state === 'down'))
      return `this node reaches ${from}, but not on UDP port ${portOf(status)}, which the ring uses: "pvecm probe" shows where packets are lost`;
  }
  if (heard.some(({ greeting }) => greeting.kind !== 'silent')) return null;
  return `no answer comes from ${heard.map(({ other }) => nameOf(other)).join(', ')}: they are off, or the network between is down`;
}

const nameOf = ({ name, nodeId }: MemberStatus): string => name ?? `node ${nodeId}`;

const portOf = ({ port }: EngineStatus): number => port ?? 5405;

/** Null while one of this node's addresses in corosync.conf is on an interface. */
export async function whyNoAddress({ network, paths }: Self, { members }: EngineStatus): Promise<string | null> {
  const addresses = members.find(({ local }) => local)?.addresses ?? [];
  for (const { address } of addresses) {
    const resolved = await network.resolve(address);
    if (resolved.length === 0 || resolved.some((one) => network.isLocal(one))) return null;
  }
  if (addresses.length === 0) return null;
  const listed = addresses.map(({ address }) => address).join(' or ');
  return `no interface that is up has ${listed}, the address of this node in ${paths.conf}: see "ip address"`;
}

/** The engine cannot hear anybody: another program has its port, or it runs without. */
export async function whyNoPort(
  { network, services }: Self,
  status: EngineStatus,
  ownerOf = ownerOfUdpPort,
): Promise<string | null> {
  const port = portOf(status);
  const address = status.members.find(({ local }) => local)?.addresses[0]?.address;
  const [ip] = address === undefined ? [] : await network.resolve(address);
  const owner = ip === undefined ? 'unknown' : ownerOf(ip, port);
  if (owner === 'unknown' || (owner !== null && ENGINES.has(owner.program))) return null;
  const restart = services.command('restart', 'engine');
  if (owner !== null)
    return `the program ${owner.program} (process ${owner.pid}) has UDP port ${port}, which the ring needs: end it, then run "${restart}"`;
  return status.state.kind === 'down' ? null : `the engine does not listen on its UDP port ${port}: run "${restart}"`;
}

/** The names of the processes that have the port by right. */
const ENGINES = new Set(['corosync', 'pmxcfs']);

function asker({ files, hostname }: Self, { clusterName, localNode }: EngineStatus): Questions['ask'] {
  const key = files.readAuthkey();
  const proof = key === null ? proofWithoutKey(clusterName) : proofOf(Buffer.from(key, 'base64'));
  return (address) => greet(address, { nodeId: localNode, name: hostname }, proof, ANSWER_MS);
}
