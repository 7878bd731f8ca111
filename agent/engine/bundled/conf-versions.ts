/** Announces this node's version of corosync.conf, and fetches a newer one from other nodes. */
import type { LocalConf } from '../../os/local-conf.ts';
import { messageOf } from '../../core/result.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import { engineSettings, type EngineSettings } from '../../core/engine/settings.ts';

/** Answers to a change of corosync.conf. */
export interface EngineOptions {
  /** The text whose version is announced while a new one is on trial, else null. */
  announcedOnTrial(): string | null;
  /** Why this node cannot run with a corosync.conf that another node offers, or null. */
  whyNotTake(conf: string): Promise<string | null>;
}

interface ConfVersionsPorts extends EngineOptions {
  readonly self: NodeId;
  readonly file: LocalConf;
  settings(): EngineSettings;
  nameOf(node: NodeId): string;
  send(to: NodeId, payload: Uint8Array): void;
  /** Reads the file and applies it. */
  reload(): Promise<unknown>;
  log(severity: 'notice' | 'warning' | 'error', message: string): void;
}

export class ConfVersions {
  readonly #ports: ConfVersionsPorts;
  readonly #exchange: ConfExchange;
  #announced: number;
  #outdatedBy: string | null = null;
  #taking = false;

  constructor(ports: ConfVersionsPorts) {
    this.#ports = ports;
    this.#exchange = new ConfExchange(() => this.#toGive());
    this.#announced = this.#confirmed();
  }

  /** The version that the ring announces for this node. */
  get announced(): number {
    return this.#announced;
  }
  /** Why this node stays out of the ring, or null. */
  get outdatedBy(): string | null {
    return this.#outdatedBy;
  }
  deadline(): number {
    return this.#exchange.deadline();
  }
  timer(now: number): void {
    this.#carryOut(this.#exchange.timer(now));
  }

  /** Updates the announced version. True when it has changed. */
  look(): boolean {
    const before = this.#announced;
    this.#announced = this.#confirmed();
    return this.#announced !== before;
  }

  /** `peer` has a newer file, so this node has left the ring. */
  outdated(peer: NodeId, version: number, now: number): void {
    const { log, nameOf } = this.#ports;
    const by = `${nameOf(peer)} has version ${version} of corosync.conf and this node has ${this.#announced}`;
    if (this.#outdatedBy === null)
      log('warning', `${by}: this node cannot join until it has fetched the newer corosync.conf`);
    this.#outdatedBy = by;
    this.#carryOut(this.#exchange.outdated(peer, version, this.#announced, now));
  }

  /** This node is no longer outdated. */
  settled(): void {
    this.#outdatedBy = null;
    this.#exchange.settled();
  }

  keptOut(peer: NodeId, version: number): void {
    const mine = this.#announced;
    const words =
      version < mine
        ? 'that node cannot join until it has fetched the newer file'
        : 'this partition has quorum, so its version remains in effect. Copy the cluster’s corosync.conf to that node, or apply the change on a cluster member';
    const { log, nameOf } = this.#ports;
    log('warning', `${nameOf(peer)} has version ${version} of corosync.conf and this partition has ${mine}: ${words}`);
  }

  receive(sender: NodeId, payload: Uint8Array): void {
    this.#carryOut(this.#exchange.receive(sender, payload));
  }

  /** A file on trial may be rolled back: until it is confirmed, the version before it is usually announced. */
  #confirmed(): number {
    const announced = this.#ports.announcedOnTrial();
    const running = this.#ports.settings().configVersion;
    if (announced === null) return running;
    const settings = engineSettings(announced);
    return settings.ok ? settings.value.configVersion : running;
  }

  #toGive(): { readonly version: number; readonly conf: string } | null {
    if (this.#ports.announcedOnTrial() !== null) return null;
    try {
      return { version: this.#ports.settings().configVersion, conf: this.#ports.file.read() ?? '' };
    } catch {
      return null;
    }
  }

  #carryOut(effects: readonly ConfExchangeEffect[]): void {
    for (const effect of effects) {
      if (effect.kind === 'send') this.#ports.send(effect.to, effect.payload);
      else void this.#take(effect.by, effect.conf);
    }
  }

  /** Installs a newer file and applies it. The reason against it goes to the log, at most once a second. */
  async #take(by: NodeId, conf: string): Promise<void> {
    if (this.#outdatedBy === null || this.#taking) return;
    this.#taking = true;
    try {
      await this.#install(by, conf);
    } finally {
      this.#taking = false;
    }
  }

  async #install(by: NodeId, conf: string): Promise<void> {
    const { file, log, nameOf } = this.#ports;
    const refusal = this.#refusal(conf) ?? (await this.#ports.whyNotTake(conf));
    if (refusal !== null) return log('warning', `corosync.conf from ${nameOf(by)} was not installed: ${refusal}`);
    try {
      file.backUp();
      file.replace(conf);
      log('notice', `corosync.conf from ${nameOf(by)} was installed; the previous file is corosync.conf.bak`);
      await this.#ports.reload();
    } catch (error) {
      const words = messageOf(error);
      log('error', `corosync.conf from ${nameOf(by)} could not be installed or loaded: ${words}`);
    }
  }

  #refusal(conf: string): string | null {
    const offered = engineSettings(conf);
    if (!offered.ok) return offered.error;
    const { configVersion, clusterName, nodes } = offered.value;
    const running = this.#ports.settings();
    if (configVersion <= running.configVersion) return `it has version ${configVersion}`;
    if (clusterName !== running.clusterName) return `it belongs to the cluster ${clusterName}`;
    if (!nodes.some((node) => node.nodeId === this.#ports.self))
      return "this node has been removed from the cluster and is no longer in the file's nodelist";
    return null;
  }
}

/**
 * How a node with an older corosync.conf gets the newer one: it asks the others over the ring's own sockets, because it is
 * in no ring and has no access to the tree. A state machine without clock.
 */

const ASK = 64;
const OFFER = 65;
/** Bytes. One datagram, which IP may fragment: it is rare, and asked for again when it is lost. */
const MAX_CONF_LENGTH = 60_000;
/** Milliseconds between two asks. */
const ASK_INTERVAL = 1000;

const words = new TextDecoder('utf-8', { fatal: true });
const text = new TextEncoder();

type ConfExchangeEffect =
  | { readonly kind: 'send'; readonly to: NodeId; readonly payload: Uint8Array }
  /** A peer's corosync.conf. The caller checks that it is newer and valid. */
  | { readonly kind: 'offered'; readonly by: NodeId; readonly conf: string };

class ConfExchange {
  /** The corosync.conf to send to others, with its version; null while one is on trial here. */
  private readonly own: () => { readonly version: number; readonly conf: string } | null;
  private askedFor: { readonly version: number; at: number } | null = null;
  private readonly holders = new Map<NodeId, number>();

  constructor(own: () => { readonly version: number; readonly conf: string } | null) {
    this.own = own;
  }

  /** `peer` runs `version`, which is newer than `ours`. */
  outdated(peer: NodeId, version: number, ours: number, now: number): ConfExchangeEffect[] {
    this.holders.set(peer, version);
    this.askedFor ??= { version: ours, at: -Infinity };
    return this.timer(now);
  }

  /** This node is up to date. */
  settled(): void {
    this.askedFor = null;
    this.holders.clear();
  }

  deadline(): number {
    return this.askedFor === null ? Infinity : Math.max(this.askedFor.at + ASK_INTERVAL, 0);
  }

  timer(now: number): ConfExchangeEffect[] {
    const asked = this.askedFor;
    if (asked === null || now < asked.at + ASK_INTERVAL) return [];
    asked.at = now;
    const newest = Math.max(...this.holders.values());
    const holders = [...this.holders].filter(([, version]) => version === newest);
    return holders.map(([to]) => ({ kind: 'send', to, payload: ask(asked.version) }));
  }

  /** Handles a payload that belongs neither to the ring nor to the links. Ignores unknown ones. */
  receive(sender: NodeId, payload: Uint8Array): ConfExchangeEffect[] {
    if (payload[0] === ASK && payload.length === 5) {
      const theirs = new DataView(payload.buffer, payload.byteOffset).getUint32(1);
      const own = this.own();
      if (own === null || own.version <= theirs || own.conf.length > MAX_CONF_LENGTH) return [];
      return [{ kind: 'send', to: sender, payload: offer(own.conf) }];
    }
    if (payload[0] === OFFER && this.askedFor !== null) {
      try {
        return [{ kind: 'offered', by: sender, conf: words.decode(payload.subarray(1)) }];
      } catch {
        return [];
      }
    }
    return [];
  }
}

function ask(version: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(5));
  view.setUint8(0, ASK);
  view.setUint32(1, version);
  return new Uint8Array(view.buffer);
}

function offer(conf: string): Uint8Array {
  const bytes = text.encode(conf);
  const payload = new Uint8Array(1 + bytes.length);
  payload[0] = OFFER;
  payload.set(bytes, 1);
  return payload;
}
