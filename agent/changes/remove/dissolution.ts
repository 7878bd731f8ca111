/** A node's part in the dissolution of its cluster: it only agrees. departure.ts then takes it out, as at a removal. */
import type { Part, Said } from '../../rollout/follower.ts';

export class Dissolution implements Part {
  carryOut(): Promise<Said> {
    return Promise.resolve({ state: 'done', detail: 'this node is ready to leave' });
  }
  rollBack(): Promise<string> {
    return Promise.resolve('this node stays in the cluster');
  }
  beforeRecord(): Promise<readonly never[]> {
    return Promise.resolve([]);
  }
  rest(): Promise<boolean> {
    return Promise.resolve(false);
  }
  facts(): Record<never, never> {
    return {};
  }
}
