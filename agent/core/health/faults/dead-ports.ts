/** Words the ports that are down, and finds those that cut a node off. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { ClusterFacts, Facts, NodeFacts } from '../cluster/facts.ts';
import { portStateOf } from '../cluster/port-state.ts';
import type { Port } from '../finding.ts';

export const listDeadPorts = ({ nodes }: Pick<ClusterFacts, 'nodes'>): Port[] =>
  nodes.flatMap(({ name, ports = [] }) =>
    ports.flatMap(({ link, state }) => (state === 'down' ? { node: name, link } : [])),
  );

/**
 * The ports that leave these cut-off nodes without any link to a member. Corosync needs a path between all pairs, so the port of a member
 * may be one of them. Empty unless that explains the absence of each node.
 */
export function findCuttingPorts({ cluster, nodes }: Facts, names: readonly string[]): Port[] {
  const links = [...new Set(nodes.flatMap(({ addresses }) => addresses.map(({ link }) => link)))];
  const members = cluster.nodes.filter(({ state }) => state !== 'absent');
  const listCuts = (node: NodeFacts): Port[] => {
    const isDown = (end: NodeFacts, link: number): boolean => portStateOf(end, link) === 'down';
    const left = links.filter((link) => !isDown(node, link));
    const own = links.flatMap((link) => (left.includes(link) ? [] : { node: node.name, link }));
    const others = members
      .filter((member) => left.every((link) => isDown(member, link)))
      .flatMap(({ name }) => left.map((link) => ({ node: name, link })));
    return left.length === 0 || others.length > 0 ? [...own, ...others] : [];
  };
  const cuts = cluster.nodes.filter(({ name }) => names.includes(name)).map(listCuts);
  if (cuts.some(({ length }) => length === 0)) return [];
  return listDeadPorts(cluster).filter((port) =>
    cuts.flat().some(({ link, node }) => link === port.link && node === port.node),
  );
}

const findStatus = ({ nodes }: ClusterFacts, { link, node }: Port) =>
  nodes.find(({ name }) => name === node)?.ports?.find((port) => port.link === link);

const listNics = (cluster: ClusterFacts, port: Port): readonly string[] => findStatus(cluster, port)?.deadNics ?? [];

/** `eno2 on pve1`, or `link 0 on pve1` where the interface is unknown. */
const namePorts = (cluster: ClusterFacts, ports: readonly Port[]): string =>
  [...Map.groupBy(ports, ({ node }) => node)]
    .map(
      ([node, own]) =>
        `${listed(own.flatMap((port) => (listNics(cluster, port).length > 0 ? listNics(cluster, port) : `link ${port.link}`)))} on ${node}`,
    )
    .join(', and of ');

export function describeDeadPorts(cluster: ClusterFacts, ports: readonly Port[]) {
  const byLink = [...Map.groupBy(ports, ({ link }) => link)].sort(([a], [b]) => a - b);
  const clauses = byLink.map(([link, ends], index) => {
    const names = listed(ends.map(({ node }) => node));
    return `${index === 0 ? 'Link' : 'link'} ${link} is down on ${names}`;
  });
  const empty = ports.flatMap((port) => {
    const { emptyDevice: device, uplinkFault } = findStatus(cluster, port) ?? {};
    return device === undefined || uplinkFault !== undefined ? [] : { ...port, device };
  });
  const uplinks = ports.flatMap(({ link, node }) => {
    const fault = findStatus(cluster, { link, node })?.uplinkFault;
    return fault === undefined ? [] : { ...fault, node };
  });
  const uplinkCause = [...new Set(uplinks.map(({ node, title }) => `${title} on ${node}.`))].join(' ');
  const shut = ports.filter((port) => findStatus(cluster, port)?.isShutDown === true);
  const cabled = ports.filter((port) => !shut.includes(port) && findStatus(cluster, port)?.emptyDevice === undefined);
  const shutNics = shut.map((port) => `${listed(listNics(cluster, port))} on ${port.node}`);
  const isOneNode = ports.length > 1 && ports.every(({ node }) => node === ports[0]?.node);
  const unplugged = cabled.filter((port) => listNics(cluster, port).length > 0);
  const devices = listed([...new Set(empty.map(({ device, node }) => `${device} on ${node}`))]);
  const advice = [
    ...new Set(uplinks.map((fault) => fault.advice)),
    empty.length > 0 &&
      `No NIC is attached to ${devices}. Compare the ports in the network configuration with "ip link": a NIC may have a new name.`,
    shut.length > 0 && `Bring ${listed([...new Set(shutNics)])} up again.`,
    cabled.length > 0 &&
      (unplugged.length === cabled.length
        ? `Check the cable and the switch port of ${namePorts(cluster, cabled)}.`
        : `Check the cable, the switch port and the firewall rules of ${namePorts(cluster, cabled)}.`),
  ];
  const where = isOneNode
    ? `Links ${listed(ports.map(({ link }) => `${link}`))} are down on ${ports[0]?.node}.`
    : `${clauses.join(', and ')}.`;
  return {
    detail: `${uplinkCause} ${where}`.trim(),
    uplinkCause,
    ports,
    links: byLink.map(([link]) => link),
    evidence: [
      ...uplinks.map(({ evidence: text, node }) => ({ node, text })),
      ...empty.map(({ device, link, node }) => ({
        node,
        text: `No NIC is attached to ${device}, which link ${link} uses.`,
      })),
      ...shut.map((port) => ({
        node: port.node,
        text: `"ip link" does not show the flag UP for ${listed(listNics(cluster, port))}, which link ${port.link} uses.`,
      })),
      ...unplugged.map((port) => ({
        node: port.node,
        text: `There is no carrier on ${listed(listNics(cluster, port))}, which link ${port.link} uses.`,
      })),
    ],
    remedy: advice.filter((sentence) => sentence !== false).join(' '),
  };
}
