/** The prediction of what an HA manager does when nodes fail. */

export interface NodeLoss {
  readonly lost: readonly { readonly name: string; readonly nodeId: number }[];
  /** The remaining nodes keep quorum. */
  readonly isQuorate: boolean;
  /** The nodes shut down cleanly, so they need no fencing. */
  readonly isShutdown?: true;
}

export interface Effect {
  /** The id of a resource, or the name of a guest. */
  readonly name: string;
  readonly fate: 'stops' | 'unknown' | 'demoted' | 'moves' | 'promoted' | 'restarts';
  /** The node that takes it over, or the nodes among which HA will choose. */
  readonly to: readonly string[];
  /** A sentence. */
  readonly reason?: string;
  /** Only for a shutdown: Pacemaker does not stop it first. `killed`: nothing else stops it in order either. */
  readonly unmanaged?: 'stopped' | 'killed';
}

export interface FailureForecast {
  readonly effects: readonly Effect[];
  /** Sentences on the source of the prediction, and on what it assumes. */
  readonly basis: string;
}

export const NO_FORECAST: FailureForecast = { effects: [], basis: '' };
