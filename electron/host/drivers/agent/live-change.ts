/** Changes of addresses, links and names of a running cluster, as operations with live steps. */
import { words } from '../../../words/index.ts';
import type { LiveOrder, LivePlan } from '../../api.ts';
import { author } from '../../author.ts';
import type { DriverContext } from '../driver.ts';
import { cancellable, memberOf } from './members.ts';

/** Changes nothing; rejects with the reason when it is impossible. */
export async function planLiveChange({ fleet }: DriverContext, clusterId: string, order: LiveOrder): Promise<LivePlan> {
  return memberOf(fleet, clusterId).planLiveChange(order);
}

export function changeLive(context: DriverContext, clusterId: string, order: LiveOrder): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'live-change',
      ...wordsOf(order, cluster.name),
      cancellable: true,
      locks: [clusterId],
      clusterId,
      again: () => changeLive(context, clusterId, order),
    },
    (running) => cancellable(running, [member], () => member.changeLive(running.id, { order, author: author() })),
  );
}

function wordsOf(order: LiveOrder, cluster: string): { readonly title: string; readonly result: string } {
  switch (order.kind) {
    case 'add-link':
      return {
        title: words.addLink(order.link, cluster),
        result: words.linkAdded(cluster, order.link),
      };
    case 'remove-link':
      return {
        title: words.removeLink(order.link, cluster),
        result: words.linkRemoved(cluster, order.link),
      };
    case 'readdress':
      return { title: words.changeAddresses(cluster), result: words.addressesChanged(cluster) };
    case 'rename-node':
      return { title: words.rename(order.from, order.to), result: words.nodeRenamed(order.from, order.to) };
    case 'rename-cluster':
      return { title: words.rename(cluster, order.to), result: words.clusterRenamed(cluster, order.to) };
  }
}
