/** Judges the files that have an old address, its host name, or an address in a subnet that the nodes leave. Pure. */
import { broadcastOf, isPlainIpv4 } from '../../../conf/address.ts';
import { contains, formatCidr, subnetOf } from '../cidr.ts';
import type { Mention } from '../node-network.ts';
import type { KnownNode } from '../plan-moves.ts';
import { findMove, findReach, isLeftBehind, isOldAddress, type MovingCluster } from '../reach.ts';
import * as RULES from './rules.ts';
import type { Rule, Use } from './rules.ts';

const GUEST_FILE = /^\/etc\/pve\/nodes\/[^/]+\/(?:qemu-server|lxc)\/(\d+)\.conf$/;
const STORAGE_TABLE = /^\/etc\/(pve\/storage\.cfg|fstab)$/;

/** The first rule that matches a path applies. Null is for a file that has no effect, or that another part of the plan covers. */
const FILE_RULES: readonly (readonly [RegExp, Rule | null])[] = [
  [/(\.(bak|old|orig|save|dpkg-\w+|rpm\w+|ringmaster)|~|-)$|known_hosts|authorized_keys|^\/etc\/issue$/, null],
  [/^\/etc\/(corosync|pve)\/corosync\.conf|^\/etc\/pve\/ringmaster|^\/var\/lib\/pcsd\//, null],
  [/^\/etc\/(hosts|resolv\.conf|pve\/datacenter\.cfg)$/, null],
  [/^\/etc\/(pve\/ceph\.conf|ceph\/|pve\/priv\/ceph\/)/, RULES.CEPH],
  [/^\/etc\/(pve\/sdn\/|network\/interfaces\.d\/sdn$|frr\/)/, RULES.SDN],
  [STORAGE_TABLE, RULES.STORAGE],
  [/^\/etc\/(auto\.|systemd\/system\/[^/]+\.mount$)|^\/(etc|var\/lib)\/iscsi\/nodes\//, RULES.STORAGE],
  [/^\/etc\/drbd|^\/var\/lib\/(linstor\.d|glusterd)\//, RULES.REPLICATED_STORAGE],
  [/^\/etc\/default\/pveproxy$/, RULES.PVEPROXY],
  [/\.fw$|^\/etc\/(nftables|iptables|firewalld|ufw|hosts\.(allow|deny))/, RULES.FIREWALL],
  [/^\/etc\/exports/, RULES.EXPORTS],
  [GUEST_FILE, RULES.GUESTS],
];

/** The address stays behind in an old subnet, or its range has the old address of a node and not the new one. */
function isAffected(cluster: MovingCluster, node: KnownNode, { prefix, text: address }: Mention): boolean {
  if (!isPlainIpv4(address)) return false;
  const range = { address, prefix: prefix ?? 32 };
  const inside = cluster.moves.filter(({ from }) => from !== null && contains(range, from.address));
  if (inside.some(({ to }) => !contains(range, to.address))) return true;
  const isWideRange = inside.length > 0 && subnetOf(range) === formatCidr(range);
  return !isWideRange && isLeftBehind(findReach(cluster, node, address));
}

/** The edit of a file changes only the node's own settings, and not a subnet or another node's address in a route or a rule. */
function isOwnSetting(cluster: MovingCluster, node: KnownNode, { prefix, text }: Mention): boolean {
  const { addresses, nameServers } = node.network;
  const { from = null, gateway } = findMove(cluster, node) ?? {};
  const derived = from === null ? [] : [subnetOf(from).replace(/\/.*/, ''), broadcastOf(from.address, from.prefix)];
  return (
    [...addresses.map(({ address }) => address), ...nameServers, gateway?.from].includes(text) ||
    (prefix === null && derived.includes(text))
  );
}

/**
 * `edited`: the files of the node's network configuration that the change takes care of. `namedServers`: the addresses of the storage
 * servers, which the plan names by what uses them.
 */
export function listFileUses(
  cluster: MovingCluster,
  node: KnownNode,
  edited: readonly string[],
  namedServers: readonly string[],
): Use[] {
  return node.network.mentions.flatMap((mention): Use[] => {
    const { path, prefix, text } = mention;
    // The search prints only those host names that belong to an old address.
    const isOld = isOldAddress(cluster, text) || /[a-z]/i.test(text);
    const [, found = RULES.OTHER_FILE] = FILE_RULES.find(([pattern]) => pattern.test(path)) ?? [];
    if (found === null || !(isOld || isAffected(cluster, node, mention))) return [];
    if (edited.includes(path) && isOwnSetting(cluster, node, mention)) return [];
    if (STORAGE_TABLE.test(path) && namedServers.includes(text)) return [];
    // A router can still connect a neighbor that stays behind. Ceph needs its daemons in the networks that it names.
    const rule = found.verdict === 'refuses' && !isOld && found !== RULES.CEPH ? RULES.OTHER_FILE : found;
    const vmid = GUEST_FILE.exec(path)?.[1];
    const name = vmid === undefined ? path : `guest ${vmid}`;
    const placeOn = (nodes: string): string => (path.startsWith('/etc/pve/') ? name : `${name} on ${nodes}`);
    const describe = (nodes: string): string => `${placeOn(nodes)} has ${text}${prefix === null ? '' : `/${prefix}`}`;
    return [{ rule, subject: placeOn(node.name), node: node.name, describe }];
  });
}
