/** Tells whether an apply is under way, and hands its trial to trial-end.ts. */
import { isOrAre } from '../../../agent/core/counted.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { ClusterMember } from '../api.ts';
import type { DriverContext } from './driver.ts';

/** An apply runs here before any node reports it, and stays on trial after its operation is done. */
export const isApplyingConf = ({ fleet, operations }: DriverContext, id: string): boolean =>
  fleet.cluster(id).apply !== null ||
  operations
    .views()
    .some(({ clusterId, kind, state }) => clusterId === id && kind === 'apply-conf' && state === 'running');

/** Names the nodes that have a change. One that is offline has missed it. */
export function describeReach({
  members,
}: {
  readonly members: readonly Pick<ClusterMember, 'name' | 'state'>[];
}): string {
  const offline = members.flatMap(({ name, state }) => (state === 'member' ? [] : name));
  return offline.length === 0 ? 'every node' : `all nodes except ${listed(offline)}, which ${isOrAre(offline)} offline`;
}

/**
 * Runs the steps that put a corosync.conf on trial. The operation stays open until the trial has ended, also when they fail.
 * `history` is that from before, the newest first: a version that was rolled back can be applied again.
 */
export async function putOnTrial(
  { operations }: Pick<DriverContext, 'operations'>,
  operation: string,
  history: readonly { readonly id: string }[],
  apply: () => Promise<unknown>,
): Promise<void> {
  const trial = { kind: 'conf', earlier: history[0]?.id ?? null } as const;
  operations.amend(operation, { trial: { ...trial, isInEffect: false } });
  await apply();
  operations.amend(operation, { trial: { ...trial, isInEffect: true } });
}

export const FIREWALL_ON_TRIAL = 'The new rules are installed on all nodes. They are rolled back unless you keep them.';
export const CONF_ON_TRIAL =
  'All online nodes have loaded the new file. The change is rolled back unless you confirm it in time.';
