/**
 * A hold keeps Pacemaker from moving a guest. It is a set of meta attributes of its own, which outranks the resource's other sets
 * ("Using Rules to Control Resource Options" in Pacemaker Explained), so its removal restores what the administrator has set.
 */
import * as z from 'zod/mini';
import type { Configuration } from '../core/pacemaker/configuration.ts';
import { runToolWell } from './run-command.ts';
import { escaped } from '../core/pacemaker/xml.ts';

export const HOLD = 'ringmaster-hold';

const hold = z.object({
  format: z.literal(1),
  /** The id of the resource. */
  resource: z.string(),
  vmid: z.number(),
  /**
   * `locked`: an operation has locked the guest. `unmanaged`: an operation stops or migrates it by itself. `failed-move`: Pacemaker
   * could not migrate it, and would restart it. `postponed-move`: a rule wants it elsewhere, and it cannot go there now.
   */
  kind: z.enum(['locked', 'unmanaged', 'failed-move', 'postponed-move']),
  /** The node that has the guest. */
  node: z.string(),
  /** The process of the operation (os/process-state.ts); null for a move. */
  process: z.nullable(z.string()),
  /** The node to which the guest is to go. */
  target: z.nullable(z.string()),
  /** Why it did not move. */
  reason: z.string(),
  /** When `node` was last fenced before this hold; 0 for never. A later time proves a new fencing without comparing two clocks. */
  fencedMs: z.number(),
});

export type Hold = z.infer<typeof hold>;

/** Under the other holds the guest only sticks to its node: Pacemaker still recovers it, and a standby still moves it. */
export const unmanages = ({ kind }: Pick<Hold, 'kind'>): boolean => kind === 'unmanaged' || kind === 'failed-move';

export const isOfMove = ({ kind }: Pick<Hold, 'kind'>): boolean => kind === 'failed-move' || kind === 'postponed-move';

const idOf = ({ kind, node, resource }: Hold): string =>
  `${HOLD}-${resource}-${kind}-${node.replaceAll(/[^A-Za-z0-9_.-]/g, '_')}`;

/** Pure. */
export function holdXml(held: Hold): string {
  const id = escaped(idOf(held));
  const effect = unmanages(held) ? 'name="is-managed" value="false"' : 'name="resource-stickiness" value="INFINITY"';
  const note = `<nvpair id="${id}-note" name="${id}" value="${escaped(JSON.stringify(held))}"/>`;
  return `<meta_attributes id="${id}" score="INFINITY"><nvpair id="${id}-effect" ${effect}/>${note}</meta_attributes>`;
}

/** Leaves out the holds that only a newer agent reads. Pure. */
export const holdsIn = ({ primitives }: Pick<Configuration, 'primitives'>): Hold[] =>
  primitives.flatMap(({ meta }) => [...meta].flatMap(([name, value]) => (name.startsWith(HOLD) ? read(value) : [])));

function read(value: string): Hold[] {
  try {
    return [hold.parse(JSON.parse(value))];
  } catch {
    return [];
  }
}

const change = async (verb: '--modify' | '--delete', xml: string): Promise<void> =>
  void (await runToolWell('cibadmin', [verb, '--scope', 'resources', '--xml-pipe', '--sync-call'], xml));

export const putHold = (held: Hold): Promise<void> =>
  change('--modify', `<primitive id="${escaped(held.resource)}">${holdXml(held)}</primitive>`);

/** Does nothing when it is gone. */
export const removeHold = (held: Hold): Promise<void> =>
  change('--delete', `<meta_attributes id="${escaped(idOf(held))}"/>`);
