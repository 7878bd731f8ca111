/** Reads the output of `crm_mon --one-shot --inactive --output-as=xml` without the CIB, for the observation of a host. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { PacemakerResource, PacemakerStatus } from '../health/observation/observation.ts';
import { readSummary, seenIn } from './monitor.ts';
import { allIn, childOf, valueOf } from './xml.ts';

/** Throws when the text is not XML. */
export function readPacemakerStatus(text: string): PacemakerStatus {
  const { failures, resets, root, unmonitored, ...summary } = readSummary(text);
  const failed = failures.map(({ resource }) => resource);
  const list = childOf(root, 'resources');
  const instances = Map.groupBy(list === null ? [] : allIn(list, 'resource'), (element) =>
    valueOf(element, 'id').replace(/:\d+$/, ''),
  );
  return {
    ...summary,
    failedActions: failures.map(({ failure: { node, operation, reason }, resource }) => ({
      resource,
      node,
      operation,
      reason,
    })),
    unfenced: summary.nodes.flatMap(({ name }) =>
      resets.find(({ node }) => node === name)?.state === 'failed' ? name : [],
    ),
    resources: [...instances].map(([id, elements]) => readResource(id, elements, unmonitored, failed.includes(id))),
  };
}

function findClone({ parentNode }: Element): Element | null {
  const parent = parentNode as Element | null;
  if (parent === null || parent.tagName === 'resources') return null;
  return parent.tagName === 'clone' || parent.tagName === 'bundle' ? parent : findClone(parent);
}

function readResource(
  id: string,
  elements: readonly Element[],
  unmonitored: readonly string[],
  hasFailures: boolean,
): PacemakerResource {
  const instances = elements.map((element) => ({ ...seenIn(element), role: valueOf(element, 'role') }));
  const active = instances
    .filter(({ state }) => state !== 'failed' && state !== 'stopped')
    .map((instance) => ({ ...instance, nodes: instance.nodes.filter((node) => !unmonitored.includes(node)) }));
  const isWanted = instances.some((instance) => instance.isWanted);
  const [first] = elements;
  const clone = first === undefined ? null : findClone(first);
  const role = elements.map((element) => valueOf(element, 'target_role')).join();
  const worst = (['blocked', 'failed', 'moving', 'starting', 'stopping'] as const).find((state) =>
    instances.some((instance) => instance.state === state),
  );
  const nodes = active.flatMap((instance) => instance.nodes);
  const isDown = active.length === 0 && isWanted && hasFailures;
  return {
    id,
    isFenceDevice: first !== undefined && valueOf(first, 'resource_agent').startsWith('stonith:'),
    isClone: clone !== null,
    needsPromotion: clone !== null && valueOf(clone, 'multi_state') === 'true' && !/unpromoted|slave/i.test(role),
    isWanted,
    isManaged: instances.every(({ isManaged }) => isManaged),
    state: worst ?? (nodes.length > 0 ? 'running' : isDown ? 'failed' : 'stopped'),
    nodes,
    // Pacemaker before 2.1 calls the role Master.
    promotedOn: active.flatMap((instance) => (/^(Promoted|Master)$/.test(instance.role) ? instance.nodes : [])),
  };
}
