/**
 * Clears the failures of a resource. After a failed start Pacemaker bars that node for the resource until its failure-timeout is over
 * (pacemaker/written.ts), and after a failed stop it may block the resource.
 */
import { waitAtMost } from '../../node/wait-for.ts';
import type { Node } from '../../node/node.ts';
import type { HaResource } from '../../core/pacemaker/ha-state.ts';
import { clearedWords, hasError, isCleared } from '../../core/pacemaker/monitor.ts';
import { lookAtPacemaker, refreshResource } from '../../pacemaker/pacemaker.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { findResource } from './find-resource.ts';

const CLEARED_MS = 60_000;

/** `name`: as `findResource` takes it. Resolves to a sentence. */
export async function clearHaError(node: Node, name: string): Promise<string> {
  const look = async (): Promise<{ readonly resource: HaResource; readonly isPaused: boolean }> => {
    const { configuration, isPaused, resources } = await lookAtPacemaker();
    const found = findResource(configuration, name);
    if (!found.ok) throw new Error(found.error);
    const resource = resources.find(({ id }) => id === found.value.id);
    if (resource === undefined) throw new Error(`Pacemaker does not report a status for ${name}: try again`);
    return { resource, isPaused };
  };
  const { resource: before } = await look();
  if (!hasError(before)) return `${before.name} has no error.`;
  await refreshResource(before.id);
  return waitAtMost(
    node,
    UNWATCHED.signal,
    CLEARED_MS,
    `the error state of ${before.name} was not cleared`,
    async () => {
      const { isPaused, resource } = await look();
      return isCleared(before, resource)
        ? { found: clearedWords(resource, isPaused) }
        : { missing: 'Pacemaker still lists the failure' };
    },
  );
}
