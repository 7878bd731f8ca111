/** The one state of a node, and its words on every screen. Pure. */
import { toSentence } from '../../typography.ts';
import type { NodeFinding } from '../node/fault.ts';
import { hasAgent, isProxmox } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { STRAY_STATES, type Reporter, type StrayRole } from './identify.ts';
import { listConfirming, type AssessedNode, type Scene } from './nodes.ts';

/**
 * `offline`: the members of the cluster miss it, and it may still run. `fenced`: the cluster has fenced it, so it runs nothing.
 * `cut-off`: its engine runs in another partition. `stopped`: the host responds, and its engine does not run. `maintenance`: the
 * standby of Proxmox VE. `unknown`: nothing says whether it is a member.
 */
export type NodeState =
  | 'online'
  | 'standby'
  | 'maintenance'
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
  maintenance: { title: 'Maintenance', phrase: 'in maintenance mode', isFailure: false },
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
  /** It takes no part in the cluster, as far as the last report goes. A node in standby may or may not. */
  readonly isOut?: true;
  /** It is out, but its host responds over SSH. */
  readonly responds?: true;
  /** Why it is out, as one sentence: `SSH is not responding.` */
  readonly why?: string;
  /** Since when it is out, in milliseconds since 1970 by this computer's clock. */
  readonly sinceMs?: number;
  /** Its host responds, but is no longer configured as this node. */
  readonly role?: StrayRole;
}

type Absence = Pick<NodeStatus, 'role' | 'state' | 'why'>;

/** The node takes no part in the ring, or no longer can: the others notice a stopped engine a moment later. */
export const isOut = ({ faults, state }: AssessedNode): boolean => state === 'absent' || faults[0]?.part === 'engine';

export function decideStatus(node: AssessedNode, scene: Scene<Reporter>): NodeStatus {
  const { entry, faults, inStandby, offMark } = node;
  // The last known state of an unreachable cluster says nothing about a node.
  if (!scene.primary.isLive)
    return { state: 'unknown', why: 'No node of the cluster is responding.', ...(isOut(node) && { isOut: true }) };
  const standby = scene.reporters.some(({ observation }) => isProxmox(observation)) ? 'maintenance' : 'standby';
  if (!isOut(node)) {
    if (valueOf(scene.primary.observation.partial)?.unsure.includes(node.nodeId) === true && !inStandby)
      return { state: 'unknown', why: 'The files do not have its status.' };
    if (node.isChanging && faults[0]?.part === 'files') return { state: 'changing' };
    return { state: inStandby ? standby : 'online' };
  }
  if (offMark?.isOff === true) return { state: 'off', isOut: true };
  const absence = explainAbsence(node, scene);
  const sinceMs = absence.state === 'unknown' ? undefined : findStart(node, scene);
  const state = node.isChanging ? 'changing' : inStandby ? standby : absence.state;
  const responds = node.host?.isLive === true || entry?.contact === 'connected';
  return { ...absence, state, isOut: true, ...(responds && { responds }), ...(sinceMs !== undefined && { sinceMs }) };
}

/** Combines what the ring says with what the node and the connection to it say, which is newer and says more. */
function explainAbsence(node: AssessedNode, scene: Scene<Reporter>): Absence {
  const { entry, host, left, nodeId, role } = node;
  const { partitions, primary } = scene;
  if (role !== undefined && role !== 'unknown')
    return { state: 'stray', role, why: `The host is reachable, but ${STRAY_STATES[role]}.` };
  if (role === 'unknown' && primary.observation.partial !== undefined)
    return { state: 'unknown', why: 'The files do not have its status.' };
  if (host?.isLive === true)
    return role === 'unknown' ? { state: 'unknown', why: 'Corosync is not responding.' } : explainFromNode(node, host);
  if (partitions.slice(1).some(({ nodeIds }) => nodeIds.includes(nodeId)))
    return { state: 'cut-off', why: 'It is a member of another partition.' };
  const why = whyUnreachable(node, scene);
  // A partition without quorum may itself be the one that is cut off, so its word counts only if SSH gets no response either.
  const isSilent = entry?.contact === 'unreachable' && entry.responds !== true;
  if (!primary.status.quorum.quorate && !(isSilent && primary.status.state.kind !== 'down'))
    return { state: 'unknown', why: why ?? 'No connected node can tell whether it is online.' };
  const state =
    entry?.contact !== 'connected' && entry?.responds !== true && isFenced(node, scene) ? 'fenced' : 'offline';
  // Pacemaker also calls a node offline on which only Pacemaker is stopped.
  if (primary.observation.partial !== undefined) return { state };
  return { state, why: why ?? (left === undefined ? 'The other nodes cannot reach it.' : toSentence(left.reason)) };
}

function explainFromNode(node: AssessedNode, { observation, status: { port, state } }: Reporter): Absence {
  const told = findOwnCause(node)?.message;
  switch (state.kind) {
    case 'down': {
      // An engine that hangs may continue at any time.
      const isSilent =
        observation.engine.state === 'unreadable' ||
        state.silentSinceMs !== undefined ||
        node.faults[0]?.id === 'silent';
      return { state: isSilent ? 'offline' : 'stopped', why: told ?? toSentence(state.reason) };
    }
    case 'outdated':
      return { state: 'offline', why: told ?? 'It is waiting for the new corosync.conf.' };
    case 'forming':
    case 'operational': {
      const alive = observation.partial === undefined ? 'SSH works' : 'Corosync is running there';
      const unheard = `${alive}, but the other nodes cannot reach it${port === undefined ? '' : ` on UDP port ${port}`}.`;
      return { state: node.faults[0]?.part === 'engine' ? 'offline' : 'cut-off', why: told ?? unheard };
    }
  }
}

/** A node that is cut off takes the others for dead. The partition that is shown knows better. */
export const withoutMistakes = (findings: readonly NodeFinding[], { state }: AssessedNode): readonly NodeFinding[] =>
  state === 'absent' ? findings.filter(({ id }) => id !== 'no-answer') : findings;

/** Trouble with its /etc/pve or its machine explains no absence. */
function findOwnCause(node: AssessedNode): NodeFinding | undefined {
  const [first] = withoutMistakes(node.faults, node);
  return first?.part === 'engine' || first?.part === 'ring' ? first : undefined;
}

/** The host has another key, as after a reinstallation, or it asks for a password or refuses the login. */
export const isLockedOut = (entry: AssessedNode['entry']): boolean =>
  entry?.contact === 'unknown' && entry.responds === true;

function whyUnreachable({ entry }: AssessedNode, { primary }: Scene<Reporter>): string | null {
  if (entry?.lostAtMs !== undefined) return entry.responds === true ? 'SSH refused.' : 'SSH is not responding.';
  if (isLockedOut(entry)) return 'The host responds, but the app is not logged in.';
  if (entry?.contact !== 'connected' || entry.hasNoAgent !== true) return null;
  return hasAgent(primary.observation)
    ? 'SSH works, but the agent on the host is not responding.'
    : 'SSH works, but the host does not report being a member of this cluster.';
}

/** The app may notice the loss of a connection this long after the fencing that has caused it. */
const NOTICE_MS = 60_000;

function isFenced({ entry, name }: AssessedNode, scene: Scene<Reporter>): boolean {
  if (!scene.primary.status.quorum.quorate) return false;
  // Pacemaker's history outlasts the return of a node, so only a fencing since the app has lost the node counts.
  const earliestMs = (entry?.lostAtMs ?? Infinity) - NOTICE_MS;
  return listConfirming(scene).some(({ clockOffsetMs = 0, observation: { pacemaker, proxmoxHa } }) => {
    const { fenced = [] } = valueOf(pacemaker) ?? {};
    const { services = [] } = valueOf(proxmoxHa)?.manager ?? {};
    return (
      fenced.some(({ atMs, node }) => node === name && atMs + clockOffsetMs >= earliestMs) ||
      // The HA manager of Proxmox VE recovers a guest only after it has fenced the node (Manager.pm).
      services.some(({ node, state }) => node === name && state === 'recovery')
    );
  });
}

function findStart(node: AssessedNode, { primary }: Scene<Reporter>): number | undefined {
  if (node.left !== undefined) return node.left.atMs + (primary.clockOffsetMs ?? 0);
  const toldMs = findOwnCause(node)?.sinceMs ?? null;
  return toldMs === null ? node.entry?.lostAtMs : toldMs + (node.host?.clockOffsetMs ?? 0);
}
