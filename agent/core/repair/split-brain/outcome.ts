/** Decides from a fresh assessment whether a split brain has been made safe, and says what is left to do. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Assessment } from '../../health/cluster/assess.ts';
import { listLiveNodes } from '../../health/cluster/live-nodes.ts';
import { engineOf, holdOf } from '../host.ts';
import type { Protection } from '../plan-types.ts';

/** Returns a sentence for each fault. A held node that cannot be read may be running without its hold. */
export function findUnprotected({ manualNodes, held }: Protection, now: Assessment): string[] {
  const live = listLiveNodes(now);
  const nodes = held.flatMap((name) => {
    const host = live.find((node) => node.name === name)?.host;
    if (host === undefined) return `The state of ${name} is unknown.`;
    if (holdOf(host) === null) return `${name} is not held.`;
    return engineOf(host) === null || manualNodes.includes(name) ? [] : `Corosync is still running on ${name}.`;
  });
  const twice = now.allFindings.filter(({ id }) => id === 'running-twice' && manualNodes.length === 0);
  return [...nodes, ...twice.map(({ message }) => message)];
}

export function describeProtection({ isAlone, manualNodes, held, kept }: Protection): string {
  const holds = held.length === 0 ? '' : ` ${listed(held)} ${isOrAre(held)} held out of the cluster.`;
  if (isAlone)
    return `The data of ${listed(kept)} is protected. If ${listed(manualNodes)} ${isOrAre(manualNodes)} still running, run the commands of the plan there before you fix the network. The Health panel shows the next step.`;
  if (manualNodes.length > 0)
    return `The repair has done its part to keep ${listed(kept)}.${holds} If ${listed(manualNodes)} ${isOrAre(manualNodes)} running, the split brain is not safe until you have run the commands of the plan there.`;
  return `The data of ${listed(kept)} is kept.${holds} The Health panel shows the network fault, and then offers to let ${held.length === 1 ? 'it' : 'them'} rejoin.`;
}
