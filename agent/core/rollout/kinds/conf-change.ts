/** A new corosync.conf for all nodes: an edit, a join, a removal, another engine, other addresses or another name. */
import { joinNames } from '../../counted.ts';
import * as z from 'zod/mini';
import { ENGINE_NAMES, ENGINES } from '../../conf/engines.ts';
import { listedNodes } from '../../engine/settings.ts';
import { nodeName, type KindWords, type NamedNode } from './kind-words.ts';

/** How a new corosync.conf comes into effect. */
const method = z.enum(['reload', 'rolling-restart', 'whole-restart']);
export type ApplyMethod = z.infer<typeof method>;

const engine = z.enum(ENGINES);

export const confChange = z.object({
  kind: z.literal('conf'),
  fromVersion: z.number(),
  version: z.number(),
  /** The tree's file before, and the one that every node is to run: whole texts. */
  before: z.string(),
  after: z.string(),
  /**
   * Whole texts that every node runs on the way from `before` to `after`, one after the other: so the addresses of a ring
   * change while it runs.
   */
  between: z.optional(z.array(z.string())),
  method,
  /** Every node stops one engine and starts the other with the new file. */
  engine: z.optional(z.object({ from: engine, to: engine })),
  /** A node gets another name: in the file, as its host name, and as its folder in the tree. */
  rename: z.optional(z.object({ nodeId: z.number(), from: z.string(), to: z.string() })),
  /** Nodes that this file no longer lists. They stop their engine before it is installed. */
  leaving: z.optional(z.array(nodeName)),
  /** Ids of nodes that have no vote in this file, and get one afterwards (first-votes.ts). */
  voteless: z.optional(z.array(z.number())),
  /** A new authkey, encrypted for each node by its id (changes/edit-conf/sealed-key.ts). */
  sealedKeys: z.optional(z.record(z.string(), z.string())),
  /** For people: a sentence for each change. */
  sentences: z.array(z.string()),
  /** The request in words, for a change that needs them: a join, a QDevice, or a file that a person moved into /etc/pve. */
  asked: z.optional(z.string()),
});

export type ConfChange = z.infer<typeof confChange>;

/** The nodes that are only in the new file. */
export function addedBy(change: Pick<ConfChange, 'after' | 'before'>): readonly NamedNode[] {
  const present = new Set(listedNodes(change.before).nodes.map(({ nodeId }) => nodeId));
  return listedNodes(change.after).nodes.flatMap(({ nodeId, name }) =>
    present.has(nodeId) ? [] : [{ nodeId, name: name ?? `node ${nodeId}` }],
  );
}

/** The text that a stage of this change is about. */
export const textOf = ({ after, between }: ConfChange, stage: { readonly between?: number | undefined }): string =>
  (stage.between === undefined ? undefined : between?.[stage.between]) ?? after;

export const CONF_WORDS: KindWords<ConfChange> = (change, { author, joining, startedOn }) => {
  const { fromVersion, leaving, version } = change;
  const title =
    joining.length > 0
      ? `the join of ${joinNames(joining)}`
      : leaving === undefined
        ? `corosync.conf version ${version}`
        : `the removal of ${joinNames(leaving)}`;
  return {
    title,
    underWay:
      leaving !== undefined || joining.length > 0
        ? `${author} has started ${title} on ${startedOn}`
        : `${author} is applying ${title} on ${startedOn}`,
    task: taskOf(change),
    rolledBack: `Version ${fromVersion} is running again on all nodes.`,
  };
};

function taskOf({
  asked,
  engine: move,
  leaving = [],
  rename,
  version,
}: ConfChange): ReturnType<KindWords<ConfChange>>['task'] {
  if (leaving.length > 0)
    return {
      kind: 'remove-node',
      title: `Remove ${joinNames(leaving)} from the cluster`,
      leaving: leaving.map(({ name }) => name),
    };
  if (rename !== undefined) return { kind: 'rename-node', title: `Rename ${rename.from} to ${rename.to}` };
  if (move !== undefined)
    return {
      kind: 'move-engine',
      title: `Move the cluster from ${ENGINE_NAMES[move.from]} to ${ENGINE_NAMES[move.to]}`,
    };
  return asked === undefined
    ? { kind: 'apply-conf', title: `Apply corosync.conf version ${version}` }
    : { kind: 'change-conf', title: asked };
}
