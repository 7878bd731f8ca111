/** A sign is what one line of a log means. The rules know signs only, and no program's wording. */
import type { Trigger } from './known-triggers.ts';

/** Another node: its id, or its name. */
export type Peer = number | string;

/** `engine`: Corosync, or the bundled engine. */
export type Daemon = 'engine' | 'pmxcfs' | 'supervisor';

/**
 * A mark tells something about the log or the cluster, and is no event. The first four are routine lines that nobody searches for,
 * so a log that has them was not filtered. `routine` is any other line that comes with each change of a link or of the ring.
 */
export type Mark =
  | 'ring-routine'
  | 'files-routine'
  | 'unit-started'
  | 'unit-ended'
  | 'routine'
  | 'bwlimit'
  | 'witness'
  | 'virtual'
  | 'encryption-optional'
  | 'multicast';

export type Sign =
  /** A new membership. Corosync names its members in a line of their own. */
  | {
      kind: 'ring';
      id: string;
      members: readonly Peer[] | null;
      joined: readonly Peer[];
      left: readonly Peer[];
      stalledMs?: number;
      isTokenLost?: boolean;
      votes?: number;
    }
  /** `sync` comes before the line of its ring, `quorum` after it. `files` is the view of pmxcfs. */
  | { kind: 'members'; members: readonly Peer[]; of: 'sync' | 'quorum' | 'files'; self?: number }
  /** Why nodes have left. `failed`: without a goodbye. */
  | {
      kind: 'left';
      peers: readonly Peer[];
      how: 'failed' | 'stopped' | 'removed' | 'deaf' | 'untold';
      silentMs?: number;
    }
  /** Pacemaker, or the HA of Proxmox VE, has lost a node or has it again. */
  | { kind: 'peer'; name: string; id?: number; isMember: boolean; by: 'pacemaker' | 'ha' }
  /** Only the bundled engine logs the `votes` of its partition, here and with a ring. */
  | { kind: 'quorum'; has: boolean; votes?: number }
  /** One of the redundant rings of Corosync 2. */
  | { kind: 'faulty-ring'; link: number; isOver: boolean }
  /** The nodes cannot agree on a ring. */
  | { kind: 'no-ring' }
  /** pmxcfs compares its data with all members, and takes no write until each has answered. */
  | { kind: 'sync'; isOver: boolean }
  /** The token is late, or lost. `lacksMessages`: the token arrives, but the node gives up because it keeps missing messages. */
  | { kind: 'token'; isLost: boolean; ms: number | null; lacksMessages?: boolean }
  /** An administrator has lowered the expected votes on that node. */
  | { kind: 'forced-quorum'; peer: Peer; votes: number }
  /** `arrives`: whether the peer's packets still come. `card`: this node's own card, which is down. */
  | {
      kind: 'link';
      peer: Peer;
      link: number;
      isUp: boolean;
      silentMs?: number;
      arrives?: boolean;
      card?: string;
      /** The line usually repeats the one before it, so it counts only for a link that is still down. */
      isEcho?: boolean;
    }
  /** knet has chosen the link that carries the traffic to a peer. */
  | { kind: 'best-link'; peer: Peer; link: number }
  /** `head`: the oldest message that some node lacks. */
  | { kind: 'retransmit'; head: string }
  /** `ms`: for how long the loss has lasted, or has been over. */
  | { kind: 'loss'; peer: Peer; link: number; isOver: boolean; ms: number }
  | { kind: 'mtu'; peer: Peer; link: number; bytes: number | null; isOver: boolean }
  /** knet cannot measure the MTU of some path. */
  | { kind: 'no-mtu' }
  | { kind: 'stall'; daemon: Daemon; ms: number; tokenMs?: number }
  /** `newVersion`: that of a Corosync from 3.2 on. */
  | { kind: 'start'; daemon: Daemon; isBundled?: boolean; id?: number; newVersion?: string }
  /** The start before it was that of a second copy, which has given up. */
  | { kind: 'second-copy'; daemon: Daemon }
  | { kind: 'stop'; daemon: Daemon }
  /** `how` completes "Corosync ...". */
  | { kind: 'died'; daemon: Daemon; how: string }
  /** A client has lost its connection to Corosync. */
  | { kind: 'orphan' }
  /** `daemon` is null for another process. */
  | { kind: 'out-of-memory'; daemon: Daemon | null; process: string }
  | { kind: 'boot' }
  /** `isHint`: the line also occurs without a shutdown, so it counts only at the end of a boot. */
  | { kind: 'shutdown'; isHint?: boolean }
  /** A daemon does not start. `why` is its own message. */
  | { kind: 'bad-config'; daemon: Daemon; why: string }
  /** pmxcfs or Pacemaker cannot connect to Corosync. */
  | { kind: 'no-engine' }
  | { kind: 'panic' }
  /** The whole machine has run out of memory, and another process was killed. */
  | { kind: 'no-memory' }
  /** The kernel reports that a processor or a task is stuck. */
  | { kind: 'hung'; task: string | null }
  | { kind: 'card'; name: string; isUp: boolean }
  /** A packet fails its check. `from`: the sender's name or address. */
  | { kind: 'key'; from: string | null }
  /** The versions of corosync.conf differ. `peer` is null when the file of this node is the odd one. */
  | { kind: 'version'; peer: Peer | null; odd: number | null; usual: number | null }
  /** `hits`: the fault has reached the cluster's own files. */
  | { kind: 'disk'; fault: 'full' | 'failing'; hits: boolean }
  /** sbd's disk is slow or away, or (`device` is null) sbd has no sign of life from its servants. */
  | { kind: 'sbd-late'; device: string | null; seconds: number | null }
  /** pmxcfs cannot send, or can write again. `isLong`: it has tried for seconds. */
  | { kind: 'writes'; work: boolean; isLong?: boolean }
  /** A merge has replaced this node's /etc/pve, and `file` is its former database. Only `lost` has `paths`, as a phrase. */
  | { kind: 'set-aside'; file: string; state: 'saved' | 'lost' | 'harmless'; paths?: string }
  /** The process that had stopped feeding the watchdog feeds it again. */
  | { kind: 'fed' }
  /** The node's watchdog is no longer fed (`armed`), resets it now, or has caused the last boot. `why` is a clause. */
  | { kind: 'watchdog'; state: 'armed' | 'expired' | 'caused-boot'; why?: string }
  /**
   * `peer` is null for this node. `assumed`: the cluster only waits until the node's own watchdog must have reset it. `told`: the
   * node runs, and hears that it was fenced. `why` completes "because ...", and is the error where the fencing has failed.
   */
  | {
      kind: 'fence';
      peer: Peer | null;
      /** `confirmed`: a person has told the cluster that the node is off. No device has acted. */
      state: 'ordered' | 'done' | 'assumed' | 'failed' | 'told' | 'confirmed';
      why?: string;
      resource?: string;
      client?: string;
      isByDisk?: boolean;
      /** The node was switched off, and not reset. */
      isOff?: boolean;
      /** The reason is that the node is no member any more. */
      hasLeft?: boolean;
    }
  /**
   * An action on a resource has failed. `result` may be empty. `action` is empty where the line says only that it has failed too
   * often. `isRecalled`: the scheduler repeats an old failure each time that it runs.
   */
  | { kind: 'resource'; name: string; on: string | null; action: string; result: string; isRecalled: boolean }
  /** The agent of a resource says why it fails. */
  | { kind: 'agent-error'; name: string; why: string }
  /** No rule knows the line. */
  | { kind: 'unusual' }
  /** HA has decided to start a guest or resource on another node. */
  | { kind: 'guest'; name: string; from: string; to: string }
  | { kind: 'guest-stop' }
  | { kind: 'trigger'; trigger: Trigger; detail: string }
  /** Ringmaster begins a change. `name` completes "Ringmaster ...". `node`: the one node that it concerns, if not the writer. */
  | {
      kind: 'change';
      change: 'join' | 'remove' | 'engine' | 'restart' | 'maintenance' | 'upgrade' | 'network' | 'conf' | 'rollback';
      name: string;
      node?: string;
      id?: number;
      /** A trial that only reloads the file, and restarts nothing. */
      isReload?: boolean;
      /** The line reports a finished rollback, and this is its reason. */
      why?: string;
    }
  /** The trial of corosync.conf is over, and the file stays. */
  | { kind: 'confirmed' }
  /** `links`: the link that changes and the temporary one. Only the beginning names them. */
  | { kind: 'address-change'; state: 'begun' | 'kept' | 'rolled-back'; links: readonly number[] }
  /** A failure drill begins, or has passed after `lastedMs`. */
  | { kind: 'drill'; id: string; lastedMs: number | null }
  | { kind: 'mark'; mark: Mark }
  /** `name` completes "during ...". */
  | { kind: 'job'; name: string; isOver: boolean }
  | { kind: 'witness'; isUp: boolean }
  | { kind: 'clock' }
  /** The text shows that lines were left out. */
  | { kind: 'gap' }
  /** This node's own id or address, or the name of another id. */
  | { kind: 'identity'; id?: number; address?: string; name?: string };

export type SignKind = Sign['kind'];
export type SignOf<Kind extends SignKind> = Sign & { kind: Kind };

export function peersIn(sign: Sign): readonly Peer[] {
  switch (sign.kind) {
    case 'ring':
      return [...(sign.members ?? []), ...sign.joined, ...sign.left];
    case 'members':
      return sign.members;
    case 'left':
      return sign.peers;
    case 'peer':
      return [sign.name];
    case 'guest':
      return [sign.from, sign.to];
    case 'resource':
      return sign.on === null ? [] : [sign.on];
    case 'link':
    case 'mtu':
    case 'fence':
      return sign.peer === null ? [] : [sign.peer];
    default:
      return [];
  }
}

/** A message, and its sign made of the groups of the match. The first pattern that matches decides. */
export type Pattern = readonly [RegExp, Sign | ((...groups: string[]) => Sign | null)];

export function firstSign(patterns: readonly Pattern[], message: string): Sign | null {
  const found = patterns.find((one) => one[0].test(message));
  if (found === undefined) return null;
  const [pattern, sign] = found;
  return typeof sign === 'function'
    ? sign(...(pattern.exec(message) ?? []).slice(1).map((group) => group ?? ''))
    : sign;
}

export const mark = (name: Mark): Sign => ({ kind: 'mark', mark: name });

/** The first group of the match, if there is one, is the detail: a card, a unit or a number. */
export const trigger =
  (name: Trigger) =>
  (detail = ''): Sign => ({ kind: 'trigger', trigger: name, detail });

/**
 * Reads a list of node ids. It stops at three blanks, because a log that was pasted as a table may have other numbers in the next
 * column.
 */
export const idsIn = (text: string): number[] => (text.replace(/(?<=\d) {3}.*/, '').match(/\d+/g) ?? []).map(Number);

/** Proxmox VE calls a guest `vm:104`, and the agent's resource for it is `vm-104`. */
export const guestName = (id: string): string =>
  id.replace(/^(vm|ct)[:-](?=\d+$)/, (start) => `${start.slice(0, 2).toUpperCase()} `);

/** The name of a change that does not name its node: it is the one that has written the line. */
export const REMOVED_ITSELF = 'removed it from the cluster';
