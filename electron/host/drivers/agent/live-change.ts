/** Changes of addresses, links and names of a running cluster, as operations with live steps. */
import type { LiveRequest, LivePlan } from '../../api.ts';
import { author } from '../../author.ts';
import type { DriverContext } from '../driver.ts';
import { cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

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
        title: `Add link ${request.link} to ${cluster}`,
        result: `Every node of ${cluster} uses link ${request.link}.`,
      };
    case 'remove-link':
      return {
        title: `Remove link ${request.link} from ${cluster}`,
        result: `${cluster} no longer has link ${request.link}.`,
      };
    case 'readdress':
      return { title: `Change addresses of ${cluster}`, result: `The nodes of ${cluster} use the new addresses.` };
    case 'rename-node':
      return {
        title: `Rename ${request.from} to ${request.to}`,
        result: `The node ${request.from} is now called ${request.to}.`,
      };
    case 'rename-cluster':
      return {
        title: `Rename ${cluster} to ${request.to}`,
        result: `The cluster ${cluster} is now called ${request.to}.`,
      };
  }
}
