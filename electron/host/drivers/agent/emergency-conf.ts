/**
 * Without quorum: installs one corosync.conf on every reachable node, compares the copies, and writes it to /etc/pve.
 */
import { model, parse } from '../../../../agent/conf/index.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { AgentClient } from '../../agent/client.ts';
import type { PlacedStep } from '../../operations.ts';
import { NO_NODE_REACHABLE } from '../driver.ts';

export interface EmergencyNode {
  readonly name: string;
  /** Null when the node is unreachable. */
  readonly client: AgentClient | null;
}

interface EmergencyConf {
  readonly nodes: readonly EmergencyNode[];
  readonly text: string;
  readonly author: string;
  readonly operation: string;
  readonly onStep: (step: PlacedStep) => void;
}

/**
 * Rejects with the nodes that failed. The others keep the new file, because rolling back would leave a mixture as well.
 */
export async function emergencyConf({ nodes, text, author, operation, onStep }: EmergencyConf): Promise<void> {
  const reachable = nodes.flatMap(({ name, client }) => (client === null ? [] : [{ name, client }]));
  // Nodes that the new file no longer lists do not need it.
  const listed = new Set(model(parse(text)).nodelist.map((node) => node.name));
  const missing = nodes.filter(({ name, client }) => client === null && listed.has(name)).map(({ name }) => name);
  const digests = new Map<string, string>();
  const failed: string[] = [];
  for (const { name, client } of reachable) {
    try {
      // The suffix distinguishes the steps of the nodes.
      const { digest } = await client.installLocalConf(`${operation}.${name}`, { text, author });
      digests.set(name, digest);
    } catch (error) {
      failed.push(`${name}: ${messageOf(error)}`);
    }
  }
  const distinct = new Set(digests.values());
  const same = distinct.size === 1 && failed.length === 0;
  const where = reachable[0]?.name ?? '';
  const command = 'sha256sum /etc/corosync/corosync.conf';
  const compared = [...digests].map(([name, digest]) => `${name}: ${digest}`);
  const away = missing.length === 0 ? [] : [`unreachable: ${missing.join(', ')}`];
  onStep({
    id: 'compare',
    title: 'Compare the copies',
    command,
    where,
    state: same ? 'done' : 'failed',
    output: [...compared, ...failed, ...away],
  });
  if (failed.length > 0) throw new Error(`The file could not be installed on some nodes. ${failed.join('. ')}`);
  if (distinct.size > 1) throw new Error('corosync.conf differs between the nodes. Apply the emergency change again.');
  const [first] = reachable;
  if (first === undefined) throw new Error(NO_NODE_REACHABLE);
  await first.client.publishLocalConf(`${operation}.tree`);
  if (missing.length > 0) {
    throw new Error(
      `${missing.join(', ')} is unreachable. Install the same file there before its cluster engine starts: with a different file it may form a separate cluster.`,
    );
  }
}
