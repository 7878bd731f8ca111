/**
 * The news of a cluster for a node that was away or that leaves: it was removed, or the cluster has another engine, other
 * addresses or another key. Such a node is in no ring, so it asks the others (exchange.ts). Pure.
 */
import * as z from 'zod/mini';
import { ENGINES, type EngineKind } from '../../core/conf/engines.ts';
import { listedNodes } from '../../core/engine/settings.ts';
import { isOpen, leavingOf, type Rollout } from '../../core/rollout/record.ts';
import type { RemovedNode } from './removed-nodes.ts';

/** A node with quorum answers. */
const member = z.object({
  kind: z.literal('member'),
  engine: z.enum(ENGINES),
  conf: z.string(),
  from: z.string(),
  /** Digest of the key that the cluster encrypts with; null without one. */
  key: z.nullable(z.string()),
});
/** The removal of the node that asks is under way. */
const leaving = z.object({ kind: z.literal('leaving'), from: z.string() });
const removed = z.object({
  kind: z.literal('removed'),
  from: z.string(),
  clusterName: z.string(),
  /** config_version of the cluster. */
  version: z.number(),
  by: z.string(),
  /** Milliseconds since 1970; null when the cluster has no record of the removal. */
  atMs: z.nullable(z.number()),
});
/** A node without quorum, and the confirmed corosync.conf that has brought it none for long (rollout/last-good/fallback.ts). */
const fallback = z.object({ kind: z.literal('fruitless'), from: z.string(), nodeId: z.number(), conf: z.string() });
/** A node with quorum that has a corosync.conf on trial. The file may not stay, so it tells only the highest version that it may run. */
const trial = z.object({ kind: z.literal('trial'), from: z.string(), engine: z.enum(ENGINES), version: z.number() });

export const newsSchema = z.discriminatedUnion('kind', [member, leaving, removed, fallback, trial]);
export type News = z.infer<typeof newsSchema>;
/** The engine and the corosync.conf of the cluster. */
export type MemberNews = z.infer<typeof member>;
export type RemovalNews = z.infer<typeof removed>;
export type FallbackNews = z.infer<typeof fallback>;

/** The node that asks, as it describes itself. */
export interface Asker {
  readonly nodeId: number;
  readonly name: string;
}

export interface ClusterState {
  readonly engine: EngineKind;
  /** This node's corosync.conf, which its engine runs. */
  readonly conf: string;
  readonly from: string;
  readonly key: string | null;
  readonly rollout: Rollout | null;
  /** Returns who removed the asker, and when; null when no record says so. */
  readonly removal: Pick<RemovedNode, 'by' | 'atMs'> | null;
  /** Names that the asker had before, by its present nodeid. */
  readonly formerNames: readonly string[];
}

/** `asker` is null for agents of an earlier version, which only ask for the engine. */
export function newsFor(asker: Asker | null, state: ClusterState): News {
  const { engine, conf, formerNames, from, key, rollout, removal } = state;
  const { nodes, clusterName, configVersion: version } = listedNodes(conf);
  if (asker !== null) {
    const { nodeId, name } = asker;
    if (isOpen(rollout) && leavingOf(rollout).some((one) => one.nodeId === nodeId)) return { kind: 'leaving', from };
    // It may have missed that it was renamed.
    const isFormer = removal === null && formerNames.includes(name);
    const isListed = nodes.some(
      (node) => node.nodeId === nodeId && (node.name === null || node.name === name || isFormer),
    );
    if (!isListed) {
      const { by = 'unknown', atMs = null } = removal ?? {};
      return { kind: 'removed', from, clusterName, version, by, atMs };
    }
  }
  return { kind: 'member', engine, conf, from, key };
}

/**
 * The removal of this node, or null. A node that is just being added has a newer file than members that have not loaded it
 * yet: their answer does not count.
 */
export function removalIn(answers: readonly News[], conf: string): RemovalNews | null {
  const { configVersion } = listedNodes(conf);
  return answers.find((one): one is RemovalNews => one.kind === 'removed' && one.version > configVersion) ?? null;
}

/**
 * The answer of a member that has a newer file of the same cluster, or null: the cluster has moved to another engine or to other
 * addresses. `known`: the texts that this node has, its corosync.conf first. A change that it missed the end of may have changed
 * the cluster's name too.
 */
export function newerFileIn(answers: readonly News[], known: readonly string[]): MemberNews | null {
  const ours = known.map((text) => listedNodes(text));
  const isNews = (one: News): one is MemberNews => {
    if (one.kind !== 'member') return false;
    const theirs = listedNodes(one.conf);
    const isSame = ours.some(({ clusterName }) => clusterName === theirs.clusterName);
    return isSame && theirs.configVersion > (ours[0]?.configVersion ?? 0);
  };
  return answers.find(isNews) ?? null;
}

/** Corosync would exit if it started with this file beside the nodes that have answered. */
export function isOutdated(answers: readonly News[], conf: string): boolean {
  const { configVersion } = listedNodes(conf);
  return (
    newerFileIn(answers, [conf])?.engine === 'corosync' ||
    answers.some((one) => one.kind === 'trial' && one.engine === 'corosync' && one.version > configVersion)
  );
}
