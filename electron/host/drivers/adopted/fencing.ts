/**
 * High availability that is active on an adopted cluster: it fences nodes, or stops what runs on them, when a change
 * costs the ring. Asks its nodes, and adds what a plan says of sbd.
 */
import { cannotBeDisarmed, isArmed, type NodeSbd } from '../../../../agent/conf/watchdogs/self-fencing.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { Fencing } from './active-ha.ts';
import { askPacemakerFencing } from './pacemaker/fencing.ts';
import { askProxmoxFencing } from './proxmox/fencing.ts';
import type { Survey, SurveyedNode } from './survey.ts';

type Asked = Pick<Survey, 'manager' | 'nodes'>;

/** Tries one node with HA after the other, until the work succeeds. Null without such a node. Rejects with every failure. */
export async function onNodeWithHa<T>(
  { manager, nodes }: Asked,
  work: (node: SurveyedNode) => Promise<T>,
): Promise<T | null> {
  const reasons: string[] = [];
  for (const node of nodes.filter(({ facts }) => manager === 'proxmox' || facts.running.pacemaker)) {
    try {
      return await work(node);
    } catch (error) {
      reasons.push(messageOf(error));
    }
  }
  if (reasons.length > 0) throw new Error(reasons.join('; '));
  return null;
}

/** Null where nothing is active. */
export const askFencing = (asked: Asked): Promise<Fencing | null> =>
  onNodeWithHa(asked, asked.manager === 'proxmox' ? askProxmoxFencing : askPacemakerFencing);

/** Adds what a plan says of sbd without a disk. Maintenance mode is not offered then, because it would promise safety. */
export function withSbd(fencing: Fencing | null, nodes: readonly NodeSbd[]): Fencing | null {
  const timeouts = nodes.flatMap(({ sbd }) => (sbd !== null && isArmed(sbd) ? [sbd.timeoutS] : []));
  if (timeouts.length === 0) return fencing;
  const sbd = cannotBeDisarmed(Math.min(...timeouts));
  const sentence = fencing === null ? sbd : `${fencing.sentence} ${sbd}`;
  return {
    sentence,
    advice: 'This change keeps quorum. Changes that could cause a loss of quorum are refused.',
    canDisarm: false,
    disarm: null,
  };
}
