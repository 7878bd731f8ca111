/** Faults of the networks under the links: their number, their MTU, and what else uses their NICs. */
import { familyOf, networkOf, plainAddress } from '../../conf/address.ts';
import { isInNetwork, listNetworks, type Transfers } from '../../conf/datacenter.ts';
import { bundledLinks, cmapOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { addressesOf, hasAgent, isProxmox, usesBundledEngine } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { NetworkInterface } from '../observation/on-demand.ts';
import type { InterfaceAddress } from '../../tool-output/machine-questions.ts';
import { onNodes, type Occurrence } from './fault.ts';
import { linkSubject } from './links.ts';
import { confOf, confTextOf, lookUp, onDemand, withEvidence, type Hosts } from './on-demand.ts';

const USUAL_MTU = 1500;
/** knet's headers and padding take less, in bytes. */
const OVERHEAD = 200;
/** Both engines begin with packets below this size, until they have measured the path. Bytes. */
const FIRST_MTU = 600;

const linksOf = ({ nodes }: Facts): number[] =>
  [...new Set(nodes.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].sort((a, b) => a - b);

const addressOf = ({ nodes }: Facts, id: number | null, link: number): string | undefined =>
  nodes.find(({ nodeId }) => nodeId === id)?.addresses.find((own) => own.link === link)?.address;

const ipOf = (host: HostFacts, word: string): string => plainAddress(lookUp(host, word)?.[0] ?? word);

function findInterface({ observation }: HostFacts, matches: (own: InterfaceAddress) => boolean) {
  const own = addressesOf(observation).find(matches);
  return valueOf(observation.interfaces)?.find(({ name }) => name === own?.interface);
}

function interfaceOf(facts: Facts, host: HostFacts, link: number): NetworkInterface | undefined {
  const ip = ipOf(host, addressOf(facts, host.nodeId, link) ?? '');
  return findInterface(host, ({ address }) => plainAddress(address) === ip);
}

/** The interface in whose subnet an address or a network lies. */
function interfaceFor(host: HostFacts, target: string): NetworkInterface | undefined {
  const [word = '', bits] = target.split('/');
  const ip = ipOf(host, word);
  return findInterface(host, ({ address, prefix }) => {
    const length = bits === undefined ? prefix : Number(bits);
    return familyOf(ip) === familyOf(address) && networkOf(ip, length) === networkOf(address, length);
  });
}

const commonCard = (one?: NetworkInterface, other?: NetworkInterface): string | undefined =>
  one?.cards.find((card) => other?.cards.includes(card));

const MTU_REMEDY = 'Set the same MTU on all interfaces and switch ports of that link.';

function findDifferingMtus(hosts: Hosts, facts: Facts, link: number): Occurrence | null {
  const ends = hosts.flatMap((host) => {
    const own = interfaceOf(facts, host, link);
    return own === undefined || own.mtu === null
      ? []
      : { node: host.name, nodeId: host.nodeId, card: own.name, mtu: own.mtu };
  });
  const groups = [...Map.groupBy(ends, ({ mtu }) => mtu)].sort((a, b) => a[1].length - b[1].length || b[0] - a[0]);
  if (groups.length < 2) return null;
  // The switch may not carry the larger packets of the majority.
  const losesLarge = hosts.some(({ observation }) =>
    (valueOf(observation.pings) ?? []).some(({ address, passes }) =>
      groups.at(-1)?.[1].some(({ nodeId }) => passes === 'small' && address === addressOf(facts, nodeId, link)),
    ),
  );
  const usual = losesLarge ? Math.min(...groups.map(([mtu]) => mtu)) : groups.at(-1)?.[0];
  const sizes = listed(groups.map(([mtu, some]) => `${mtu} on ${listed(some.map(({ node }) => node))}`));
  return {
    message: `The MTU of link ${link} differs: ${sizes}.`,
    subjects: [linkSubject(link)],
    links: [link],
    nodes: groups.slice(0, -1).flatMap(([, some]) => some.map(({ node }) => node)),
    evidence: groups.flatMap(([, some]) =>
      some.map(({ card, mtu, node }) => ({ node, text: `${card} has MTU ${mtu}.` })),
    ),
    remedy: {
      text: `${MTU_REMEDY} These steps choose ${usual}, which also affects other traffic on the interface. Put the value into the network configuration too.`,
      steps: ends.flatMap(({ card, mtu, node }) =>
        mtu === usual
          ? []
          : { node, title: `Set the MTU of ${card}`, command: `ip link set ${quote(card)} mtu ${usual}` },
      ),
      isManual: true,
      isTemporary: true,
    },
  };
}

/** Pings show it at once. An engine notices it only at its next measurement, which may be minutes away. */
function findLostLargePackets(hosts: Hosts, facts: Facts, link: number): Occurrence | [] {
  const ways = hosts.flatMap((host) =>
    facts.nodes.flatMap(({ name: to, nodeId }) => {
      const { engine, pings, statistics } = host.observation;
      const pinged = valueOf(pings)?.find(({ address }) => address === addressOf(facts, nodeId, link));
      const way = (text: string) => [{ ends: [host.name, to], evidence: { node: host.name, text } }];
      if (pinged?.passes === 'small') return way(`${to} answers small pings, but not pings of ${pinged.bytes} bytes.`);
      const measured = (usesBundledEngine(host.observation) ? valueOf(engine) : valueOf(statistics))?.links;
      const found = measured?.find((path) => path.peer === nodeId && path.link === link)?.mtu ?? 0;
      const own = interfaceOf(facts, host, link)?.mtu ?? 0;
      if (pinged?.passes === 'all' || found <= FIRST_MTU || found >= Math.min(own, USUAL_MTU) - OVERHEAD) return [];
      return way(
        `The cluster engine reports a path MTU of only ${found} bytes to ${to}, but the interface has MTU ${own}.`,
      );
    }),
  );
  if (ways.length === 0) return [];
  const common = (ways[0]?.ends ?? []).filter((name) => ways.every(({ ends }) => ends.includes(name)));
  const where = common.length === 0 ? '' : ` ${common.length === 1 ? 'of' : 'between'} ${listed(common)}`;
  const message = `Link ${link}${where} drops large packets but not small ones.`;
  return {
    message,
    detail: 'All nodes may stay online while writes hang.',
    links: [link],
    nodes: common,
    evidence: ways.map(({ evidence }) => evidence),
    remedy: `${MTU_REMEDY} If a switch cannot carry larger packets, set ${USUAL_MTU} on all nodes.`,
  };
}

interface Use {
  readonly through: NetworkInterface | undefined;
  readonly what: string;
}

/** In passive mode knet sends over the link with the highest priority, and of equal ones over the first (corosync.conf(5)). */
function preferredLink(host: HostFacts): number | null {
  if ((cmapOf(confTextOf(host)).get('totem.link_mode') ?? 'passive') !== 'passive') return null;
  return bundledLinks(confOf(host), 'knet').toSorted((a, b) => b.priority - a.priority)[0]?.link ?? null;
}

/** Finds the links whose NIC has one of these uses, on nodes that do not prefer a free one. */
function findSharing(
  hosts: Hosts,
  facts: Facts,
  load: string,
  usesOf: (host: HostFacts) => readonly Use[],
): Occurrence[] {
  const links = linksOf(facts);
  const sharing = hosts.flatMap((host) => {
    const shared = links.flatMap((link) => {
      const own = interfaceOf(facts, host, link);
      const uses = usesOf(host).filter(({ through }) => commonCard(own, through) !== undefined);
      const what = listed([...new Set(uses.map((use) => use.what))].slice(0, 3));
      return uses.length === 0
        ? []
        : { link, text: `${commonCard(own, uses[0]?.through)} carries link ${link} as well as ${what}.` };
    });
    const preferred = preferredLink(host);
    const isSpared = preferred !== null && links.includes(preferred) && !shared.some(({ link }) => link === preferred);
    return isSpared || shared.length === 0 ? [] : { name: host.name, shared };
  });
  const lacksFreeLink = sharing.some(({ shared }) => shared.length === links.length);
  const free = links.find((link) => !sharing.some(({ shared }) => shared.some((own) => own.link === link)));
  const harm = lacksFreeLink
    ? 'The competing traffic delays cluster traffic, and nodes may drop out of the cluster.'
    : 'At least one other cluster link is not affected by the load on the shared NIC.';
  return onNodes(sharing, (names) => ({
    message: `Cluster traffic shares a NIC with ${load} on ${names}.`,
    detail: harm,
    severity: lacksFreeLink ? 'warning' : 'info',
    evidence: sharing.flatMap(({ name, shared }) => shared.map(({ text }) => ({ node: name, text }))),
    remedy: lacksFreeLink
      ? {
          text: 'Add a link on a dedicated NIC, and give it the highest knet_link_priority.',
          action: { kind: 'add-link' },
        }
      : {
          text: `Give ${free === undefined ? 'a link on a dedicated NIC' : `link ${free}`} the highest knet_link_priority, with link_mode passive.`,
          action: { kind: 'edit-conf' },
        },
  }));
}

function storageUses(host: HostFacts): Use[] {
  const { interfaces, treeSettings } = host.observation;
  const storages = isProxmox(host.observation) ? (valueOf(treeSettings)?.storages ?? []) : [];
  return [
    ...(valueOf(interfaces) ?? []).flatMap((through) => through.storage.map((what) => ({ through, what }))),
    ...storages.map(({ address, name }) => ({ through: interfaceFor(host, address), what: `${name} (${address})` })),
  ];
}

/** The app observes them all the time. A command has only the migration setting, from its health check. */
function transfersOf({ observation }: HostFacts): Partial<Transfers> {
  const checked = valueOf(observation.treeSettings);
  return { ...valueOf(observation.transfers), ...(checked && { migration: checked.migration }) };
}

function migrationNetwork(host: HostFacts): string | null {
  const { migration } = transfersOf(host);
  return migration?.ok === true ? migration.value.network : null;
}

/** Without a network in datacenter.cfg our nodes migrate over their first link, and Proxmox VE over the network of the node's name. */
function migrationUses(facts: Facts, host: HostFacts): Use[] {
  const network = migrationNetwork(host);
  if (network !== null) return [{ through: interfaceFor(host, network), what: `the migration network ${network}` }];
  if (!valueOf(host.observation.treeSettings)?.guests) return [];
  const through = isProxmox(host.observation)
    ? interfaceFor(host, host.name)
    : interfaceOf(facts, host, linksOf(facts)[0] ?? 0);
  return [{ through, what: 'guest migration' }];
}

/** Each node reads the setting at its own time, so a network counts only on the nodes that have seen it. */
function findMissingNetworks(hosts: Hosts): Occurrence[] {
  const missing = hosts.flatMap((host) => {
    const own = addressesOf(host.observation);
    return listNetworks(transfersOf(host), isProxmox(host.observation))
      .filter(({ cidr }) => own.length > 0 && !own.some(({ address }) => isInNetwork(address, cidr)))
      .map((network) => ({ ...network, name: host.name }));
  });
  return [...Map.groupBy(missing, ({ cidr, key }) => `${key} ${cidr}`).values()].flatMap((same) => {
    const { cidr, key } = same[0] ?? {};
    return onNodes(same, (names) => ({
      message: `Guest data cannot be ${key === 'migration' ? 'migrated' : 'replicated'} to ${names}: no address in the ${key} network ${cidr} is configured there.`,
      remedy: `Assign every node an address in that network, or change "${key}:" in /etc/pve/datacenter.cfg.`,
    }));
  });
}

/** Finds before the next migration, which HA may begin at night, what would refuse it. */
function findMigrationSetting(hosts: Hosts): Occurrence | Occurrence[] {
  const settings = hosts.flatMap((host) => (hasAgent(host.observation) ? (transfersOf(host).migration ?? []) : []));
  const remedy =
    'In /etc/pve/datacenter.cfg, write "migration: secure", followed by ",network=" and a network if it has its own.';
  const wrong = settings.find((setting) => !setting.ok);
  if (wrong !== undefined) return { message: `Guest data cannot be migrated: ${wrong.error}.`, remedy };
  const missing = findMissingNetworks(hosts);
  const message = 'The insecure migration setting in datacenter.cfg has no effect: the data is sent over SSH.';
  if (missing.length === 0 && settings.some((setting) => setting.ok && setting.value.isInsecure))
    return { message, severity: 'info', remedy };
  return missing;
}

function findSingleLink(hosts: Hosts, facts: Facts): Occurrence | Occurrence[] {
  const links = linksOf(facts);
  const isListKnown = hosts.every(({ observation }) => valueOf(observation.partial)?.hasAllLinks !== false);
  if (links.length === 0 || facts.nodes.length < 2 || !isListKnown) return [];
  const remedy = { text: 'Add a link that uses a different NIC and switch.', action: { kind: 'add-link' } } as const;
  if (links.length === 1) {
    const evidence = [{ node: facts.cluster.reporter.name, text: `corosync.conf defines only link ${links[0]}.` }];
    const message = 'The cluster has only one link: if that network fails, all nodes lose contact with each other.';
    return { message, evidence, remedy };
  }
  const describeNic = (host: HostFacts): string | false => {
    const cards = links.map((link) => interfaceOf(facts, host, link)?.cards.join());
    return cards.every((card) => card === cards[0] && card?.includes(',') === false) && `All links use ${cards[0]}.`;
  };
  return withEvidence(hosts, describeNic, (names) => ({
    message: `All links of ${names} use the same NIC, so they fail together.`,
    remedy,
  }));
}

const NETWORK = { check: 'quorum', needs: ['interfaces'] } as const;

export const NETWORK_FAULTS = onDemand(NETWORK, {
  mtu: {
    explanation: 'The MTUs on a link differ, or the link drops large packets.',
    fixSummary:
      'Set the same MTU on all interfaces and switch ports of that link. If a switch cannot carry larger packets, use 1500 on all nodes.',
    find: (hosts, facts) =>
      linksOf(facts).flatMap(
        (link) => findDifferingMtus(hosts, facts, link) ?? findLostLargePackets(hosts, facts, link),
      ),
  },
  // The network test reports these two: network/rules.ts.
  latency: {
    explanation: 'Packets between the nodes are delayed, or pass a router.',
    fixSummary:
      'Give the cluster a network that no other traffic loads, with all nodes in one subnet. See [Move Corosync to another network](guides/move-network.md).',
  },
  'network-untested': {
    impact: 'unknown',
    explanation: 'The network test could not measure a host or a path.',
    fixSummary:
      'Fix the reason that the finding gives, such as a missing connection to the host or a blocked test port, and run the test again.',
  },
  storage: {
    explanation: 'Cluster traffic shares a NIC with NFS, iSCSI, Ceph, SMB or NVMe/TCP.',
    fixSummary: '[Add a link](guides/add-link.md) on a dedicated NIC, and give it the highest `knet_link_priority`.',
    find: (hosts, facts) => findSharing(hosts, facts, 'storage', storageUses),
  },
  migration: {
    explanation: 'Cluster traffic shares a NIC with migration.',
    fixSummary: '[Add a link](guides/add-link.md) on a dedicated NIC, and give it the highest `knet_link_priority`.',
    // One NIC for all is how a cluster begins, so only a network that somebody chose for migration is worth a warning.
    find: (hosts, facts) =>
      findSharing(hosts, facts, 'migration', (host) => migrationUses(facts, host)).map((found) =>
        hosts.some((host) => migrationNetwork(host) !== null) ? found : { ...found, severity: 'info' },
      ),
  },
  'migration-setting': {
    check: 'management',
    needs: [],
    healthCheck: 'too',
    during: ['files'],
    impact: 'redundancy',
    explanation:
      'The migration setting in datacenter.cfg is invalid, or a node has no address in the migration or replication network.',
    fixSummary:
      'Correct the line `migration:` or `replication:` in `/etc/pve/datacenter.cfg`, or give every node an address in its network.',
    find: findMigrationSetting,
  },
  'one-link': {
    needs: [],
    severity: 'info',
    explanation: 'There is one link, or all links use one NIC.',
    fixSummary: '[Add a link](guides/add-link.md) that uses another NIC and another switch.',
    find: findSingleLink,
  },
});
