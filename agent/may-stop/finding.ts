/** A reason for or against stopping a node. */

export interface Finding {
  /** The subject of the finding. Programs may rely on it. */
  readonly id:
    | 'away'
    | 'behind'
    | 'change'
    | 'disks'
    | 'guests'
    | 'links'
    | 'nodes'
    | 'quorum'
    | 'room'
    | 'services'
    | 'unknown'
    | 'witness';
  /** `prevents`: the node must not stop now. `costs`: something stops with it. `fact`: good to know. */
  readonly weight: 'prevents' | 'costs' | 'fact';
  readonly sentence: string;
}

/** `short`: the clause for the headline, when this is the first finding. */
export type Weighed = Finding & { readonly short?: string };

export const prevents = (id: Finding['id'], short: string, sentence: string): Weighed => ({
  id,
  weight: 'prevents',
  sentence,
  short,
});
export const costs = (id: Finding['id'], short: string, sentence: string): Weighed => ({
  id,
  weight: 'costs',
  sentence,
  short,
});
export const fact = (id: Finding['id'], sentence: string): Weighed => ({ id, weight: 'fact', sentence });
