/** Upgrades the agents of a cluster one after the other, so that the cluster stays quorate. */
import { setTimeout as sleep } from 'node:timers/promises';
import { answerLines } from '../../../../agent/core/changes/dependents/answer-words.ts';
import { explainStoreFaults } from '../../../../agent/core/health/node/store-fault.ts';
import { afterFailures, decidingOn } from '../../../../agent/core/quorum/failures.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { DependentAnswer, NodeReport } from '../../../../agent/rpc/api.ts';
import type { PlacedStep } from '../../operations.ts';

export interface UpgradedNode {
  readonly name: string;
  readonly hostId: string;
  /** The version that the host runs now. Rejects when it is not connected. */
  version(): Promise<string | null>;
  /** Rejects when its agent does not answer. */
  report(): Promise<NodeReport>;
  /** Asks whether guests, HA and the rest allow the upgrade, and rejects when one refuses. An older agent cannot answer: null. */
  dependents(): Promise<readonly DependentAnswer[] | null>;
  /** Installs the new version, and resolves when its agent answers. */
  install(): Promise<void>;
  /** Installs a version that is still on the host. */
  returnTo(version: string): Promise<void>;
}

export interface UpgradeOptions {
  /** All nodes of the cluster. */
  readonly nodes: readonly UpgradedNode[];
  readonly version: string;
  readonly onStep: (step: PlacedStep) => void;
  readonly signal: AbortSignal;
  /** How long the other nodes may take to be in sync, and an upgraded node to return. Milliseconds. */
  readonly withinMs?: number;
}

/** A node returned after 3 to 8 s on two busy cores (test/node/installation/upgrade-suite.ts). One that lacks much of the tree needs longer. */
const WITHIN_MS = 90_000;
const POLL_MS = 500;

/** Stops at the first node that cannot be upgraded. That node has its former version again. */
export async function upgradeInTurn(options: UpgradeOptions): Promise<void> {
  await askDependents(options);
  for (const node of options.nodes) {
    if (options.signal.aborted) throw new Error('Canceled.');
    const former = await node.version();
    if (former === options.version) continue;
    await awaitOthers(options, node);
    await upgrade(options, node, former);
  }
}

async function askDependents({ nodes, onStep }: UpgradeOptions): Promise<void> {
  const shown = {
    id: 'dependents',
    title: 'Check guests, HA and other dependent services',
    command: 'pvecm upgrade --dry-run',
  };
  for (const node of nodes) {
    const step = { ...shown, where: node.name, hostId: node.hostId };
    const answers = await node.dependents().catch((error: unknown) => {
      onStep({ ...step, state: 'failed', output: [messageOf(error)] });
      throw error;
    });
    if (answers !== null) return onStep({ ...step, state: 'done', output: answerLines(answers) });
    if (node === nodes.at(-1))
      onStep({
        ...step,
        state: 'skipped',
        output: ['The installed agents are too old for this check, so the upgrade continues without it.'],
      });
  }
}

async function awaitOthers(options: UpgradeOptions, node: UpgradedNode): Promise<void> {
  const { nodes, signal } = options;
  const others = nodes.filter((one) => one !== node);
  const { nodeId } = (await node.report()).engine?.members.find(({ local }) => local) ?? { nodeId: 0 };
  const look = async (): Promise<string | null> => {
    if (signal.aborted) throw new Error('Canceled.');
    const missing = await whyNotServing(others);
    if (missing !== null) return missing;
    // This reason does not go away by waiting.
    const impossible = whyNotWithout(node.name, nodeId, await others[0]?.report());
    if (impossible !== null) throw new Error(impossible);
    return null;
  };
  await watched(options, node, { id: 'others', title: `Check that the cluster can run without ${node.name}` }, look);
}

async function upgrade(options: UpgradeOptions, node: UpgradedNode, former: string | null): Promise<void> {
  const isBack = { id: 'back', title: `Check that ${node.name} is back and in sync` };
  try {
    await node.install();
    await watched(options, node, isBack, () => whyNotServing(options.nodes));
  } catch (error) {
    const reason = messageOf(error);
    if (former === null || (await node.version()) === former) throw error;
    const rollback = { id: 'former', title: `Restore the previous agent ${former} on ${node.name}` };
    await watched(options, node, rollback, async () => {
      await node.returnTo(former);
      return null;
    });
    throw new Error(
      `${node.name} did not come back with the new agent and was rolled back to ${former}. The remaining nodes were not upgraded. ${reason}`,
      { cause: error },
    );
  }
}

/**
 * Repeats `look` until it finds nothing missing, as one step. Rejects with the missing part when that takes too long.
 */
async function watched(
  { onStep, withinMs = WITHIN_MS }: UpgradeOptions,
  { name, hostId }: UpgradedNode,
  step: { readonly id: string; readonly title: string },
  look: () => Promise<string | null>,
): Promise<void> {
  const shown = { ...step, command: null, where: name, hostId };
  let missing: string | null = null;
  onStep({ ...shown, state: 'running', output: [] });
  try {
    for (const end = Date.now() + withinMs; ;) {
      const now = await look();
      if (now === null) break;
      if (now !== missing) onStep({ ...shown, state: 'running', output: [now] });
      missing = now;
      if (Date.now() > end) throw new Error(now);
      await sleep(POLL_MS);
    }
    onStep({ ...shown, state: 'done', output: [] });
  } catch (error) {
    onStep({ ...shown, state: 'failed', output: [messageOf(error)] });
    throw error;
  }
}

/** Resolves to a sentence that says why one of these nodes does not serve its cluster; null when all do. */
async function whyNotServing(nodes: readonly UpgradedNode[]): Promise<string | null> {
  const found = await Promise.all(
    nodes.map(async (node) => {
      try {
        return whyNotInService(node.name, await node.report());
      } catch (error) {
        return messageOf(error);
      }
    }),
  );
  return found.find((one) => one !== null) ?? null;
}

/** Says why a node is not in the ring or accepts no writes; null when it is in service. Pure. */
function whyNotInService(name: string, { engine, fileSystem }: NodeReport): string | null {
  if (engine?.state.kind !== 'operational') return `${name} is offline.`;
  const faults = fileSystem?.stores?.faults ?? [];
  if (faults.length > 0) return explainStoreFaults(faults);
  if (!engine.quorum.quorate) return `${name} has no quorum.`;
  const absent = engine.members.find(({ state }) => state === 'absent');
  if (absent !== undefined) return `${name} does not report ${absent.name ?? String(absent.nodeId)} as a member.`;
  if (fileSystem === null) return `The cluster file system on ${name} is not responding.`;
  if (fileSystem.writability.kind === 'read-only')
    return `/etc/pve is read-only on ${name}. ${fileSystem.writability.reason}`;
  // Older agents do not report `accepting`.
  return fileSystem.synced && fileSystem.accepting !== false ? null : `/etc/pve is not in sync on ${name} yet.`;
}

const quorumNeeds = (name: string): string =>
  `Without ${name} the other nodes have no quorum, so writes to /etc/pve would pause while the agent restarts. To upgrade this node anyway, open its menu under Hosts and choose "Reinstall the agent".`;

/** Why the others cannot go on without this node, by the report of one of them; null when they can. Pure. */
function whyNotWithout(name: string, nodeId: number, other: NodeReport | undefined): string | null {
  const engine = other?.engine ?? null;
  if (engine === null) return quorumNeeds(name);
  const ring = engine.members.filter(({ state }) => state === 'member');
  const { quorate } = afterFailures([nodeId], ring, engine.quorum, decidingOn(engine.engine, true));
  return quorate ? null : quorumNeeds(name);
}
