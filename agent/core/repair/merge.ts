/**
 * Says whose config.db or CIB survives when nodes come together. Neither asks for a majority: pmxcfs keeps the copy with the most
 * writes (dcdb_select_leader in its dcdb.c), and Pacemaker the one with the highest admin_epoch and epoch. merge-copies.ts has our agent's rule.
 */
import { listed } from '../conf/named-node.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import type { ClusterEvidence, StoreEvidence } from './evidence.ts';
import { GUEST_FILE } from './guests.ts';
import { holdOf, isRunning, isIn } from './host.ts';
import { nodeNames, type Member } from './roster.ts';
import { abbreviate, planCopyMerge } from './merge-copies.ts';
import type { Merge } from './merge-plan.ts';
import type { Restarts } from './restarts.ts';

export type { Merge };

interface Copy {
  readonly members: readonly Member[];
  readonly holder: Member;
  readonly store: StoreEvidence;
  readonly partition: RankedPartition | undefined;
}

/** A quorate partition goes on writing between the plan and the merge. Rounding keeps the command the same from plan to plan. */
const COUNTER_STEP = 100_000;

/** The services rewrite these by themselves. corosync.conf has its own steps. */
const VOLATILE =
  /^(corosync\.conf|ha\/(manager_status|crm_commands)(\.tmp.*)?$|nodes\/[^/]+\/lrm_status|priv\/lock\/|(priv\/)?authkey\.)/;

export const compareStores = (a: StoreEvidence, b: StoreEvidence): number =>
  a.generation - b.generation || a.counter - b.counter;

export const describeVersion = ({ counter, generation }: StoreEvidence, { kind }: ClusterEvidence): string =>
  kind === 'proxmox' ? `${counter} writes` : `admin_epoch ${generation}, epoch ${counter}`;

export function planMerge(
  { staying, starting }: Restarts,
  partitions: readonly RankedPartition[],
  wanted: string | undefined,
  evidence: ClusterEvidence,
): Merge {
  const none = { keeper: null, raiseTo: null, choice: null };
  const members = [...staying, ...starting];
  if (evidence.kind === 'agent') return planCopyMerge(members, partitions, wanted, evidence);
  const service = evidence.kind === 'proxmox' ? 'pmxcfs' : 'pacemaker';
  const subject = evidence.kind === 'proxmox' ? 'config.db' : 'CIB';
  const partitionOf = ({ node }: Member): RankedPartition | undefined =>
    isRunning(node, service) ? partitions.find((partition) => isIn(partition, node)) : undefined;
  const groups = Map.groupBy(members, (member) => partitionOf(member) ?? member);
  const copies = [...groups.values()]
    .flatMap((group): Copy[] => {
      const holder = group.find(({ node }) => node.store !== null);
      const store = holder?.node.store ?? null;
      return holder === undefined || store === null
        ? []
        : [{ members: group, holder, store, partition: partitionOf(holder) }];
    })
    .sort((a, b) => compareStores(b.store, a.store));
  const [highest] = copies;
  if (highest === undefined || copies.length === 1) return none;
  const chosen = copies.find((copy) => nodeNames(copy.members).includes(wanted ?? ''));
  if (wanted !== undefined && chosen === undefined)
    return { ...none, blockers: [`${wanted} has no ${subject} to keep.`] };
  // A partition with quorum is in production, whatever the counters say.
  const inUse = partitions.flatMap((partition) =>
    copies.filter((copy) => copy.partition === partition && partition.quorate && !partition.isFork),
  );
  const isEligible = ({ holder, partition }: Copy): boolean =>
    partition?.isFork !== true && holdOf(holder.node) === null;
  const kept = chosen ?? [...inUse, ...copies].find(isEligible) ?? highest;
  const others = copies.filter((copy) => copy !== kept);
  const isContested = (copy: Copy): boolean =>
    compareStores(copy.store, kept.store) >= 0 || copy.partition?.quorate === true;
  // A moved guest is no loss. But if the other copy won, the guest would belong to a node on which it does not run.
  const hasMovedGuest = ({ store }: Copy): boolean =>
    [...store.entries.keys()].some((name) => GUEST_FILE.test(name) && !kept.store.entries.has(name));
  const differing = others.filter(
    (copy) =>
      hasMovedGuest(copy) ||
      listLosses(copy.store, kept.store, true).length + listLosses(kept.store, copy.store, true).length > 0,
  );
  const losses = differing
    .map((copy) => ({ copy, lost: listLosses(copy.store, kept.store, isContested(copy)) }))
    .filter(({ lost }) => lost.length > 0);
  // The hold has had its confirmation.
  const unconfirmed = losses.filter(({ copy }) => holdOf(copy.holder.node) === null);
  const raised =
    evidence.kind === 'proxmox'
      ? (Math.floor(highest.store.counter / COUNTER_STEP) + 2) * COUNTER_STEP
      : highest.store.generation + 1;
  const label = (copy: Copy): string => listed(nodeNames(copy.members));
  // Without quorum of its own, the kept copy may be overtaken by two other nodes that connect a few seconds before it.
  const mayLose = differing.some((copy) => isContested(copy) || kept.partition?.quorate !== true);
  // The steps publish corosync.conf only if the kept copy lacks it, so a copy with another file must not win either.
  const confOf = ({ store }: Copy): string | undefined => store.entries.get('corosync.conf')?.stamp;
  const mayRevert = others.some((copy) => confOf(copy) !== confOf(kept) && compareStores(copy.store, kept.store) >= 0);
  const raiseTo = mayLose || mayRevert ? raised : null;
  const winner = `The ${subject} on ${label(kept)} is kept and replaces the copy on ${listed(others.flatMap((copy) => nodeNames(copy.members)))}.`;
  // Other nodes with quorum can write while pve-cluster restarts on the keeper, and would then lose the merge.
  const raising = ` The repair first increases the version number of this copy, so that it takes precedence. Change nothing in ${evidence.kind === 'proxmox' ? '/etc/pve' : 'the CIB'} until the repair has finished.`;
  const versions = copies.map((copy) => ({
    node: copy.holder.name,
    label: `${label(copy)} (${describeVersion(copy.store, evidence)})`,
  }));
  return {
    keeper: kept.holder,
    raiseTo,
    choice: losses.length === 0 && raiseTo === null ? null : { selected: kept.holder.name, options: versions },
    ...(differing.length === 0 && raiseTo === null
      ? { notes: [`All copies of the ${subject} have the same contents, so nothing is lost when they merge.`] }
      : losses.length === 0 && raiseTo === null
        ? { notes: [winner] }
        : { warnings: [`${winner}${raiseTo === null ? '' : raising}`] }),
    confirmations: [...Map.groupBy(unconfirmed, ({ lost }) => lost.join('\n'))].map(([lost, same]) => {
      const names = same.flatMap(({ copy }) => nodeNames(copy.members));
      return {
        id: `discard:${names[0]}`,
        text: `Discard the changes that exist only in the ${subject} of ${listed(names)}: ${abbreviate(lost.split('\n'))}. They remain in the backup.`,
      };
    }),
  };
}

/** An entry that only an outdated copy has may have been deleted since, or created there. The two cannot be told apart. */
export function listLosses(loser: StoreEvidence, winner: StoreEvidence, isContested: boolean): string[] {
  // HA moves the file of a guest that it recovers, and a migration does too.
  const guestOf = (name: string): string => name.replace(GUEST_FILE, '$2/$3');
  const kept = new Map([...winner.entries].map(([name, entry]) => [guestOf(name), entry]));
  return [...loser.entries]
    .flatMap(([name, { changedAt, stamp }]) => {
      const other = kept.get(guestOf(name));
      if (VOLATILE.test(name) || other?.stamp === stamp) return [];
      if (other === undefined) return name;
      const isNewer = changedAt === null || other.changedAt === null ? isContested : changedAt >= other.changedAt;
      return isNewer ? `its version of ${name}` : isContested ? `its older version of ${name}` : [];
    })
    .sort();
}
