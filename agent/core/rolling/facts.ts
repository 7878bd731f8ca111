/**
 * The facts from which a rolling update or reboot is planned and led. They are the same on every kind of cluster. One look gives the
 * cheap ones; the others are questions, which the plan and the run ask when their answer decides.
 */
import type { Checkup } from '../health/full-check/checkup.ts';
import type { ClusterFacts } from '../health/cluster/facts.ts';
import type { NodeWork } from '../may-stop/gates/list.ts';
import { err, type Result } from '../result.ts';
import type { StandbyForecast } from './ha-forecast.ts';

export interface SeenNode {
  /** It is different after each boot. */
  readonly boot: string;
  /** A reboot was ordered during this boot. */
  readonly isRebooting: boolean;
  /** Why a person has to reboot it, as a clause; null when the run can. */
  readonly rebootByHand: string | null;
  /** The node still carries out an action of the run, perhaps for a leader that has died. */
  readonly isActing: boolean;
  /** It rises while that action gets on. */
  readonly actionProgress?: number;
  /** The node has yet to start guests with `onboot`. */
  readonly isStarting: boolean;
  /** It reads the run's record at its boot, and starts no guest of `staysOff`. */
  readonly keepsGuestsOff: boolean;
  /** Corosync, its qdevice or Pacemaker is not enabled at boot, as pcs leaves them. `not-started`: one of them does not run now. */
  readonly autostart?: 'disabled' | 'not-started';
  /** Work that belongs to none of its guests, as a clause: "VM 100 migrates there". */
  readonly busyWith: string | null;
  /** Bytes. */
  readonly freeMemory: number;
  /** The model of its processor. */
  readonly processor: string;
  /** The storages that it should have, and that do not work. */
  readonly storagesDown: readonly string[];
  /** The free bytes of its storages, where it tells them. */
  readonly freeSpace?: Readonly<Record<string, number>>;
}

export interface SeenGuest {
  readonly vmid: number;
  readonly kind: 'vm' | 'container';
  readonly name: string | null;
  readonly node: string;
  /** A paused guest runs. */
  readonly state: 'running' | 'off' | 'unknown';
  /** The most memory that it may have, and the part that it takes now. Bytes. */
  readonly memory: number;
  readonly memoryUsed: number | null;
  /** Its node starts it at a boot. */
  readonly onBoot: boolean;
  /** Its option `startup`; `up` is in seconds. */
  readonly startup?: { readonly order: number | null; readonly up: number };
  /** Why its last start has failed, where its node keeps that. */
  readonly failure?: string;
  /** The operation that works on it: backup. */
  readonly busyWith: string | null;
  /** A migration copies volumes of these storages, which no other node has. Unused disks and snapshots count. */
  readonly ownStorages: readonly string[];
  /** The bytes of those volumes by their storage, as far as its file tells them. */
  readonly copiedBytes?: Readonly<Record<string, number>>;
  /** The keys of the lines of its file that are not known to work on another node. */
  readonly unchecked?: readonly string[];
  /** It uses all features of its node's processor (`cpu: host`). */
  readonly needsSameProcessor: boolean;
  /** HA lists it and ignores it. This command gives it back to HA, which starts it. */
  readonly backToHa?: readonly string[];
  /** Null unless HA manages it. */
  readonly ha: {
    readonly id: string;
    /** HA chooses its node, because a rule names it. */
    readonly isRuled: boolean;
    /** HA stops it when one of these resources stops. */
    readonly needs?: readonly string[];
    /** The node to which HA moves it back by itself. */
    readonly prefers: string | null;
  } | null;
}

/** The fields of pacemaker/ha-state.ts that a run reads. The app describes HA of Proxmox VE with the same ones. */
interface SeenHa {
  readonly isPaused: boolean;
  /** It moves guests by their load, also onto a node that is being emptied, unless that is in standby. */
  readonly rebalances?: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  readonly resources: readonly {
    readonly id: string;
    readonly vmid: number | null;
    readonly state: string;
    readonly nodes: readonly string[];
    readonly promotedOn?: readonly string[];
    readonly failures?: readonly Record<'node' | 'operation' | 'reason', string>[];
    readonly note?: string;
  }[];
}

export interface SeenCluster {
  /** `underWay` must leave the run itself out. A link that is not known to work counts as down. */
  readonly cluster: ClusterFacts;
  /** By name. An error is a whole sentence on why the node gave no answer. */
  readonly nodes: ReadonlyMap<string, Result<SeenNode, string>>;
  readonly guests: readonly SeenGuest[];
  /** Null in a cluster without HA. */
  readonly ha: Result<SeenHa, string> | null;
  /** The answers since this look, by `keyOf` their question. */
  readonly answers?: ReadonlyMap<string, InquiryReply>;
}

/** Each question is about one node. None changes anything. */
export type Question = { readonly node: string } &
  /** `after`: these nodes have their turns first. */
  (
    | { readonly kind: 'forecast'; readonly after: readonly string[] }
    | { readonly kind: 'start'; readonly vmid: number }
    | { readonly kind: 'work'; readonly before?: 'update' }
    | { readonly kind: 'software' }
    | { readonly kind: 'checkup' }
    | { readonly kind: 'ceph-daemons' }
    | { readonly kind: 'ceph-is-back'; readonly daemons: readonly string[] }
    | { readonly kind: 'migration'; readonly vmid: number; readonly target: string }
    | { readonly kind: 'update'; readonly id: string }
  );

/** The values of good answers. "No" and "unknown" are both errors, with whole sentences. */
export interface Replies {
  /** All that HA would do when the standby of the node begins, and when it ends. */
  readonly forecast: StandbyForecast;
  /** The guest would start on its node with the file that it has now: its disks, discs, devices and bridges are there. */
  readonly start: null;
  /** The answers of may-stop's gates before a stop of the node, or before its update. */
  readonly work: NodeWork;
  /** The daemons of all nodes that are up. Null from a node that has none. */
  readonly 'ceph-daemons': readonly string[] | null;
  /** Null when it is. Otherwise its daemons run, and its placement groups are recovering. */
  readonly 'ceph-is-back': { readonly reason: string; readonly uncleanGroups: number } | null;
  /** The guest passes the checks of a migration: disks, devices, bridges, machine type and processor. */
  readonly migration: null;
  readonly software: {
    /** Why a person has to update the node; null when the run can. */
    readonly byHand: string | null;
    readonly refusal: string | null;
    /** The number of updates that wait; null when it is unknown. */
    readonly waiting: number | null;
    readonly names?: readonly string[];
  };
  readonly update: {
    readonly state: 'not-begun' | 'running' | 'done' | 'failed';
    readonly reason: string | null;
    /** The lines that it has printed. */
    readonly lines?: number;
  };
  /** It examines the whole cluster. */
  readonly checkup: Pick<Checkup, 'findings' | 'silent'>;
}

export type InquiryReply<Kind extends keyof Replies = keyof Replies> = Result<Replies[Kind], string>;

export const keyOf = (question: Question): string => JSON.stringify(question, Object.keys(question).sort());

export const nodeIn = ({ nodes }: Pick<SeenCluster, 'nodes'>, name: string): Result<SeenNode, string> =>
  nodes.get(name) ?? err(`${name} is offline.`);

export const guestName = ({ kind, name, vmid }: Pick<SeenGuest, 'kind' | 'name' | 'vmid'>): string =>
  `${kind === 'vm' ? 'VM' : 'CT'} ${vmid}${name === null ? '' : ` (${name})`}`;

/** Looks answers up, and collects the questions that have none. A decision is valid only when no question is open. */
export class Inquiry {
  readonly seen: SeenCluster;
  readonly #open = new Map<string, Question>();

  constructor(seen: SeenCluster) {
    this.seen = seen;
  }

  get open(): Question[] {
    return [...this.#open.values()];
  }

  /** Returns the answer if there is one, and asks for nothing. */
  known<Asked extends Question>(question: Asked): InquiryReply<Asked['kind']> | undefined {
    return this.seen.answers?.get(keyOf(question)) as InquiryReply<Asked['kind']> | undefined;
  }

  ask<Asked extends Question>(question: Asked): InquiryReply<Asked['kind']> {
    const answer = this.known(question);
    if (answer === undefined) this.#open.set(keyOf(question), question);
    return answer ?? err('Not checked yet.');
  }
}
