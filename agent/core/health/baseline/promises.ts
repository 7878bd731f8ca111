/** Lists the nodes, links and QDevice that a new corosync.conf adds or removes. */
import { cmapOf, linksOf, model, parse } from '../../conf/index.ts';

export interface Promises {
  readonly addedNodes: readonly { readonly nodeId: number; readonly name: string }[];
  readonly removedNodes: readonly number[];
  /** The names of these nodes. No snapshot has the name of one that was offline before the change. */
  readonly removedNames: readonly string[];
  /** Links that are new or have other addresses. They must connect every pair of members. */
  readonly newLinks: readonly number[];
  readonly removedLinks: readonly number[];
  readonly qdevice: 'added' | 'removed' | null;
  /** The change puts HA into maintenance mode until it ends. */
  readonly pausesHa: boolean;
}

/** A rollback promises the baseline and nothing else. */
export const NO_PROMISES: Promises = {
  addedNodes: [],
  removedNodes: [],
  removedNames: [],
  newLinks: [],
  removedLinks: [],
  qdevice: null,
  pausesHa: false,
};

/** `before` is the configuration that runs, which may differ from the file on disk. */
export function derivePromises(before: string, after: string, pausesHa = false): Promises {
  const old = model(parse(before));
  const next = model(parse(after));
  const oldNodes = new Map(old.nodelist.map((node) => [node.nodeId, node]));
  const nextIds = new Set(next.nodelist.map(({ nodeId }) => nodeId));
  const newLinks = next.nodelist.flatMap(({ addresses, nodeId }) => {
    const known = oldNodes.get(nodeId)?.addresses ?? addresses;
    return addresses.flatMap(({ address, link }) =>
      known.some((former) => former.link === link && former.address === address) ? [] : link,
    );
  });
  const [hadDevice, hasDevice] = [old, next].map(({ quorum }) => (quorum.device?.votes ?? 0) > 0);
  const nextLinks = linksOf(after);
  return {
    addedNodes: next.nodelist.flatMap(({ name, nodeId }) =>
      nodeId === null || oldNodes.has(nodeId) ? [] : { nodeId, name: name ?? `node ${nodeId}` },
    ),
    removedNodes: old.nodelist.flatMap(({ nodeId }) => (nodeId === null || nextIds.has(nodeId) ? [] : nodeId)),
    removedNames: old.nodelist.flatMap(({ name, nodeId }) => (name === null || nextIds.has(nodeId) ? [] : name)),
    newLinks: [...new Set(newLinks)],
    removedLinks: linksOf(before).filter((link) => !nextLinks.includes(link)),
    qdevice: hadDevice === hasDevice ? null : hasDevice ? 'added' : 'removed',
    pausesHa,
  };
}

/** corosync-qdevice reads its settings only when it starts, so a reload of Corosync does not apply them. */
export function changesQDevice(before: string, after: string): boolean {
  const [old, next] = [before, after].map((text) =>
    JSON.stringify([...cmapOf(text)].filter(([key]) => key.startsWith('quorum.device.')).sort()),
  );
  return old !== next;
}
