/** Looks at the nodes of an adopted cluster until something is as it should be. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineStatus } from '../../../../agent/core/engine/engine.ts';
import { listMemberIds, isQuorateHost } from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import { until as poll } from '../../../../agent/os/wait.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { HostReading } from '../../read-host/host-reading.ts';
import type { PlacedStep } from '../../operations.ts';
import type { SurveyedNode } from './survey.ts';

const POLL_MS = 400;

/** The pause before the next poll. It grows with the wait, because each poll costs the nodes CPU time that HA may need. */
export const pollDelayMs = (waitedMs: number): number => Math.min(5000, Math.max(POLL_MS, waitedMs / 10));

/** Looks at all nodes at once; null, or the first thing that is missing. */
export async function firstMissing<Node extends Pick<SurveyedNode, 'link' | 'name' | 'rehearseWait'>>(
  nodes: readonly Node[],
  missing: (node: Node, facts: HostReading, status: EngineStatus) => string | null,
): Promise<string | null> {
  const found = await Promise.all(
    nodes.map(async (node) => {
      if (node.rehearseWait !== undefined) return node.rehearseWait();
      const facts = await node.link.inspect();
      const status = facts && statusOf(facts.observation);
      return facts === null || status === null ? `${node.name} is not responding` : missing(node, facts, status);
    }),
  );
  return found.find((words) => words !== null) ?? null;
}

/** Says what is still missing. Returns null when every given node has quorum and sees the named node in its ring. */
export const notSeen = (
  nodes: readonly Pick<SurveyedNode, 'link' | 'name'>[],
  nodeId: number,
  name: string,
): Promise<string | null> =>
  firstMissing(nodes, (node, { observation }) => {
    if (!listMemberIds(observation).includes(nodeId)) return `${node.name} does not see ${name}`;
    return isQuorateHost(observation) ? null : `${node.name} has no quorum`;
  });

/** The awaited state cannot come any more. */
export class RolledBack extends Error {
  override readonly name = 'RolledBack';
}

/** Looks until nothing is missing. Rejects with what was, and at once when a node has rolled back. */
export async function until(withinMs: number, look: () => Promise<string | null>): Promise<void> {
  let missing: string | null = null;
  const started = performance.now();
  const isThere = async (): Promise<boolean> => {
    if (missing !== null) await sleep(pollDelayMs(performance.now() - started));
    missing = await look().catch((error: unknown) => {
      if (error instanceof RolledBack) throw error;
      return messageOf(error);
    });
    return missing === null;
  };
  await poll(isThere, withinMs, 0);
  if (missing !== null) throw new Error(`${missing} (waited ${Math.round(withinMs / 1000)} s)`);
}

/** The caller of a procedure on an adopted cluster passes this. */
export interface Watch {
  readonly onStep: (step: PlacedStep) => void;
  readonly signal: AbortSignal;
  readonly author: string;
  /** Gets a sentence for the result of the operation. */
  readonly onOutcome?: (sentence: string) => void;
}
