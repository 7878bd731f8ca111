/** Rules for the networks under the links: their number, their MTU, their losses, and what else uses their cards. */
import { familyOf, networkOf, plainAddress } from '../../conf/address.ts';
import { isInNetwork } from '../../conf/datacenter.ts';
import { bundledLinks, cmapOf, model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { flappingLinks } from '../cluster/flaps.ts';
import { manyRetransmits } from '../cluster/retransmits.ts';
import { finding, type Evidence, type Finding } from '../finding.ts';
import { nameIn, type CheckupFacts, type CheckupRule, type Examination, type NetworkInterface } from './facts.ts';

const MAX_EVIDENCE = 6;
const USUAL_MTU = 1500;
/** knet's headers and padding take less, in bytes. */
const OVERHEAD = 200;
/** Both engines begin with packets below this size, until they have measured the path. Bytes. */
const FIRST_MTU = 600;

const linksOf = ({ members }: CheckupFacts): number[] =>
  [...new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].sort((a, b) => a - b);

const addressOf = ({ members }: CheckupFacts, id: number, link: number): string | undefined =>
  members.find(({ nodeId }) => nodeId === id)?.addresses.find((one) => one.link === link)?.address;

const ipOf = ({ resolved }: Examination, word: string): string => plainAddress(resolved.get(word)?.[0] ?? word);

function interfaceOf(facts: CheckupFacts, node: Examination, link: number): NetworkInterface | undefined {
  const ip = ipOf(node, addressOf(facts, node.nodeId, link) ?? '');
  return node.interfaces.find(({ addresses }) => addresses.some(({ address }) => plainAddress(address) === ip));
}

/** The interface in whose subnet an address or a network lies. */
function interfaceFor(node: Examination, target: string): NetworkInterface | undefined {
  const [word = '', bits] = target.split('/');
  const ip = ipOf(node, word);
  return node.interfaces.find(({ addresses }) =>
    addresses.some(({ address, prefix }) => {
      const length = bits === undefined ? prefix : Number(bits);
      return familyOf(ip) === familyOf(address) && networkOf(ip, length) === networkOf(address, length);
    }),
  );
}

const commonCard = (one?: NetworkInterface, other?: NetworkInterface): string | undefined =>
  one?.cards.find((card) => other?.cards.includes(card));

const MTU_REMEDY = 'Set the same MTU on all interfaces and switch ports of that link.';

function differingMtus(facts: CheckupFacts, link: number): Finding[] {
  const ends = facts.examined.flatMap((node) => {
    const own = interfaceOf(facts, node, link);
    return own === undefined || own.mtu === null ? [] : { node: node.name, card: own.name, mtu: own.mtu };
  });
  const groups = [...Map.groupBy(ends, ({ mtu }) => mtu)].sort((a, b) => a[1].length - b[1].length || b[0] - a[0]);
  if (groups.length < 2) return [];
  const sizes = listed(groups.map(([mtu, some]) => `${mtu} on ${listed(some.map(({ node }) => node))}`));
  const odd = groups.flatMap(([, some]) => some);
  return [
    finding('mtu', 'warning', `The MTU of link ${link} differs: ${sizes}.`, {
      nodes: groups.slice(0, -1).flatMap(([, some]) => some.map(({ node }) => node)),
      evidence: odd.slice(0, MAX_EVIDENCE).map(({ card, mtu, node }) => ({ node, text: `${card} has MTU ${mtu}.` })),
      remedy: MTU_REMEDY,
    }),
  ];
}

/** Pings show it at once. An engine notices it only at its next measurement, which may be minutes away. */
function lostLargePackets(facts: CheckupFacts, link: number): Finding[] {
  const ways = facts.examined.flatMap((node) =>
    facts.members.flatMap(({ name: to, nodeId }) => {
      const pinged = node.paths.find(({ address }) => address === addressOf(facts, nodeId, link));
      const way = (text: string) => [{ ends: [node.name, to], evidence: { node: node.name, text } }];
      if (pinged?.passes === 'small') return way(`${to} answers small pings, but not pings of ${pinged.bytes} bytes.`);
      const found = node.links.find((one) => one.peer === nodeId && one.link === link)?.mtu ?? 0;
      const own = interfaceOf(facts, node, link)?.mtu ?? 0;
      const isSmall = pinged?.passes !== 'all' && found > FIRST_MTU && found < Math.min(own, USUAL_MTU) - OVERHEAD;
      return isSmall
        ? way(
            `The cluster engine reports a path MTU of only ${found} bytes to ${to}, but the interface has MTU ${own}.`,
          )
        : [];
    }),
  );
  if (ways.length === 0) return [];
  const common = (ways[0]?.ends ?? []).filter((name) => ways.every(({ ends }) => ends.includes(name)));
  const where = common.length === 0 ? '' : ` ${common.length === 1 ? 'of' : 'between'} ${listed(common)}`;
  const message = `Link ${link}${where} drops large packets but not small ones. All nodes may stay online while writes hang.`;
  const evidence = ways.slice(0, MAX_EVIDENCE).map((one) => one.evidence);
  return [finding('mtu', 'warning', message, { nodes: common, evidence, remedy: MTU_REMEDY })];
}

const mtus: CheckupRule = (facts) =>
  linksOf(facts).flatMap((link) => {
    const differing = differingMtus(facts, link);
    return differing.length > 0 ? differing : lostLargePackets(facts, link);
  });

const retransmits: CheckupRule = ({ examined, live }) =>
  live.some(({ id }) => id === 'retransmits') ? [] : manyRetransmits(examined);

/** The log of the bundled engine outlasts its counters. */
const pausesSinceStart = ({ nowMs, pauses, runsForS }: Examination): Examination['pauses'] =>
  pauses.filter(({ atMs }) => runsForS === null || nowMs - atMs <= runsForS * 1000);

/** The live view finds them on hosts without our agent. */
const flaps: CheckupRule = (facts) =>
  flappingLinks(
    facts.examined
      .filter(({ hasAgent }) => hasAgent)
      .map((node) => ({ ...node, pauses: pausesSinceStart(node), returnsOf: () => null })),
    (id) => nameIn(facts, id),
  );

interface Use {
  readonly through: NetworkInterface | undefined;
  readonly what: string;
}

/** In passive mode knet sends over the link with the highest priority, and of equal ones over the first (corosync.conf(5)). */
function preferredLink({ conf }: Examination): number | null {
  const document = parse(conf ?? '');
  if ((cmapOf(document).get('totem.link_mode') ?? 'passive') !== 'passive') return null;
  return bundledLinks(model(document), 'knet').toSorted((a, b) => b.priority - a.priority)[0]?.link ?? null;
}

/** The links whose card has one of these uses, on nodes that do not prefer a free one. `everywhere`: some node has no free link. */
function sharing(facts: CheckupFacts, usesOf: (node: Examination) => readonly Use[]) {
  const links = linksOf(facts);
  const cases = facts.examined.flatMap((node) => {
    const shared = links.flatMap((link) => {
      const own = interfaceOf(facts, node, link);
      const uses = usesOf(node).filter(({ through }) => commonCard(own, through) !== undefined);
      if (uses.length === 0) return [];
      const what = listed([...new Set(uses.map((one) => one.what))].slice(0, 3));
      const text = `${commonCard(own, uses[0]?.through)} carries link ${link} as well as ${what}.`;
      return { link, evidence: { node: node.name, text } satisfies Evidence };
    });
    const preferred = preferredLink(node);
    const isSpared = preferred !== null && links.includes(preferred) && !shared.some(({ link }) => link === preferred);
    return isSpared ? [] : shared;
  });
  const byNode = Map.groupBy(cases, ({ evidence }) => evidence.node);
  return {
    nodes: [...byNode.keys()],
    evidence: cases.slice(0, MAX_EVIDENCE).map(({ evidence }) => evidence),
    everywhere: [...byNode.values()].some(({ length }) => length === links.length),
  };
}

const OWN_CARD = { text: 'Add a link on a dedicated NIC.', action: { kind: 'add-link' } } as const;

function sharedWith(id: string, load: string, isWarning: boolean, shared: ReturnType<typeof sharing>): Finding[] {
  const { everywhere, evidence, nodes } = shared;
  if (nodes.length === 0) return [];
  const harm = everywhere
    ? 'The competing traffic delays cluster traffic, and nodes may drop out of the cluster.'
    : 'At least one other cluster link is not affected by the load on the shared NIC.';
  const message = `Cluster traffic shares a NIC with ${load} on ${listed(nodes)}. ${harm}`;
  const remedy = everywhere ? OWN_CARD : 'Give that link the highest knet_link_priority.';
  return [finding(id, everywhere && isWarning ? 'warning' : 'info', message, { nodes, evidence, remedy })];
}

const storageUses = (node: Examination): Use[] => [
  ...node.interfaces.flatMap((through) => through.storage.map((what) => ({ through, what }))),
  ...(node.proxmox?.storages ?? []).map(({ address, name }) => ({
    through: interfaceFor(node, address),
    what: `${name} (${address})`,
  })),
];

const sharedWithStorage: CheckupRule = (facts) => sharedWith('storage', 'storage', true, sharing(facts, storageUses));

const migrationNetwork = ({ migration }: Examination): string | null => (migration.ok ? migration.value.network : null);

/** Without a network in datacenter.cfg our nodes migrate over their first link, and Proxmox VE over the network of the node's name. */
function migrationUses(facts: CheckupFacts, node: Examination): Use[] {
  const network = migrationNetwork(node);
  if (network !== null) return [{ through: interfaceFor(node, network), what: `the migration network ${network}` }];
  if (node.guests === 0) return [];
  const through =
    node.proxmox === null ? interfaceOf(facts, node, linksOf(facts)[0] ?? 0) : interfaceFor(node, node.name);
  return [{ through, what: 'guest migration' }];
}

/** One card for all is how a cluster begins, so only a network that somebody chose for migration is worth a warning. */
const sharedWithMigration: CheckupRule = (facts) => {
  const isChosen = facts.examined.some((node) => migrationNetwork(node) !== null);
  return sharedWith(
    'migration',
    'migration',
    isChosen,
    sharing(facts, (node) => migrationUses(facts, node)),
  );
};

/** Finds before the next migration, which HA may begin at night, what would refuse it. */
const migrationSetting: CheckupRule = ({ examined }) => {
  const own = examined.filter(({ hasAgent }) => hasAgent);
  const remedy = 'Change "migration:" in /etc/pve/datacenter.cfg.';
  const [wrong] = own.flatMap(({ migration }) => (migration.ok ? [] : migration.error));
  if (wrong !== undefined)
    return [finding('migration-setting', 'warning', `Guest data cannot be migrated: ${wrong}.`, { remedy })];
  const network = own.map(migrationNetwork).find((one) => one !== null);
  const isOutside = ({ interfaces }: Examination): boolean =>
    network !== undefined &&
    interfaces.length > 0 &&
    !interfaces.some(({ addresses }) => addresses.some(({ address }) => isInNetwork(address, network)));
  const nodes = own.filter(isOutside).map(({ name }) => name);
  if (nodes.length > 0) {
    const message = `Guest data cannot be migrated to ${listed(nodes)}: no address in the migration network ${network} is configured there.`;
    const details = {
      nodes,
      remedy: 'Assign every node an address in that network, or change "migration:" in /etc/pve/datacenter.cfg.',
    };
    return [finding('migration-setting', 'warning', message, details)];
  }
  if (!own.some(({ migration }) => migration.ok && migration.value.isInsecure)) return [];
  const message = 'The insecure migration setting in datacenter.cfg has no effect: the data is sent over SSH.';
  return [finding('migration-setting', 'info', message, { remedy })];
};

const oneLink: CheckupRule = (facts) => {
  const [first, ...others] = linksOf(facts);
  if (first === undefined || facts.members.length < 2) return [];
  const remedy = { text: 'Add a link that uses a different NIC and switch.', action: { kind: 'add-link' } } as const;
  if (others.length === 0) {
    const node = facts.examined[0]?.name ?? facts.members[0]?.name ?? '';
    const evidence = [{ node, text: `corosync.conf defines only link ${first}.` }];
    const message = 'The cluster has only one link: if that network fails, all nodes lose contact with each other.';
    return [finding('one-link', 'info', message, { evidence, remedy })];
  }
  const evidence = facts.examined.flatMap((node) => {
    const cards = [first, ...others].map((link) => interfaceOf(facts, node, link)?.cards.join());
    const isOne = cards.every((card) => card !== undefined && card === cards[0] && !card.includes(','));
    return isOne ? { node: node.name, text: `All links use ${cards[0]}.` } : [];
  });
  const nodes = evidence.map(({ node }) => node);
  const message = `All links of ${listed(nodes)} use the same NIC, so they fail together.`;
  return nodes.length === 0 ? [] : [finding('one-link', 'info', message, { nodes, evidence, remedy })];
};

export const NETWORK_RULES = [
  mtus,
  retransmits,
  flaps,
  sharedWithStorage,
  sharedWithMigration,
  migrationSetting,
  oneLink,
];
