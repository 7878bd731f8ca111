/** Changes of addresses, links and names of a running cluster, as operations with live steps. */
import { words } from '../../../words/index.ts';
import type { LiveRequest, LivePlan } from '../../api.ts';
import { author } from '../../author.ts';
import type { DriverContext } from '../driver.ts';
import { cancellable, memberOf } from './members.ts';

/** Changes nothing; rejects with the reason when it is impossible. */
export async function planLiveChange(
  { fleet }: DriverContext,
  clusterId: string,
  request: LiveRequest,
): Promise<LivePlan> {
  return memberOf(fleet, clusterId).planLiveChange(request);
}

export function changeLive(context: DriverContext, clusterId: string, request: LiveRequest): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'live-change',
      ...wordsOf(request, cluster.name),
      cancellable: true,
      locks: [clusterId],
      clusterId,
      again: () => changeLive(context, clusterId, request),
    },
    (running) =>
      cancellable(running, [member], () => member.changeLive(running.id, { order: request, author: author() })),
  );
}

function wordsOf(request: LiveRequest, cluster: string): { readonly title: string; readonly result: string } {
  switch (request.kind) {
    case 'add-link':
      return {
        title: words.addLink(request.link, cluster),
        result: words.linkAdded(cluster, request.link),
      };
    case 'remove-link':
      return {
        title: words.removeLink(request.link, cluster),
        result: words.linkRemoved(cluster, request.link),
      };
    case 'readdress':
      return { title: words.changeAddresses(cluster), result: words.addressesChanged(cluster) };
    case 'rename-node':
      return { title: words.rename(request.from, request.to), result: words.nodeRenamed(request.from, request.to) };
    case 'rename-cluster':
      return { title: words.rename(cluster, request.to), result: words.clusterRenamed(cluster, request.to) };
  }
}
