/** Carries out the regular work of a node's service for guests. */
import type { EngineStatus } from '../../core/engine/engine.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import type { FileSystemStatus } from '../../core/pmxcfs/control.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { guestOwners, isOfGuests } from '../guests.ts';
import type { LocalGuest } from '../guest-runner.ts';
import { endInterrupted } from '../gate/interrupted.ts';
import { migratingGuests } from '../migration/migration-journal.ts';
import {
  changeBootStarts,
  guestsWaiting,
  readBootStarts,
  writeBootStarts,
  type BootStarts,
} from '../power/boot-starts.ts';
import {
  publishGuests,
  renamePublished,
  type PublishedGuest,
  type PublishedGuests,
} from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { guestSteps, strayGuests, type StrayGuests } from './end-strays.ts';
import { noteRunningGuests } from './note-running.ts';
import { BootStarter, guestsToStart } from './start-at-boot.ts';

export interface ServicePorts extends GuestPorts {
  engine(): EngineStatus | null;
  /** The node had guests before the machine was restarted: those with `onboot` must start. */
  readonly startsGuests: boolean;
  /** The host is joining a cluster or leaving one: files of its guests are missing from the tree for a while. */
  isBetweenClusters(): boolean;
  /** Shows a sentence to people at the console; null when nothing waits. */
  showWaiting(sentence: string | null): void;
}

/**
 * Look at the guests this often even without a change, because a guest that ends by itself tells nobody. Milliseconds.
 */
const POLL_MS = 10_000;
const REPAIR_MS = 10_000;

const KINDS: readonly GuestKind[] = ['vm', 'container'];

export class GuestCare {
  readonly #ports: ServicePorts;
  readonly #strays: StrayGuests;
  readonly #starter: BootStarter;
  #quorateSinceMs: number | null = null;
  #epoch: number | null = null;
  #lookedMs = -Infinity;
  #notedMs = -Infinity;
  #hasChanged = true;
  /** The name under which this node has last reported its guests. */
  #reportedAs: string;
  #repair: Promise<void> | null = null;

  constructor(ports: ServicePorts) {
    this.#ports = ports;
    this.#reportedAs = ports.node;
    this.#strays = strayGuests(ports);
    this.#starter = new BootStarter(ports);
  }

  /** `path`: what any node has changed in the tree; '' stands for all of it. */
  noteChange(path: string): void {
    if (path === '' || isOfGuests(path)) this.#hasChanged = true;
  }

  /** To be called every second or so, not before the last call has ended. */
  async look(): Promise<void> {
    const { isBetweenClusters, showWaiting, tree } = this.#ports;
    const status = await tree.status();
    const isReady = status !== null && isCurrent(status) && !isBetweenClusters();
    if (!isReady) this.#quorateSinceMs = null;
    // pmxcfs does not answer yet, or restarts.
    if (status === null) return;
    // A missing file does not mean that its guest was removed, and the starts at boot wait for the restore.
    if (status.emptied !== undefined) return isReady ? this.#noteRunning() : undefined;
    const starts = await this.#bootStarts();
    if (!isReady) {
      return showWaiting(guestsWaiting(this.#ports, this.#ports.engine()));
    }
    showWaiting(null);
    const nowMs = monotonicMs();
    this.#quorateSinceMs ??= nowMs;
    const { epoch } = status.version;
    const isNewLife = !starts.isSettled;
    if (isNewLife) writeBootStarts(this.#ports, { ...starts, pending: await guestsToStart(this.#ports) });
    if (this.#hasChanged || isNewLife || epoch !== this.#epoch || nowMs - this.#lookedMs >= POLL_MS) {
      this.#hasChanged = false;
      await this.#lookAtGuests(epoch, isNewLife);
      this.#epoch = epoch;
      this.#lookedMs = nowMs;
    }
    if (isNewLife) changeBootStarts(this.#ports, (present) => ({ ...present, isSettled: true }));
    if (await this.#starter.look(epoch, nowMs - this.#quorateSinceMs)) this.#hasChanged = true;
  }

  async #noteRunning(): Promise<void> {
    this.#quorateSinceMs = null;
    this.#hasChanged = true;
    if (monotonicMs() - this.#notedMs < POLL_MS) return;
    this.#notedMs = monotonicMs();
    await noteRunningGuests(this.#ports, await this.#local());
  }

  /** Before there is quorum, the list comes from the tree that this node had when it went off. */
  async #bootStarts(): Promise<BootStarts> {
    const present = readBootStarts(this.#ports);
    if (present !== null) return present;
    const pending = this.#ports.startsGuests ? await guestsToStart(this.#ports) : [];
    const starts = { sinceMs: monotonicMs(), isSettled: !this.#ports.startsGuests, pending };
    writeBootStarts(this.#ports, starts);
    return starts;
  }

  async #lookAtGuests(epoch: number, isNewLife: boolean): Promise<void> {
    const { clock, engine, node, tree } = this.#ports;
    if (node !== this.#reportedAs) await renamePublished(tree, this.#reportedAs, node);
    this.#reportedAs = node;
    const status = engine();
    // An engine that is down only guesses which member this node is.
    const members = status === null || status.state.kind === 'down' ? [] : status.members;
    const others = new Set(members.flatMap(({ local, name }) => (local || name === node ? [] : (name ?? []))));
    const local = await this.#local();
    const migrating = migratingGuests(this.#ports);
    const owners = await guestOwners(tree);
    this.#strays.carryOut(guestSteps({ isCurrent: true, others, owners, local, migrating }), monotonicMs());
    const own = new Set([...owners].flatMap(([vmid, owner]) => (owner === node ? [vmid] : [])));
    const starting = readBootStarts(this.#ports)?.pending ?? [];
    await publishGuests(tree, node, (before) =>
      // After a restart of the machine, forget the guests that this node reported before.
      republished(isNewLife ? { ...before, guests: {} } : before, {
        epoch,
        local,
        own,
        migrating,
        starting,
        nowMs: clock.now(),
      }),
    );
    // A repair may wait for a storage that has died under it, and the other guests must not wait too.
    this.#repair ??= endInterrupted(this.#ports).finally(() => (this.#repair = null));
    await Promise.race([this.#repair, clock.sleep(REPAIR_MS)]);
  }

  async #local(): Promise<(LocalGuest & { readonly kind: GuestKind })[]> {
    const { runners } = this.#ports;
    const there = KINDS.filter((kind) => runners[kind].whyNot() === null);
    const lists = await Promise.all(
      there.map(async (kind) => (await runners[kind].list()).map((guest) => ({ ...guest, kind }))),
    );
    return lists.flat();
  }
}

/** With sync and quorum, the contents of the tree are those of now. */
const isCurrent = ({ synced, writability }: FileSystemStatus): boolean => synced && writability.kind === 'writable';

interface PresentGuests {
  readonly epoch: number;
  readonly local: readonly LocalGuest[];
  /** Numbers of the guests whose files are in the folder of this node. */
  readonly own: ReadonlySet<number>;
  /** Guests that are being migrated: their migration writes their entries. */
  readonly migrating: ReadonlySet<number>;
  readonly starting: readonly number[];
  readonly nowMs: number;
}

/** A guest is reported before it starts. When it does not run after this time, the start has failed. Milliseconds. */
export const START_MS = 60_000;

/** Updates this node's report to the others with the guests that run here. Pure. */
export function republished(before: PublishedGuests, present: PresentGuests): PublishedGuests {
  const { epoch, local, nowMs, starting } = present;
  const running = new Set(local.filter(({ state }) => state !== 'off').map(({ vmid }) => vmid));
  const kept = Object.entries(before.guests).filter(([vmid, entry]) => isTrue(Number(vmid), entry, running, present));
  const known = new Set(kept.filter(([, { state }]) => state === 'running').map(([vmid]) => Number(vmid)));
  const found = [...running].filter((vmid) => !known.has(vmid) && !present.migrating.has(vmid));
  return {
    ...before,
    epoch,
    starting: [...starting],
    guests: Object.fromEntries([
      ...kept,
      ...found.map((vmid): [string, PublishedGuest] => [String(vmid), { state: 'running', sinceMs: nowMs }]),
    ]),
  };
}

function isTrue(
  vmid: number,
  { sinceMs, state }: PublishedGuest,
  running: ReadonlySet<number>,
  { migrating, nowMs, own }: PresentGuests,
): boolean {
  if (migrating.has(vmid)) return true;
  if (state === 'failed') return own.has(vmid) && !running.has(vmid);
  // The absolute value also covers a clock that was set back.
  return running.has(vmid) || Math.abs(nowMs - sinceMs) < START_MS;
}
