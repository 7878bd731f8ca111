/**
 * Starts the guests with `onboot` once after each boot of this node, in an order that holds for all nodes
 * (start/start-order.ts).
 */
import { messageOf } from '../../core/result.ts';
import { knownRun } from '../../node/rolling-run.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { keptOffOn } from '../../core/rolling/run.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { readStartup } from '../../core/guests/conf/startup.ts';
import { holdGuest } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { guestFiles, nameOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { haGuests } from '../ha/ha-guests.ts';
import { endBootStart, readBootStarts } from '../power/boot-starts.ts';
import { migratingGuests } from '../migration/migration-journal.ts';
import { startGuest } from '../power/start-guest.ts';
import { withGuest, allPublished, publishGuests, type PublishedGuests } from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { nextToStart, type BootGuest } from '../power/start-order.ts';

/**
 * Pauses after failed starts, because the storage or the bridge of a guest may come up later than this node. Milliseconds.
 */
const AGAIN_AFTER_MS = [10_000, 30_000, 60_000] as const;

/** The service has other guests too, so a longer wait for a person's command counts as a failed start. */
const TURN_MS = 10_000;

const startsWithNode = ({ conf: { options } }: GuestFile): boolean =>
  isOn(options.get('onboot')) && !isOn(options.get('template'));

/** Numbers of the guests of this node that start with it. */
export async function guestsToStart({ node, tree }: Pick<GuestPorts, 'node' | 'tree'>): Promise<number[]> {
  // Pacemaker starts the guests that it controls.
  const managed = new Set(haGuests().map(({ vmid }) => vmid));
  const own = (await guestFiles(tree, node)).filter(startsWithNode);
  // A rolling reboot leaves every guest as it was, also one that was off.
  const off = keptOffOn(await knownRun(tree), node);
  return own.map(({ vmid }) => vmid).filter((vmid) => !managed.has(vmid) && !off.includes(vmid));
}

/** Reads the place of a guest in the order. When its `startup` cannot be read, it comes last. */
function bootGuest({ conf, node, vmid }: GuestFile): BootGuest {
  const startup = readStartup(conf.options.get('startup'));
  return { vmid, node, startup: startup.ok ? startup.value : { order: null, up: 0, down: null } };
}

/** The time at which a guest has started, from its node's report. Pure. */
export function begunMs(published: ReadonlyMap<string, PublishedGuests>, { node, vmid }: BootGuest): number | null {
  const one = published.get(node);
  if (one === undefined) return null;
  // A guest without an entry was stopped since, or did not have to start with its node: nothing waits for it.
  return one.guests[vmid]?.sinceMs ?? (one.starting?.includes(vmid) === true ? null : -Infinity);
}

export class BootStarter {
  readonly #ports: GuestPorts;
  /** Failed starts of each guest, with times of the monotonic clock. */
  readonly #failures = new Map<number, { readonly count: number; readonly atMs: number }>();
  /** When each guest has started, by the monotonic clock. Never later than this process first saw it: another clock may be ahead. */
  readonly #seenMs = new Map<number, number>();

  constructor(ports: GuestPorts) {
    this.#ports = ports;
  }

  /**
   * Starts the guests that may start now. Resolves to whether there was one. Called again and again while guests are left.
   */
  async look(epoch: number, quorateMs: number): Promise<boolean> {
    const { node, tree } = this.#ports;
    for (let hasStarted = false; ; hasStarted = true) {
      const pending = new Set(readBootStarts(this.#ports)?.pending ?? []);
      if (pending.size === 0) return hasStarted;
      const files = (await guestFiles(tree, null)).filter(startsWithNode);
      // Leave out guests whose migration was interrupted: the end of the migration may give them to the other node.
      const migrating = migratingGuests(this.#ports);
      const own = files.filter(({ node: owner, vmid }) => owner === node && pending.has(vmid) && !migrating.has(vmid));
      for (const vmid of pending) if (!migrating.has(vmid) && !own.some((file) => file.vmid === vmid)) this.#done(vmid);
      const next = this.#failed(own) ?? (await this.#next(files, own, epoch, quorateMs));
      if (next === undefined || !(await this.#start(next))) return hasStarted;
    }
  }

  async #next(
    files: readonly GuestFile[],
    own: readonly GuestFile[],
    epoch: number,
    quorateMs: number,
  ): Promise<GuestFile | undefined> {
    const { clock, node, tree } = this.#ports;
    // Ignore reports from an earlier epoch, which may be from before a power cut.
    const published = new Map([...(await allPublished(tree))].filter(([, one]) => one.epoch === epoch));
    // The end of an interrupted migration has started it. The order skips it, so it would stay on the list for good.
    const begun = own.find(
      ({ vmid }) => published.get(node)?.guests[vmid]?.state === 'running' && !this.#failures.has(vmid),
    );
    if (begun !== undefined) return begun;
    const { start } = nextToStart({
      self: node,
      guests: files.map(bootGuest),
      quorateMs,
      nowMs: clock.monotonic(),
      begunMs: (guest) => this.#begun(guest.vmid, begunMs(published, guest)),
      present: new Set(published.keys()),
    });
    return own.find(({ vmid }) => start.some((one) => one.vmid === vmid));
  }

  #begun(vmid: number, publishedMs: number | null): number | null {
    if (publishedMs === null) return null;
    const { clock } = this.#ports;
    // eslint-disable-next-line no-restricted-syntax -- another node has published this time; it is converted once
    return this.#seenMs.getOrInsertComputed(vmid, () => clock.monotonic() - Math.max(0, clock.now() - publishedMs));
  }

  /** A guest whose start has failed, and whose pause is over. */
  #failed(own: readonly GuestFile[]): GuestFile | undefined {
    const now = monotonicMs();
    return own.find(({ vmid }) => {
      const failure = this.#failures.get(vmid);
      return failure !== undefined && now - failure.atMs >= (AGAIN_AFTER_MS[failure.count - 1] ?? Infinity);
    });
  }

  /** Resolves to false when there is no quorum any more. */
  async #start(guest: GuestFile): Promise<boolean> {
    const { clock, log, node, tree } = this.#ports;
    const { vmid } = guest;
    try {
      // A person may have stopped it while this waited for the turn.
      const start = async (held: HeldGuest): Promise<unknown> =>
        readBootStarts(this.#ports)?.pending.includes(vmid) !== true ||
        (await runs(this.#ports, held)) ||
        startGuest(this.#ports, held, { isUnattended: true });
      if (!(await runs(this.#ports, guest)))
        await holdGuest(this.#ports, guest, { operation: 'recover', waitMs: TURN_MS }, UNWATCHED, start);
      this.#done(vmid);
      return true;
    } catch (error) {
      const detail = messageOf(error);
      if ((await tree.status())?.writability.kind !== 'writable') return false;
      const count = (this.#failures.get(vmid)?.count ?? 0) + 1;
      this.#failures.set(vmid, { count, atMs: monotonicMs() });
      // The guests behind this one do not wait for it.
      await publishGuests(tree, node, withGuest(vmid, { state: 'failed', sinceMs: clock.now(), detail }));
      const isLast = count > AGAIN_AFTER_MS.length;
      log(
        'error',
        `${nameOf(guest)} did not start when ${node} booted${isLast ? '' : ', and will be retried'}: ${detail}`,
      );
      if (isLast) this.#done(vmid);
      return true;
    }
  }

  #done(vmid: number): void {
    this.#failures.delete(vmid);
    endBootStart(this.#ports, vmid);
  }
}
