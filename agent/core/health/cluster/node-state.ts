/** The one state of a node, and its words on every screen. Pure. */

/**
 * `offline`: the members of the cluster miss it, and nothing says why; it may still run. `fenced`: the cluster has fenced it, so it
 * runs nothing. `cut-off`: its engine runs in another partition. `stopped`: the host responds, and its engine does not run.
 * `unknown`: nothing says whether it is a member.
 */
export type NodeState =
  | 'online'
  | 'standby'
  | 'changing'
  | 'off'
  | 'offline'
  | 'fenced'
  | 'cut-off'
  | 'stopped'
  | 'stray'
  | 'unknown';

interface StateWords {
  /** On a card and in a table. */
  readonly title: string;
  /** After "is", "are" or "2 nodes". */
  readonly phrase: string;
  /** The node is out of the cluster, and nobody has planned that. */
  readonly isFailure: boolean;
}

export const NODE_STATES: Readonly<Record<NodeState, StateWords>> = {
  online: { title: 'Online', phrase: 'online', isFailure: false },
  standby: { title: 'Standby', phrase: 'in standby', isFailure: false },
  changing: { title: 'Changing', phrase: 'being changed', isFailure: false },
  off: { title: 'Off', phrase: 'off on purpose', isFailure: false },
  offline: { title: 'Offline', phrase: 'offline', isFailure: true },
  fenced: { title: 'Fenced', phrase: 'fenced', isFailure: true },
  'cut-off': { title: 'Cut off', phrase: 'cut off', isFailure: true },
  stopped: { title: 'Stopped', phrase: 'stopped', isFailure: true },
  stray: { title: 'Not a member', phrase: 'not a member', isFailure: true },
  unknown: { title: 'Unknown', phrase: 'unknown', isFailure: false },
};

export interface NodeStatus {
  readonly state: NodeState;
  /** Why it is out, as one sentence: `SSH is not responding.` */
  readonly why?: string;
  /** Since when it is out, in milliseconds since 1970 by this computer's clock. */
  readonly sinceMs?: number;
}
