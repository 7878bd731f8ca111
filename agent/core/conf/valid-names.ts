/** Checks names, addresses, votes and ids that a person gives for a node or a cluster. Pure. */
import { isIpv6, specialOf } from './address.ts';
import { model } from './model.ts';
import { parse } from './syntax.ts';
import { err, ok, type Result } from '../result.ts';

/** `pvecm create` of Proxmox VE takes a DNS label of at most 15 characters. */
export function checkClusterName(name: string): Result<null, string> {
  if (name.length > 15) return err(`the cluster name ${name} has ${name.length} characters; the maximum is 15`);
  return checkLabel(name, 'cluster name');
}

/** A host name as it stands in the nodelist: one DNS label. */
export function checkNodeName(name: string): Result<null, string> {
  if (name.length > 63) return err(`the node name ${name} is longer than 63 characters`);
  return checkLabel(name, 'node name');
}

/** Checks the name in a cluster without a tree. Corosync and Pacemaker take more names than /etc/pve does. */
export const checkPlainName = (name: string): Result<null, string> =>
  /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name)
    ? ok(null)
    : err(
        `"${name}" is not a valid name: use letters, digits, dots, hyphens and underscores, and start with a letter or digit`,
      );

/**
 * Finds a name of a node or of the cluster that no command would give it. Corosync takes
 * any text, so a name that one of the earlier files has is no reason. Null when it may be used.
 */
export function findRefusedName(
  text: string,
  earlier: readonly string[],
  { hasTree = true }: { readonly hasTree?: boolean } = {},
): { readonly kind: 'nodes' | 'cluster'; readonly name: string; readonly reason: string } | null {
  if (earlier.length === 0) return null;
  const [checkNode, checkCluster] = hasTree ? [checkNodeName, checkClusterName] : [checkPlainName, checkPlainName];
  const { nodes, cluster } = namesIn(text);
  const refusals = [
    ...nodes.map((name) => ({ name, kind: 'nodes' as const, checked: checkNode(name) })),
    ...cluster.map((name) => ({ name, kind: 'cluster' as const, checked: checkCluster(name) })),
  ].flatMap(({ checked, ...one }) => (checked.ok ? [] : [{ ...one, reason: checked.error }]));
  if (refusals.length === 0) return null;
  const former = earlier.map(namesIn);
  return refusals.find(({ kind, name }) => !former.some((one) => one[kind].includes(name))) ?? null;
}

/** Says why a corosync.conf must not be used because of a name in it, or returns null. */
export const whyNotNamed = (...given: Parameters<typeof findRefusedName>): string | null =>
  findRefusedName(...given)?.reason ?? null;

function namesIn(text: string): { readonly nodes: readonly string[]; readonly cluster: readonly string[] } {
  const { nodelist, totem } = model(parse(text));
  const given = (names: readonly (string | null)[]): string[] => names.flatMap((name) => name ?? []);
  return { nodes: given(nodelist.map(({ name }) => name)), cluster: given([totem.clusterName]) };
}

/** RFC 1123, 2.1. */
const LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?$/;

function checkLabel(name: string, what: string): Result<null, string> {
  return LABEL.test(name)
    ? ok(null)
    : err(`"${name}" is not a valid ${what}: use letters, digits and hyphens, and do not start or end with a hyphen`);
}

/** A node's address as it is written into the nodelist: an IPv4 or IPv6 address or a host name, and nothing else. */
export function checkNodeAddress(address: string): Result<null, string> {
  const isName = address.length <= 253 && address.split('.').every((part) => LABEL.test(part));
  const isNumber = /^[0-9.]+$/.test(address);
  const isIpv4 = /^(?:(?:25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(?:\.(?!$)|$)){4}$/.test(address);
  if (!isIpv4 && !isIpv6(address) && (isNumber || !isName)) {
    return err(`${JSON.stringify(address)} is neither an IP address nor a host name`);
  }
  const special = specialOf(address);
  return special === null || special === 'loopback'
    ? ok(null)
    : err(`${address} is not a host address (${special}): other nodes could not reach it`);
}

export const isLoopback = (address: string): boolean => /^127\.|^::1$/.test(address);

export function checkVotes(votes: number): Result<null, string> {
  return Number.isInteger(votes) && votes >= 0 && votes <= 255
    ? ok(null)
    : err(`${votes} is not a valid number of votes: use 0 to 255`);
}

export function checkNodeId(id: number): Result<null, string> {
  return Number.isInteger(id) && id >= 1 && id <= 0xffffffff
    ? ok(null)
    : err(`${id} is not a valid node ID: use a number from 1 to 4294967295`);
}
