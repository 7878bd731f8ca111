/** Decides from a node's observation whether Pacemaker would fence a node that loses its quorum, or stop its resources. Pure. */
import { counted } from '../../../../agent/core/counted.ts';
import { valueOf, type Observation } from '../../../../agent/core/health/observation/observation.ts';
import { isTrue } from '../../../../agent/core/conf/watchdogs/pacemaker-values.ts';
import type { Fencing } from '../adopted/active-ha.ts';

const pacemakerFencesNodes = (resources: number): string =>
  `Pacemaker is running ${resources === 1 ? 'a resource' : `${resources} resources`}, and it fences (resets) nodes that drop out of the cluster.`;

const pacemakerStops = (resources: number): string =>
  resources === 1
    ? 'Pacemaker is running a resource and will stop it if quorum is lost.'
    : `Pacemaker is running ${counted(resources, 'resource')} and will stop them if quorum is lost.`;

/** Null where nothing is active. Throws when Pacemaker has not answered. */
export function fencingOfPacemaker({ cib, pacemaker }: Observation): Fencing | null {
  const options = valueOf(cib)?.options;
  if (options === undefined || pacemaker.state !== 'known') throw new Error('Pacemaker is not responding');
  const count = pacemaker.value.resources.length;
  const before = options.maintenanceMode;
  if (count === 0 || isTrue(before, false)) return null;
  return {
    sentence: options.isFencingEnabled ? pacemakerFencesNodes(count) : pacemakerStops(count),
    advice: null,
    canDisarm: true,
    disarm: { by: 'pacemaker', before: /^[A-Za-z0-9]*$/.test(before) ? before : '' },
  };
}
