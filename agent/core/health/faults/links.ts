/** Faults of the links between the nodes. */
import { familyOf, plainAddress } from '../../conf/address.ts';
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { CHANGE_ADDRESS_ON_PROXMOX, REPLACE_CONF_ON_PROXMOX } from '../../conf/repair-advice.ts';
import { capitalize } from '../../typography.ts';
import { listAnswering, isAgentCluster } from '../cluster/hosts.ts';
import { explainLink } from '../link-causes/explain-link.ts';
import {
  addressesOf,
  clockOf,
  runsDaemon,
  clusterConfOf,
  corosyncMajorOf,
  isProxmox,
  runningKeysOf,
  engineAgeOf,
  hasAgent,
} from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { BrokenLink, Facts, HostFacts } from '../cluster/facts.ts';
import { portStateOf } from '../cluster/port-state.ts';
import { flappingLinks } from '../cluster/flaps.ts';
import { manyRetransmits } from '../cluster/retransmits.ts';
import { askForNetwork, type Remedy } from '../finding.ts';
import { describeDeadPorts, findCuttingPorts, listDeadPorts } from './dead-ports.ts';
import type { Occurrence, Fault } from './fault.ts';

/** A link of a large cluster joins thousands of pairs. */
const MAX_EVIDENCE = 6;

export const linkSubject = (link: number): string => `link ${link}`;

/** The addresses in corosync.conf that their node does not have. Our agent reports a missing address itself. */
function listStrangeAddresses({ name, nodeId, observation }: HostFacts, { nodes }: Facts) {
  const own = addressesOf(observation).map(({ address }) => address);
  const isRunning = runsDaemon(observation, 'corosync') === true;
  const isComparable = own.length > 0 && observation.agent.state !== 'known' && (isRunning || !hasAgent(observation));
  if (nodeId === null || !isComparable) return [];
  const { nodelist } = model(parse(clusterConfOf(observation) ?? ''));
  // A name may resolve to another address on that node.
  const isStrange = (address: string): boolean =>
    familyOf(address) !== null && !address.startsWith('127.') && !own.map(plainAddress).includes(plainAddress(address));
  const { addresses = [] } = nodelist.find((node) => node.nodeId === nodeId) ?? {};
  // A node that is stopped may have missed the change of its address, which another finding reports.
  const current = nodes.find((node) => node.nodeId === nodeId)?.addresses.map(({ address }) => address) ?? [];
  return addresses.flatMap(({ address, link }) =>
    isStrange(address) && (isRunning || current.includes(address))
      ? { name, nodeId, link, address, own, downInterface: findDownInterface(observation, address) }
      : [],
  );
}

/** The addresses of a host are those of the interfaces that are up. Its cabling also has the others. */
function findDownInterface({ cabling }: Observation, address: string): string | undefined {
  const { addresses = [], devices = [] } = valueOf(cabling) ?? {};
  const device = addresses.find((own) => own.address === plainAddress(address))?.device;
  return devices.find(({ hasCarrier, name }) => name === device && !hasCarrier)?.name;
}

const nameIn = ({ cluster }: Facts, id: number): string =>
  cluster.nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;

/** `keep`: the advice for a node that should keep its address. */
function describeAddressFix(facts: Facts, nodeId: number, keep: string): Remedy {
  const { nodes, quorum } = facts.cluster;
  const hosts = listAnswering(facts).map(({ observation }) => observation);
  const isOnline = quorum.quorate && nodes.some((node) => node.nodeId === nodeId && node.state !== 'absent');
  if (hosts.some((host) => corosyncMajorOf(host) === 1 || corosyncMajorOf(host) === 2))
    return { text: `${keep} Otherwise correct corosync.conf.` };
  const text = `${keep} Otherwise corosync.conf needs the new address.`;
  if (isOnline || isAgentCluster(facts)) return { text };
  const byHand = hosts.some(isProxmox)
    ? quorum.quorate
      ? CHANGE_ADDRESS_ON_PROXMOX
      : REPLACE_CONF_ON_PROXMOX
    : 'correct /etc/corosync/corosync.conf on every node, and restart Corosync on all of them. If Pacemaker is running, put it into maintenance mode first.';
  return { text, byHand: capitalize(byHand) };
}

/** Says where a link is down, as far as the pairs of members tell. */
function locatePairs(facts: Facts, pairs: readonly BrokenLink[]): { common: string[]; where: string } {
  const size = facts.cluster.nodes.length;
  const ids = (pairs[0]?.nodes ?? []).filter((id) => pairs.every(({ nodes }) => nodes.includes(id)));
  const common = ids.map((id) => nameIn(facts, id));
  const where =
    common.length === 0
      ? `between ${pairs.length === (size * (size - 1)) / 2 ? 'all nodes' : `${pairs.length} pairs of nodes`}`
      : `between ${common.join(' and ')}${common.length === 1 ? ` and ${pairs.length} other nodes` : ''}`;
  return { common, where };
}

/** One finding for each link, because one cable or switch breaks it for many pairs of nodes. */
function findLinksDown(facts: Facts): Occurrence[] {
  const { cluster } = facts;
  const apart = new Set(cluster.apart.map((pair) => pair.join()));
  // The finding of a node that is cut off names the ports that are its cause.
  const told = cluster.nodes.flatMap(({ name, status }) =>
    status.state === 'cut-off' ? findCuttingPorts(facts, [name]) : [],
  );
  const dead = listDeadPorts(cluster).filter(
    ({ link, node }) => !told.some((port) => port.link === link && port.node === node),
  );
  const isTold = ({ link, nodes }: BrokenLink): boolean =>
    told.some((port) => port.link === link && nodes.some((id) => nameIn(facts, id) === port.node));
  const broken = cluster.linksDown.filter((pair) => !isTold(pair));
  return [...new Set([...broken, ...dead].map(({ link }) => link))].map((link) => {
    const pairs = broken.filter((pair) => pair.link === link);
    const ports = dead.filter((port) => port.link === link);
    const faulty = ports.map(({ node }) => node);
    const { common, where } = locatePairs(facts, pairs);
    const hasSuspect = cluster.nodes.some((node) => portStateOf(node, link) === 'suspect');
    const isLocated = faulty.length > 0 && (pairs.length === 0 || !hasSuspect);
    const isLast = pairs.some(({ nodes }) => apart.has(nodes.join()));
    const state = isLocated && common.join() !== faulty.join() ? `is down on ${listed(faulty)}` : `${where} is down`;
    const { evidence, remedy, uplinkCause } = describeDeadPorts(cluster, ports);
    const message = `Link ${link} ${state}${isLast || pairs.length === 0 ? '' : '; the cluster is using another link'}.`;
    return {
      ...(uplinkCause === '' ? { message } : { message: uplinkCause, detail: message }),
      nodes: isLocated ? faulty : common,
      ports,
      links: [link],
      subjects: [linkSubject(link)],
      evidence: [
        ...evidence,
        ...pairs.map(({ nodes: [a, b] }) => ({
          node: nameIn(facts, a),
          text: `No connection to ${nameIn(facts, b)}.`,
        })),
      ].slice(0, MAX_EVIDENCE),
      // Only another link that works proves that both nodes run and have the same key.
      remedy: askForNetwork(
        isLast && evidence.length === 0
          ? 'No link between these nodes works. A node that is paused, is restarting or has a different key causes the same symptoms as a network failure.'
          : isLocated
            ? remedy
            : `Check the network that link ${link} uses between these nodes.`,
      ),
      ...explainLink(facts, link),
    };
  });
}

function findRetransmits(hosts: readonly HostFacts[]): Occurrence[] {
  const readings = hosts.map(({ name, observation }) => ({
    name,
    series: [valueOf(observation.statistics)?.retransmits ?? [], valueOf(observation.retransmits) ?? []],
  }));
  const links = [...new Set(hosts.flatMap(({ observation }) => valueOf(observation.statistics)?.linksInUse ?? []))];
  const isArmed = hosts.some(({ observation }) => valueOf(observation.proxmoxHa)?.isWatchdogArmed === true);
  const detail = [
    ...(links.length === 1 ? [`They travel on link ${links.join()}.`] : []),
    ...(isArmed ? ['A watchdog resets each node whose HA cannot renew its lock for a minute.'] : []),
  ].join(' ');
  return manyRetransmits(readings).map((found) => ({ ...found, detail, links }));
}

function findFlaps(hosts: readonly HostFacts[], facts: Facts): Occurrence[] {
  const ends = hosts.flatMap(({ name, nodeId, observation }) => {
    const log = valueOf(observation.engineLog);
    if (nodeId !== null && log !== null) {
      const links = (valueOf(observation.engine)?.links ?? []).map((link) => ({ ...link, downs: link.failures }));
      // The log of the bundled engine outlasts its counters.
      const pauses = log.pauses.filter(({ atMs }) => clockOf(observation) - atMs <= (log.ageS ?? Infinity) * 1000);
      return { name, nodeId, links, pauses, runsForS: log.ageS, isKnet: false, returnsOf: () => null };
    }
    const { links = [], pauses = [] } = valueOf(observation.statistics) ?? {};
    const returnsOf = (peer: number): number | null => {
      const joins = runningKeysOf(observation).get(`runtime.members.${peer}.join_count`);
      return joins === undefined ? null : Number(joins) - 1;
    };
    return nodeId === null
      ? []
      : { name, nodeId, links, pauses, runsForS: engineAgeOf(observation), isKnet: true, returnsOf };
  });
  return flappingLinks(ends, (id) => nameIn(facts, id));
}

const LINK = {
  check: 'quorum',
  needs: ['statistics'],
  severity: 'warning',
  impact: 'redundancy',
  fix: 'repair',
} as const;

export const LINK_FAULTS: readonly Fault[] = [
  {
    ...LINK,
    id: 'address',
    needs: ['addresses'],
    severity: 'error',
    during: ['files'],
    explains: ['link-down', 'link-flaps'],
    explanation:
      'A node does not have the address that corosync.conf lists for one of its links, or its interface is down.',
    fixSummary:
      "If the node should keep the listed address, assign it to one of its interfaces. Otherwise *Repair* writes the node's new address into `corosync.conf`.",
    find: (hosts, facts) =>
      hosts
        .flatMap((host) => listStrangeAddresses(host, facts))
        .map(({ name, nodeId, link, address, own, downInterface }): Occurrence => {
          const about = { nodes: [name], ports: [{ node: name, link }], links: [link], subjects: [linkSubject(link)] };
          if (downInterface !== undefined)
            return {
              ...about,
              message: `The interface ${downInterface} on ${name} is down, so link ${link} cannot use ${address}.`,
              evidence: [{ node: name, text: `"ip address" lists ${address} on ${downInterface}, which is not up.` }],
              fix: 'diagnosis',
              // The diagnosis knows whether a node must stop before its partition may meet the others.
              remedy: `Bring ${downInterface} up again.`,
            };
          return {
            ...about,
            message: `corosync.conf lists ${address} for ${name} on link ${link}, but ${name} does not have that address.`,
            evidence: [{ node: name, text: `"ip address" lists ${listed(own)}.` }],
            remedy: describeAddressFix(
              facts,
              nodeId,
              `${name} has ${listed(own)}. If the node should keep ${address}, assign that address to one of its interfaces.`,
            ),
          };
        }),
  },
  {
    ...LINK,
    id: 'ring-faulty',
    needs: ['ringFaults'],
    severity: 'error',
    explanation: 'Corosync 1 or 2 has marked one of its redundant rings as faulty.',
    fixSummary:
      'Check the cable and the switch of that network. *Repair* then enables the ring again with `corosync-cfgtool -r`.',
    find: (hosts) =>
      hosts.flatMap(({ name, observation }) =>
        (valueOf(observation.ringFaults) ?? []).map(({ link, fault }) => ({
          message: `Ring ${link} is faulty on ${name}: ${fault}.`,
          nodes: [name],
          links: [link],
          subjects: [linkSubject(link)],
          remedy: {
            text: 'Check the cable and the switch of that network, and then enable the ring again.',
            confirmation: `The network of ring ${link} works again.`,
            steps: [{ node: name, title: 'Enable the faulty rings on all nodes', command: 'corosync-cfgtool -r' }],
          },
        })),
      ),
  },
  {
    ...LINK,
    id: 'retransmits',
    healthCheck: 'too',
    // Messages are delivered in order, so one that never arrives blocks all writes, also that of HA's lock.
    impact: 'service',
    explains: ['watchdog-stalled', 'lrm-dead', 'tree-stale', 'tree-hangs'],
    explanation: 'All nodes are online, but the cluster keeps losing its messages.',
    fixSummary:
      "A link is losing packets, possibly only large ones. Run the [network test](network.md#network-test), and compare the MTU of the link's interfaces and switch ports.",
    fix: 'remedy',
    find: findRetransmits,
  },
  {
    ...LINK,
    id: 'link-down',
    fix: 'diagnosis',
    explanation: 'Two members do not reach each other on one of their links.',
    fixSummary:
      'Check the cable and the switch port that the finding names. The diagnosis [looks for the cause](recovery.md#network-faults) on both nodes and shows the commands that fix it.',
    find: (_hosts, facts) => findLinksDown(facts),
  },
  {
    ...LINK,
    id: 'link-flaps',
    healthCheck: 'too',
    impact: 'advice',
    explanation: 'A link has gone down several times, although no node has restarted or paused.',
    fixSummary:
      "Check the cable, the switch port and the NIC of that link. Once the cause is fixed, *Repair* resets Corosync's counters.",
    fix: 'remedy',
    find: findFlaps,
  },
];
