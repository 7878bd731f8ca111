/** Takes guests and services out of Pacemaker. They go on running, but nothing restarts them any more. */
import type { Configuration, Primitive } from '../../core/pacemaker/configuration.ts';
import {
  presentConfiguration,
  refreshResource,
  removeFromConfiguration,
  setProperty,
  storedHistory,
} from '../../pacemaker/pacemaker.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { findResource } from './find-resource.ts';

const FORGOTTEN_MS = 30_000;
const POLL_MS = 300;

export function removeFromHa(
  node: Node,
  { author, names }: { readonly names: readonly string[]; readonly author: string },
  watcher: Watcher,
): Promise<void> {
  const title = `Remove ${names.join(', ')} from HA`;
  return node.tasks.record({ kind: 'stop-keeping', title, by: author }, watcher, async (watched) => {
    const configuration = await presentConfiguration();
    const found = names.map((name) => {
      const resource = findResource(configuration, name);
      if (!resource.ok) throw new Error(resource.error);
      return resource.value;
    });
    const procedure = new Procedure([{ id: 'ha-remove', title, command: 'cibadmin --delete' }], watched);
    await procedure.step('ha-remove', () => forget(node, configuration, found));
    node.log('notice', `${author} removed ${names.join(', ')} from Pacemaker`);
  });
}

const KEEPS_ORPHANS = 'stop-orphan-resources';

/**
 * Removes resources from the configuration without stopping them. Pacemaker stops every resource that it finds missing, unless
 * stop-orphan-resources is false until it has forgotten them.
 */
async function forget(node: Node, configuration: Configuration, resources: readonly Primitive[]): Promise<void> {
  const before = configuration.properties.get(KEEPS_ORPHANS) ?? null;
  await setProperty(KEEPS_ORPHANS, 'false');
  try {
    const ids = resources.map(({ id }) => id);
    for (const { id, resources: named } of configuration.rules)
      if (named.some((one) => ids.includes(one))) await removeRule(id);
    for (const id of ids) {
      const group = resources.find((one) => one.id === id)?.group ?? null;
      const isLast =
        group !== null && configuration.primitives.every((one) => one.group !== group || ids.includes(one.id));
      if (isLast) await removeFromConfiguration('resources', 'group', group);
      else await removeFromConfiguration('resources', 'primitive', id);
    }
    for (const id of ids) await refreshResource(id);
    const { clock } = node;
    for (const last = clock.monotonic() + FORGOTTEN_MS; ; await clock.sleep(POLL_MS)) {
      const left = await storedHistory();
      if (!ids.some((id) => left.has(id))) return;
      if (clock.monotonic() > last) throw new Error(`Pacemaker has not removed ${ids.join(', ')}: try again`);
    }
  } finally {
    await setProperty(KEEPS_ORPHANS, before);
  }
}

export async function removeRule(id: string): Promise<void> {
  for (const element of ['rsc_location', 'rsc_colocation', 'rsc_order', 'rsc_ticket'])
    await removeFromConfiguration('constraints', element, id);
}
