/**
 * Keeps nodes that corosync.conf no longer has out of Pacemaker. Runs inside pmxcfs on every node.
 *
 * After a power cut Pacemaker would start nothing until it has fenced such a node, for which it has no device. One removal is not
 * enough: a controller remembers the node, and writes it back when it is elected (seen with 2.1.5). A join that was rolled back leaves
 * one too.
 */
import { listedNodes } from '../../core/engine/settings.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { CONFIGURATION_FILE } from '../../core/pacemaker/read-cib.ts';
import { messageOf } from '../../core/result.ts';
import type { Look } from '../../rollout/follower.ts';

const AGAIN_MS = 10_000;

/** The names of the cluster nodes in Pacemaker's file whose ids are not among these. Remote nodes have names as their ids. Pure. */
export const formerNodesIn = (cib: string, ids: readonly number[]): string[] =>
  [...cib.matchAll(/<node\s[^>]*>/g)].flatMap(([element]) => {
    const id = /\sid="(\d+)"/.exec(element)?.[1];
    const name = /\suname="([\w.-]+)"/.exec(element)?.[1];
    return id === undefined || name === undefined || ids.includes(Number(id)) || /\stype="remote"/.test(element)
      ? []
      : name;
  });

interface Ports {
  monotonic(): number;
  log(severity: 'notice' | 'warning', message: string): void;
}

/** The function is to be called while no rollout is open. It does not wait for Pacemaker, which may hang. */
export function formerNodesForgetter({
  log,
  monotonic,
}: Ports): (look: Pick<Look, 'treeConf' | 'treeWritable'>) => void {
  let nextMs = 0;
  let said = '';
  const forget = async (names: readonly string[]): Promise<void> => {
    // An idle pmxcfs does not need the XML parser in its memory.
    const { forgetInHa } = await import('./follow-members.ts');
    for (const name of names)
      if (await forgetInHa('corosync', name)) log('notice', `${name} is not a member and was removed from Pacemaker`);
  };
  return ({ treeConf, treeWritable }) => {
    if (!treeWritable || treeConf === null || monotonic() < nextMs) return;
    const cib = readFileOrNull(CONFIGURATION_FILE)?.toString('utf8') ?? '';
    const { nodes } = listedNodes(treeConf);
    // A new node may have the name of a former one, and its fence device must stay.
    const ids = nodes.map(({ nodeId }) => nodeId);
    const names = formerNodesIn(cib, ids).filter((former) => !nodes.some(({ name }) => name === former));
    if (nodes.length === 0 || names.length === 0) return;
    nextMs = Infinity;
    void forget(names)
      .catch((error: unknown) => {
        if (messageOf(error) !== said) log('warning', `Pacemaker still lists ${names.join(', ')}: ${messageOf(error)}`);
        said = messageOf(error);
      })
      .finally(() => (nextMs = monotonic() + AGAIN_MS));
  };
}
