/** The membership, links and votes as the cluster engine of one node reports them. */
import type { EngineKind } from '../../conf/engines.ts';
import type { QuorumStatus as CountedVotes } from '../../quorum/quorum.ts';
import type { NodeId, RingId } from '../../totem/ids.ts';

export type EngineState =
  | { readonly kind: 'operational' }
  | { readonly kind: 'forming' } // gather, commit or recovery
  /** Another node has a newer corosync.conf: this one stays out of the ring until it has it too. */
  | { readonly kind: 'outdated'; readonly reason: string }
  /** The engine does not run, or cannot be reached. */
  | {
      readonly kind: 'down';
      readonly reason: string;
      /** When the engine's process last answered, in milliseconds since 1970. Only for a process that runs and is silent now. */
      readonly silentSinceMs?: number;
    };

export interface MemberStatus {
  readonly nodeId: NodeId;
  /** `name` in the nodelist, or null where the configuration gives none. */
  readonly name: string | null;
  readonly votes: number;
  /** ringX_addr of every configured link, in order of link number. */
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
  /** `member`: in the current ring. `absent`: in the nodelist, not in the ring. */
  readonly state: 'member' | 'absent';
  readonly local: boolean;
  /** The last departure of an absent node, if the engine has seen it since its start. */
  readonly left?: Departure;
}

/** When and why a node left the ring. */
export interface Departure {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** One clause without a full stop: "its engine was stopped". */
  readonly reason: string;
}

export interface LinkStatus {
  readonly link: number;
  readonly peer: NodeId;
  readonly address: string;
  /** The same as `state` being up. */
  readonly connected: boolean;
  /** `untested`: there was neither an answer nor a timeout yet. */
  readonly state: 'up' | 'down' | 'untested';
  /** Since when, in milliseconds since 1970; null when the engine does not tell. */
  readonly since: number | null;
  /** Smoothed round trip in microseconds; null before the first measurement. */
  readonly latencyUs: number | null;
  /** Largest IP packet in bytes that is known to pass; null before it was measured, or when the engine does not tell. */
  readonly mtu: number | null;
  /** How often it failed since the engine started. */
  readonly failures: number;
  /** On Corosync: the peer has not answered on ACK_PORT for seconds, on any link. Missing where this node sends no direct acks. */
  readonly areAcksBlocked?: boolean;
}

/** Two members that reach each other only through a third one, because no link between them works. */
export interface DetourStatus {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly through: NodeId;
}

/** Votes as votequorum counts them. */
export interface QuorumStatus extends CountedVotes {
  /** Corosync, with auto_tie_breaker: the node whose half goes on when all nodes were together before. */
  readonly tieNode?: NodeId;
  /** The QDevice, if corosync.conf names one. `pvecm status --json` and stored captures use this name. */
  readonly witness?: QDeviceStatus;
}

/** The quorum device of votequorum(5): a host outside of the cluster whose votes go to one part of it. */
export interface QDeviceStatus {
  /** Its name or address in corosync.conf. */
  readonly host: string;
  /**
   * The votes that it can give. They are in `totalVotes` while this node's part has them. 0 while it rests, because an odd number
   * of votes needs no QDevice.
   */
  readonly votes: number;
  /** The members of the ring, as corosync-quorumtool(8) shows them in its column Qdevice. */
  readonly members: readonly QDeviceContact[];
  /** Set for lms on a host without our agent. With two nodes, its one vote does not tell it from ffsplit. */
  readonly algorithm?: 'lms';
}

export interface QDeviceContact {
  readonly nodeId: NodeId;
  /** `none`: the node has no client of the QDevice. `silent`: the client does not answer the engine. */
  readonly client: 'none' | 'silent' | 'answers';
  /** The QDevice votes for the node's part. */
  readonly votes: boolean;
}

export interface EngineStatus {
  readonly engine: EngineKind;
  readonly state: EngineState;
  readonly clusterName: string;
  /** config_version the engine runs with, which may lag behind the file. */
  readonly configVersion: number;
  readonly transport: string;
  /** The UDP port of the first link; missing when corosync.conf cannot be read. */
  readonly port?: number;
  readonly localNode: NodeId;
  readonly ringId: RingId | null;
  /** Every configured node, and every member, in ring order (ascending node id). */
  readonly members: readonly MemberStatus[];
  readonly links: readonly LinkStatus[];
  /** Missing when all members reach each other directly, and with Corosync, which has no detours. */
  readonly detours?: readonly DetourStatus[];
  readonly quorum: QuorumStatus;
}
