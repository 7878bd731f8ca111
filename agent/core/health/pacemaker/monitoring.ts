/** Says where the state that Pacemaker shows for a resource is only its last result. The check and the diagram both ask here. Pure. */
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { valueOf, type PacemakerResource } from '../observation/observation.ts';
import { lookUpBy } from './lookup.ts';
import { toCibId } from './workloads.ts';

type Scene = Pick<PacemakerCluster, 'cib' | 'observationOf' | 'status'>;

const among = lookUpBy((id: string) => id);

/** A sentence that fits one resource or many. Null if the resource is monitored on that node. `node`: Pacemaker's name of it. */
export function whyUnmonitored(
  { cib, observationOf, status }: Scene,
  resource: PacemakerResource,
  node: string,
): string | null {
  const { id, isInMaintenance, isManaged, promotedOn, unmanagedOn } = resource;
  // The app sees the processes of our agent's guests itself.
  if (valueOf(observationOf(node)?.guests)?.running.includes(id)) return null;
  if (status.isPaused) return 'Pacemaker monitors nothing in maintenance mode.';
  if (status.nodes.some(({ name, state }) => name === node && state === 'maintenance'))
    return `Pacemaker monitors nothing on ${node}, which is in maintenance mode.`;
  // A monitor that was running usually goes on, but the tools also disable it, and the status does not tell.
  if (unmanagedOn?.includes(node) ?? !isManaged)
    return isInMaintenance
      ? 'Pacemaker does not monitor a resource in maintenance mode.'
      : 'Pacemaker may not be monitoring an unmanaged resource.';
  const isPromoted = promotedOn.includes(node);
  const lacking = cib?.options.withoutMonitor?.[isPromoted ? 'promoted' : 'started'];
  return among(lacking, [toCibId(id)]).length === 0
    ? null
    : `Without an enabled monitor operation${isPromoted ? ' for the promoted role' : ''}, Pacemaker does not notice a failure.`;
}
