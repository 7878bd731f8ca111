/** Plans new addresses for the interfaces of a running cluster, with all that has to follow. One plan serves every type of cluster. Pure. */
import { editHostsFile, hasAddress, withAddress } from '../../conf/hosts-file.ts';
import { listed } from '../../conf/named-node.ts';
import { err, ok, type Result } from '../../result.ts';
import type { DependentAnswer } from '../dependents/change.ts';
import { listForeignUses, type ForeignUses } from './address-uses.ts';
import { formatCidr } from './cidr.ts';
import { findDisabledLines } from './edit-interfaces.ts';
import { resolveIpv4 } from './node-network.ts';
import { describeOutcomes } from './outcomes.ts';
import { planLinks, type LinkPlan } from './plan-links.ts';
import { planMoves, type AddressChangeRequest, type KnownCluster, type KnownNode, type Move } from './plan-moves.ts';
import { planStoring, type Storing } from './store-address.ts';

export interface NodePlan {
  readonly node: KnownNode;
  /** Null where the node's interfaces stay as they are. */
  readonly move: (Move & { readonly storing: Storing }) | null;
  /** The new /etc/hosts, if it changes. */
  readonly hosts: string | null;
  /** The name of this node of Proxmox VE resolves to the address, so pmxcfs and the certificate have it. */
  readonly changesNodeAddress: boolean;
}

export interface AddressChangePlan extends LinkPlan, ForeignUses {
  readonly moves: readonly Move[];
  readonly nodes: readonly NodePlan[];
}

/** Updates the text of /etc/hosts. Names, comments and spacing stay as they are. */
const editHosts = (text: string, moves: readonly Move[]): string =>
  editHostsFile(text, (entry) => {
    const move = moves.find(({ from }) => from !== null && hasAddress(entry, from.address));
    return move === undefined ? entry.line : withAddress(entry, move.to.address);
  });

function planNode(node: KnownNode, moves: readonly Move[], { manager }: KnownCluster): Result<NodePlan, string> {
  const { name, network } = node;
  if (network.missingTools.length > 0)
    return err(`${name} is missing ${listed(network.missingTools)}, which the automatic rollback needs.`);
  if (network.hasOpenTrial)
    return err(
      `An earlier change has not ended on ${name}. Wait until it is kept or rolled back, or fix what Health reports about it.`,
    );
  const before = network.hosts?.text ?? '';
  const edited = editHosts(before, moves);
  const hosts = edited === before ? null : edited;
  if (hosts !== null && (hosts.includes('\uFFFD') || network.hosts?.path !== '/etc/hosts'))
    return err(`/etc/hosts on ${name} cannot be edited: it is a symbolic link, or not UTF-8 text.`);
  const move = moves.find((candidate) => candidate.node === node && !candidate.isPresent);
  if (move === undefined) return ok({ node, move: null, hosts, changesNodeAddress: false });
  if (network.hasStagedChanges)
    return err(
      `${name} has pending network changes in /etc/network/interfaces.new. Apply or revert them under System > Network first.`,
    );
  const storing = planStoring(network, move);
  if (!storing.ok) return err(`The network configuration of ${name} cannot be changed safely: ${storing.error}.`);
  const changesNodeAddress = manager === 'proxmox' && resolveIpv4(network, network.hostname) === move.from?.address;
  if (changesNodeAddress && hosts === null)
    return err(
      `${name} resolves its own name through DNS. Proxmox VE expects the name in /etc/hosts: add it there first.`,
    );
  return ok({ node, move: { ...move, storing: storing.value }, hosts, changesNodeAddress });
}

function describeMove({ move, node }: NodePlan): string[] {
  if (move === null) return [];
  const { device, from, gateway, storing, to } = move;
  const change = from === null ? `gets ${formatCidr(to)}` : `changes from ${formatCidr(from)} to ${formatCidr(to)}`;
  const where = storing.kind === 'edit' ? `, in ${storing.before.path}` : '';
  return [`${device} of ${node.name} ${change}${gateway === null ? '' : ` with the gateway ${gateway.to}`}${where}.`];
}

function listOwnAnswers(
  nodes: readonly NodePlan[],
  { isNewLink, link }: LinkPlan,
  { manager }: KnownCluster,
): DependentAnswer[] {
  const answer = (id: string, title: string, verdict: DependentAnswer['verdict'], detail: string): DependentAnswer => ({
    id,
    title,
    verdict,
    detail,
  });
  const on = (has: (plan: NodePlan) => boolean, make: (names: string) => DependentAnswer): DependentAnswer[] => {
    const names = nodes.filter(has).map(({ node }) => node.name);
    return names.length === 0 ? [] : [make(listed(names))];
  };
  const corosync = `Link ${link} ${isNewLink ? 'is added' : 'moves to the new addresses over a temporary link'}.`;
  const oldAddresses = nodes.flatMap(({ move }) => move?.from?.address ?? []);
  const losesAddress = ({ move }: NodePlan): boolean => move !== null && move.from !== null;
  return [
    ...on(
      ({ move }) => move !== null,
      () => answer('interfaces', 'Interfaces', 'follows', nodes.flatMap(describeMove).join(' ')),
    ),
    ...(link === null ? [] : [answer('corosync', 'Corosync', 'follows', corosync)]),
    ...on(
      ({ hosts }) => hosts !== null,
      (names) => answer('hosts', '/etc/hosts', 'follows', `It is updated on ${names}.`),
    ),
    ...on(
      ({ changesNodeAddress }) => changesNodeAddress,
      (names) =>
        answer(
          'proxmox',
          'Proxmox VE',
          'follows',
          `pve-cluster restarts on ${names}, and guests keep running. The self-signed certificate is renewed, so its fingerprint changes.`,
        ),
    ),
    ...on(
      ({ node }) =>
        node.network.mentions.some(
          ({ path, text }) => path.startsWith('/var/lib/pcsd/') && oldAddresses.includes(text),
        ),
      (names) => answer('pcsd', 'pcsd', 'follows', `Its known hosts are updated on ${names}.`),
    ),
    ...on(
      ({ move, node }) => move !== null && move.from?.address === node.network.loginAddress,
      (names) =>
        answer(
          'app',
          'Hosts in this app',
          'follows',
          `The app logs in to ${names} at the new address before the old one is removed, and saves it.`,
        ),
    ),
    ...on(
      ({ move }) => move?.storing.kind === 'manual',
      (names) =>
        answer(
          'manual',
          'Network configuration',
          'warns',
          `The app does not edit the network configuration of ${names}. The last step shows the commands, and waits until you have run them.`,
        ),
    ),
    ...on(
      ({ hosts }) => hosts?.includes('manage_etc_hosts') === true,
      (names) =>
        answer(
          'cloud-init',
          'cloud-init',
          'warns',
          `It rewrites /etc/hosts on ${names} at each boot. Update its template.`,
        ),
    ),
    ...on(
      (plan) => manager === 'proxmox' && losesAddress(plan) && plan.node.network.hasFirewall,
      (names) =>
        answer(
          'pve-firewall',
          'Firewall',
          'warns',
          `The alias local_network follows the address of ${names}. If the firewall blocks the cluster or this app, the change is rolled back.`,
        ),
    ),
    ...on(losesAddress, (names) =>
      answer(
        'outside',
        'Outside the cluster',
        'warns',
        `Update DNS, NFS exports, backup servers, monitoring and API clients that have the old address of ${names}.`,
      ),
    ),
  ];
}

/** The plan refuses until the administrator has commented these out, and they are easily forgotten afterwards. */
function remindOfDisabledLines(moves: readonly Move[]): DependentAnswer[] {
  const places = moves.flatMap(({ from, node, ...move }) => {
    const found = from && findDisabledLines(node.network.interfaces, { ...move, from });
    return found === null ? [] : `${found} on ${node.name}`;
  });
  const detail = `The old address or gateway is commented out in ${places.join('; ')}. If you still need these lines, update and enable them after the change. Then delete the routes and rules that they have created, and run their commands.`;
  return places.length === 0 ? [] : [{ id: 'disabled-lines', title: 'Disabled lines', verdict: 'warns', detail }];
}

/** The ids of the plan's own warnings that leave work for the administrator. */
const FOLLOW_UPS = ['disabled-lines', 'cloud-init', 'outside'];

/** Repeats what is left to do, because the plan is no longer on the screen after the change. */
export const listFollowUps = ({ followUps }: Pick<AddressChangePlan, 'followUps'>): string[] =>
  followUps.length === 0 ? [] : ['Some work is left.', ...followUps];

/** The error is a sentence. A use of an old address that blocks the change is no error: the plan lists it. */
export function planAddressChange(
  cluster: KnownCluster,
  request: AddressChangeRequest,
): Result<AddressChangePlan, string> {
  const moves = planMoves(cluster.nodes, request);
  if (!moves.ok) return moves;
  const links = planLinks(cluster, moves.value);
  if (!links.ok) return links;
  const planned = cluster.nodes.map((node) => planNode(node, moves.value, cluster));
  const errors = planned.flatMap((own) => (own.ok ? [] : own.error));
  if (errors.length > 0) return err(errors.join(' '));
  const nodes = planned.flatMap((own) => (own.ok ? own.value : []));
  const storingOn = (node: KnownNode) => nodes.find((plan) => plan.node === node)?.move?.storing;
  const own = [...listOwnAnswers(nodes, links.value, cluster), ...remindOfDisabledLines(moves.value)];
  const foreign = listForeignUses({ ...cluster, ...links.value, moves: moves.value }, storingOn);
  // The general warnings come after those that name something.
  const { follows = [], warns: warnings = [] } = Object.groupBy(own, ({ verdict }) => verdict);
  const reminders = warnings.flatMap(({ detail, id, title }) => (FOLLOW_UPS.includes(id) ? `${title}: ${detail}` : []));
  return ok({
    ...links.value,
    moves: moves.value,
    nodes,
    uses: [...follows, ...foreign.uses, ...warnings, ...describeOutcomes({ ...cluster, moves: moves.value })],
    confirmations: foreign.confirmations,
    followUps: [...foreign.followUps, ...reminders],
  });
}
