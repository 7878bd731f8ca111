/** Finds the line in which an agent itself says why its action has failed. Pure. */
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import type { Quote } from '../finding.ts';
import type { FailedAction } from '../observation/observation.ts';
import { ofResources } from './lookup.ts';
import { referredToBy } from './workloads.ts';

/** The exit reason comes first. A line from before the failure belongs to an earlier one. */
export function quoteAction(
  { failureLogs, nameOf, workloads }: PacemakerCluster,
  failure: FailedAction,
): Quote | undefined {
  const { atMs = 0, isExitReason, node, operation, reason } = failure;
  const resource = failure.resource.replace(/:\d+$/, '');
  const { agent = resource } = referredToBy(workloads, [resource])[0] ?? {};
  const program = agent.replace(/.*:/, '');
  // For a systemd unit or a remote node, Pacemaker makes up the exit reason itself.
  if (isExitReason && /^(ocf|stonith):/.test(agent) && !agent.endsWith(':pacemaker:remote'))
    return { node: nameOf(node), tool: program, text: reason };
  const [found] = failureLogs.flatMap(({ host, log }) =>
    ofResources(log.actions, [resource])
      .filter((action) => action.node === node && action.operation === operation && (action.atS + 2) * 1000 >= atMs)
      .map(({ line: { text, tool = program } }) => ({ node: host, tool, text })),
  );
  return found;
}

/** Any node may have run the fence agent, and only the last attempt counts. */
export function quoteFencing({ failureLogs }: PacemakerCluster, target: string): Quote | undefined {
  const [last] = failureLogs
    .flatMap(({ host, log }) =>
      log.fencings.flatMap((fencing) => (fencing.target === target ? { ...fencing, host } : [])),
    )
    .sort((a, b) => b.atS - a.atS);
  return last?.line ? { node: last.host, tool: last.line.tool ?? 'pacemaker-fenced', text: last.line.text } : undefined;
}
