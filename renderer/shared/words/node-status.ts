import { NODE_STATES, type NodeStatus } from '../../../agent/core/health/cluster/node-state.ts';
import type { Tone } from './host-words.ts';

/** The badge beside the name of a node. */
export function describeStatus({ state }: NodeStatus): { tone: Tone; words: string } {
  const { isFailure, title } = NODE_STATES[state];
  return { tone: isFailure ? 'bad' : state === 'online' ? 'good' : 'quiet', words: title };
}
