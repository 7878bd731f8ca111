/** Begins a network test between the nodes of this node's cluster. The others hear of it by themselves (door.ts). */
import { randomBytes } from 'node:crypto';
import { bundledTransport, parse } from '../core/conf/index.ts';
import { listedNodes, localNode } from '../core/engine/settings.ts';
import { endpointsOf } from '../engine/bundled/udp/link-sockets.ts';
import type { ProbeResult } from '../core/health/network/facts.ts';
import { nodeId } from '../core/totem/ids.ts';
import type { EngineStatus, LinkStatus } from '../core/engine/engine.ts';
import type { Node } from '../node/node.ts';
import type { Check } from '../core/procedure.ts';
import { localAddresses } from '../node/network.ts';
import { evaluateLinkTest, findBlockedPaths, type LinkChange, type LinkVerdict } from '../core/probe/changed-paths.ts';
import { networkChecks, notTested, testedBeforeChange } from '../core/probe/checks.ts';
import { resultOf } from '../core/probe/result.ts';
import { testKeyOf } from './packet.ts';
import { enginePorts, leastInterval, TEST_PORT, type ProbePlan } from '../core/probe/plan.ts';
import type { HostReport } from '../core/probe/report.ts';
import { networkFindings, type NetworkFinding } from '../core/health/network/rules.ts';
import { takePart } from './take-part.ts';

/** A node that has said nothing by then is not there. */
const GATHER_MS = 5_000;
/** The nodes start a process for the test, which takes long on a busy machine. */
const COMING_MS = 30_000;
/** A check before a change: one second of packets. */
const SHORT = { packets: 500, intervalMs: 2, soakS: 0, link: null, multicast: null };

export interface TestRequest {
  readonly packets: number;
  readonly intervalMs: number;
  /** Then one packet a second for this time. */
  readonly soakS: number;
  /** Null for all. */
  readonly link: number | null;
  /** Null tests multicast if the cluster uses it. */
  readonly multicast: boolean | null;
}

export interface NewAddress {
  readonly nodeId: number;
  readonly link: number;
  /** An IP address or a host name. */
  readonly address: string;
}

export interface TestedNetwork {
  readonly plan: ProbePlan;
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
}

type TestingNode = Pick<Node, 'hostname' | 'files' | 'engine' | 'paths'>;

export interface TestWatcher {
  /** Ends the test early, with what was measured until then. */
  readonly signal: AbortSignal;
  readonly onReports?: (plan: ProbePlan, reports: readonly HostReport[]) => void;
}

/** Rejects with a sentence when no test can begin. */
export const testCluster = (node: TestingNode, request: TestRequest, watcher: TestWatcher): Promise<TestedNetwork> =>
  testNodes(clusterOf(node), request, watcher);

/**
 * The check before a change of addresses: about a second of packets between these addresses of the nodes. Every node must have
 * its address already. Leaves the port of the engine alone, which needs it right after this. Never rejects: a test that cannot
 * begin is a warning.
 */
export const checkAddresses = (
  node: TestingNode,
  addresses: readonly NewAddress[],
  signal: AbortSignal,
): Promise<Check[]> => checksOf(() => ({ ...clusterOf(node), addresses }), signal);

/** Added to the number of a running link that the new file drops, so that it can carry the invitations and reports of the test. */
const FORMER_LINK = 8;

/** The check before an apply: about a second of packets on the links of the new file, also to its ports. Never rejects. */
export async function checkPlannedLinks(
  node: TestingNode,
  change: LinkChange,
  signal: AbortSignal,
): Promise<LinkVerdict> {
  const { conf, running } = change;
  const listAddresses = (text: string): NewAddress[] =>
    listedNodes(text).nodes.flatMap(({ addresses, nodeId: id }) => addresses.map((own) => ({ ...own, nodeId: id })));
  try {
    const planned = listAddresses(conf);
    const former = listAddresses(running)
      .filter(({ address }) => !planned.some((kept) => kept.address === address))
      .map((dropped) => ({ ...dropped, link: dropped.link + FORMER_LINK }));
    // The state of the running links says nothing about the planned ones.
    const cluster = {
      ...clusterOf(node),
      conf,
      addresses: [...planned, ...former],
      engineLinks: () => [],
      triesPorts: true,
    };
    const test = (): Promise<TestedNetwork> => testNodes(cluster, SHORT, { signal });
    const { result, findings } = await testedBeforeChange(test, cluster.inRing());
    const ofPlanned = findings.filter(({ link }) => (link ?? 0) < FORMER_LINK);
    return evaluateLinkTest(change, networkChecks(result, ofPlanned), findBlockedPaths(result, ofPlanned));
  } catch (error) {
    return evaluateLinkTest(change, [notTested(error as Error)], () => false);
  }
}

/** The data that a member gives to a new node (changes/join/add-node.ts). */
interface Ticket {
  readonly nodeId: number;
  readonly conf: string;
  readonly authkey: string | null;
  /** The ids of the members that are in the ring. */
  readonly inRing?: readonly number[];
}

/**
 * The check before this host joins with a ticket: about a second of packets between it and each member, also to the port of the
 * members' engine. Never rejects.
 */
export const checkBeforeJoin = (ticket: Ticket, signal: AbortSignal): Promise<Check[]> =>
  checksOf(() => {
    const { conf, authkey, inRing = [], nodeId: self } = ticket;
    if (authkey === null)
      throw new Error('the nodes need a cluster key to authenticate the test, but the cluster has no key');
    return { conf, authkey, self, newcomer: self, engineLinks: () => [], inRing: () => inRing };
  }, signal);

async function checksOf(findCluster: () => TestedCluster, signal: AbortSignal): Promise<Check[]> {
  try {
    const cluster = findCluster();
    const test = (): Promise<TestedNetwork> => testNodes(cluster, SHORT, { signal });
    const { result, findings } = await testedBeforeChange(test, cluster.inRing());
    return networkChecks(result, findings);
  } catch (error) {
    return [notTested(error as Error)];
  }
}

interface TestedCluster {
  readonly conf: string;
  readonly authkey: string;
  /** This host's node id. */
  readonly self: number;
  readonly engineLinks: () => readonly LinkStatus[];
  readonly inRing: () => readonly number[];
  /** The node that is about to join: only the ways from and to it are tested. */
  readonly newcomer?: number | null;
  /** Tests these addresses instead of those in corosync.conf. */
  readonly addresses?: readonly NewAddress[];
  /** Tests the ports of `conf` on these addresses too. */
  readonly triesPorts?: boolean;
}

export const idsInRing = (status: EngineStatus | null): number[] =>
  status?.members.filter(({ state }) => state === 'member').map((one) => one.nodeId) ?? [];

/** Throws a sentence when this node is in no cluster that it could test. */
function clusterOf(node: TestingNode): TestedCluster {
  const conf = node.files.readConf();
  const authkey = node.files.readAuthkey();
  if (conf === null)
    throw new Error(
      'this node is not part of a cluster. To test before creating one, run "pvecm probe" on each host with the addresses of all hosts, ' +
        'or use the Network page in the app.',
    );
  if (authkey === null)
    throw new Error(
      `the nodes need ${node.paths.authkey} to authenticate the test, but that file does not exist. ` +
        'The Network page in the app can test this cluster too.',
    );
  const self = localNode(listedNodes(conf).nodes, node.hostname, new Set(localAddresses()));
  if (self === null) throw new Error(`this node is not listed in ${node.paths.conf}`);
  return {
    conf,
    authkey,
    self: self.nodeId,
    engineLinks: () => node.engine.status()?.links ?? [],
    inRing: () => idsInRing(node.engine.status()),
  };
}

async function testNodes(
  cluster: TestedCluster,
  request: TestRequest,
  { signal, onReports }: TestWatcher,
): Promise<TestedNetwork> {
  const { authkey, engineLinks, self } = cluster;
  const plan = await planFor(cluster, request);
  const reports = await takePart({
    plan,
    self,
    key: testKeyOf(Buffer.from(authkey, 'base64')),
    signal,
    engineLinks,
    onReports: (all) => onReports?.(plan, all),
  });
  const result = resultOf(plan, reports);
  return { plan, result, findings: networkFindings(plan, result, new Map(), cluster.inRing()) };
}

async function planFor(
  { conf, self, addresses, newcomer = null, triesPorts }: TestedCluster,
  { link: only, multicast, packets, intervalMs, soakS }: TestRequest,
): Promise<ProbePlan> {
  const portOf = enginePorts(conf);
  const nodes = listedNodes(conf).nodes.map((one) =>
    addresses === undefined
      ? one
      : { ...one, addresses: addresses.filter((each) => nodeId(each.nodeId) === one.nodeId) },
  );
  const endpoints = (await endpointsOf(nodes, 'ipv4-6')).filter(({ link }) => only === null || link === only);
  if (endpoints.length === 0) throw new Error(`no node has an address on link ${only ?? 0}`);
  const hosts = nodes.map(({ nodeId: id, name }) => ({
    id,
    name: name ?? `node ${id}`,
    addresses: endpoints
      .filter((one) => one.nodeId === id)
      .map(({ link, ip: address }) => {
        const port = portOf(link);
        // No engine runs on the newcomer yet, so the test can use the very port.
        if (id === newcomer) return { link, address, port, enginePort: null };
        const hasEngine = triesPorts === true ? link < FORMER_LINK : addresses === undefined;
        return { link, address, port: TEST_PORT, enginePort: hasEngine ? port : null };
      }),
  }));
  if (hosts.length < 2) throw new Error('the cluster has only one node, so there is no network to test');
  return {
    id: randomBytes(8).toString('hex'),
    hosts,
    packets,
    soakS,
    centre: newcomer,
    triesPorts,
    leader: self,
    intervalMs: Math.max(intervalMs, leastInterval({ hosts })),
    multicast: multicast ?? bundledTransport(parse(conf)) === 'udp',
    gatherMs: GATHER_MS,
    comingMs: COMING_MS,
  };
}
