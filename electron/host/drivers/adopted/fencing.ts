/**
 * High availability that is active on an adopted cluster: it fences nodes, or stops what runs on them, when a change
 * costs the ring. Asks its nodes, and adds what a plan says of sbd.
 */
import { cannotBeDisarmed, isArmed, type NodeSbd } from '../../../../agent/core/conf/watchdogs/self-fencing.ts';
import { runsPacemaker } from '../../../../agent/core/health/observation/host-state.ts';
import type { Fencing } from './active-ha.ts';
import { onAnyNode } from './on-nodes.ts';
import { fencingOfPacemaker } from '../pacemaker/fencing.ts';
import { fencingOfProxmox } from '../proxmox/fencing.ts';
import { unconnectedOf, type Survey, type SurveyedNode } from './survey.ts';

type Asked = Pick<Survey, 'manager' | 'nodes'>;

export const nodesWithHa = ({ manager, nodes }: Asked): SurveyedNode[] =>
  nodes.filter(({ facts }) => manager === 'proxmox' || runsPacemaker(facts.observation));

/** Tries one node with HA after the other, until the work succeeds. Null without such a node. Rejects with every failure. */
export const onNodeWithHa = <T>(asked: Asked, work: (node: SurveyedNode) => Promise<T>): Promise<T | null> =>
  onAnyNode(nodesWithHa(asked), work);

/** Returns the fencing state at the time of the survey, or null if the cluster has no active fencing or HA. */
export const askFencing = async (survey: Pick<Survey, 'manager' | 'nodes' | 'status'>): Promise<Fencing | null> =>
  survey.manager === 'proxmox'
    ? fencingOfProxmox(survey.nodes, unconnectedOf(survey).length > 0)
    : onNodeWithHa(survey, async ({ facts }) => fencingOfPacemaker(facts.observation));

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
