/** Says in one sentence whether HA protects what it manages. Pure. */
import { listUnmonitored, type Check } from '../../../agent/core/health/checks/answers.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { HaView, ShownResource } from '../../../electron/host/api.ts';
import type { Tone } from '../../shared/words/host-words.ts';
import { count } from '../../shared/words/time.ts';

export interface HaVerdict {
  readonly tone: Tone;
  readonly text: string;
}

export const FENCING_EFFECTS = {
  none: 'No fencing is configured, so the resources of an unresponsive node are not restarted elsewhere.',
  watchdog: 'A node that loses contact with the cluster resets itself. The other nodes then take over its resources.',
  devices: 'A fence device powers off an unresponsive node. The other nodes then take over its resources.',
};

export const listSwitchedOff = (checks: readonly Check[]): string[] =>
  (checks.find(({ id }) => id === 'workloads')?.results ?? []).flatMap(({ answer, subjects }) =>
    answer === 'off' ? subjects : [],
  );

/** Pacemaker shows a resource as running until a monitor finds otherwise. */
export function markUnmonitored(resources: readonly ShownResource[], checks: readonly Check[]): ShownResource[] {
  const ids = new Set(listUnmonitored(checks));
  return resources.map((resource) =>
    resource.state === 'running' && (ids.has(resource.id) || ids.has(resource.name))
      ? { ...resource, doubt: 'unknown', note: 'last known as running' }
      : resource,
  );
}

/**
 * The worst fact wins. Null in maintenance mode without a fault, which has a banner of its own. `gaps`: those of the verdict on the
 * cluster. `off`: the resources that are kept stopped on purpose, such as by a ticket or by a disabled resource that they need.
 */
export function haVerdict(
  { checks, fencing, isPaused, isQuorate, nodes, resources }: HaView,
  gaps: readonly Finding[] = [],
  off: readonly string[] = [],
): HaVerdict | null {
  const namesIn = (wanted: string): string =>
    nodes.flatMap(({ name, state }) => (state === wanted ? name : [])).join(', ');
  const failed = resources.filter(({ doubt, state }) => doubt === undefined && /^(failed|blocked)$/.test(state));
  if (!isQuorate)
    return { tone: 'bad', text: 'The cluster has no quorum. HA starts nothing until quorum is restored.' };
  if (namesIn('unclean') !== '')
    return { tone: 'bad', text: `${namesIn('unclean')} failed. The other nodes take over after fencing.` };
  if (failed.length > 0) return { tone: 'bad', text: `${count(failed.length, 'resource')} failed.` };
  const error = gaps.find(({ severity }) => severity === 'error');
  if (error !== undefined) return { tone: 'bad', text: `HA is not ready. ${error.message}` };
  if (isPaused) return null;
  if (fencing.kind === 'none') return { tone: 'warn', text: FENCING_EFFECTS.none };
  if (resources.some(({ doubt }) => doubt === 'unknown'))
    return { tone: 'warn', text: 'HA is not reporting the state of all its resources.' };
  if (namesIn('offline') !== '')
    return { tone: 'warn', text: `HA is running, but reports ${namesIn('offline')} as offline.` };
  if (namesIn('pending') !== '') return { tone: 'warn', text: `HA is waiting for ${namesIn('pending')}.` };
  if (checks.some(({ state }) => state !== 'pass'))
    return { tone: 'warn', text: 'HA may not recover from a node failure.' };
  if (fencing.devices.some(({ runsOn }) => runsOn === null))
    return {
      tone: 'warn',
      text: 'A fence device is stopped, so Pacemaker does not monitor it. HA may not recover if a node that depends on this device fails.',
    };
  const gap = gaps.find(({ id }) => id !== 'ha-paused');
  if (gap !== undefined) return { tone: 'warn', text: gap.message };
  const wanted = resources.filter(
    ({ id, isWanted, name, state }) => isWanted && !(state === 'stopped' && (off.includes(id) || off.includes(name))),
  );
  const waiting = wanted.filter(({ doubt, state }) => state !== 'running' || doubt !== undefined);
  if (waiting.length > 0)
    return { tone: 'quiet', text: `HA is waiting for ${count(waiting.length, 'resource')} to start.` };
  if (wanted.length === 0) return { tone: 'quiet', text: 'All HA resources are stopped.' };
  const bound = wanted.filter(({ isManaged, onlyOn }) => !isManaged || onlyOn?.length === 1);
  return bound.length > 0
    ? { tone: 'quiet', text: `HA is ready, but no other node can take over ${count(bound.length, 'resource')}.` }
    : { tone: 'good', text: 'HA is ready: when a node fails, another one takes over.' };
}
