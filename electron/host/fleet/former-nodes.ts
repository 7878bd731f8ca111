/**
 * A node that is removed while it is off or cut off keeps the old corosync.conf, and goes on reporting the cluster as it was.
 * Finds such reports, so that they neither split the cluster nor stand in for it. Pure.
 */
import type { MemberStatus } from '../../../agent/engine/engine.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';

interface Reported {
  readonly reachable: boolean;
  readonly report: Pick<NodeReport, 'addresses' | 'engine'>;
}

/** The host's entry in its own nodelist. */
const ownEntry = ({ report: { engine } }: Reported): MemberStatus | undefined =>
  engine?.members.find(({ nodeId }) => nodeId === engine.localNode);

/** The id alone is not enough: Proxmox VE gives the id of a removed node to the next one that joins. */
const isSameNode = (a: MemberStatus, b: MemberStatus): boolean =>
  (a.name !== null && a.name === b.name) ||
  (a.nodeId === b.nodeId && a.addresses.some(({ address }) => b.addresses.some((other) => other.address === address)));

const hasQuorum = ({ reachable, report: { engine } }: Reported): boolean =>
  reachable && engine?.state.kind === 'operational' && engine.quorum.quorate;

/** Quorum counts first, because pcs and crmsh write no config_version. */
const isMoreCurrent = (a: Reported, b: Reported): boolean =>
  hasQuorum(a) === hasQuorum(b)
    ? (a.report.engine?.configVersion ?? 0) > (b.report.engine?.configVersion ?? 0)
    : hasQuorum(a);

/**
 * Leaves out the reports of hosts that the most current nodelist no longer has. At least one report stays, and so does every report
 * with quorum: a second part with quorum is split brain, which must be shown.
 */
export function withoutFormerNodes<R extends Reported>(reports: readonly R[]): readonly R[] {
  const listing = reports.filter((report) => ownEntry(report) !== undefined);
  const [first] = listing;
  if (first === undefined) return reports;
  const current = listing.reduce((best, report) => (isMoreCurrent(report, best) ? report : best), first);
  const nodelist = current.report.engine?.members ?? [];
  return reports.filter((report) => {
    const own = ownEntry(report);
    if (own === undefined || hasQuorum(report) || !isMoreCurrent(current, report)) return true;
    return nodelist.some((node) => isSameNode(node, own));
  });
}

/**
 * Checks whether `stale` lists the host `other` at addresses that the cluster has given up since. The names of a cluster and of its nodes
 * may be the same elsewhere, so there must be more evidence: the host still has the old address, or `wereTogether`.
 */
export function listsAtOldAddress(stale: Reported, other: Reported, wereTogether: boolean): boolean {
  const own = ownEntry(other);
  if (own === undefined || own.name === null) return false;
  const listed = stale.report.engine?.members.find(({ name, nodeId }) => name === own.name && nodeId === own.nodeId);
  if (listed === undefined) return false;
  return wereTogether || other.report.addresses.some(({ address }) => address === listed.addresses[0]?.address);
}
