/** Ends the holds that nobody else will end (pacemaker/holds.ts), and tries postponed moves again. Part of each node's service. */
import { readFileOrNull } from '../../os/durable-file.ts';
import { isLiving } from '../../os/process-state.ts';
import { HOLD, holdsIn, isOfMove, unmanages, type Hold } from '../../pacemaker/holds.ts';
import {
  lookAtPacemaker,
  presentConfiguration,
  putIntoConfiguration,
  removeFromConfiguration,
  storedConfiguration,
  type SeenPacemaker,
} from '../../pacemaker/pacemaker.ts';
import { CONFIGURATION_FILE } from '../../core/pacemaker/read-cib.ts';
import { onlyId, onlyOnXml } from '../../core/pacemaker/written.ts';
import { findGuest } from '../guest-files.ts';
import { readJournal } from '../migration/migration-journal.ts';
import { publishedBy } from '../reports/published-guests.ts';
import { whyReadOnly, type GuestPorts } from '../guest-ports.ts';
import { endHold, lastFencedMs } from './leave-alone.ts';
import { checkMove, settleMove } from './moves.ts';

/** The command that has ordered a move gets this time to take its order back. Each failed try doubles the time. */
const FIRST_TRY_MS = 10_000;
const LAST_TRY_MS = 600_000;

/**
 * Whether the hold of a node that has left the ring may end. Pacemaker calls a node "offline" also when it was stopped there in order,
 * and an unmanaged guest then runs on: a start elsewhere would be its second copy. Pure.
 */
export function mayEndForeign(
  hold: Hold,
  seen: Pick<SeenPacemaker, 'fencing' | 'nodes'>,
  isReportedRunning: boolean,
): boolean {
  if (!unmanages(hold)) return true;
  if ((seen.nodes.find(({ name }) => name === hold.node)?.state ?? 'offline') !== 'offline') return false;
  return !isReportedRunning || lastFencedMs(seen, hold.node) > hold.fencedMs;
}

/** Returns a function that is to be called every few seconds. */
export function lookAfterHolds(ports: GuestPorts): () => Promise<void> {
  const { clock, log, tree } = ports;
  const tries = new Map<number, { readonly atMs: number; readonly pauseMs: number }>();

  const hasOwner = ({ node, process }: Hold): boolean =>
    node === ports.node ? process !== null && isLiving(process) : ports.present().has(node);

  async function mayEnd(hold: Hold): Promise<boolean> {
    const { node, vmid } = hold;
    const { guests, locks = [] } = await publishedBy(tree, node);
    if (node !== ports.node) return mayEndForeign(hold, await lookAtPacemaker(), guests[vmid]?.state === 'running');
    if (isOfMove(hold)) return (await findGuest(tree, vmid))?.node !== node;
    // The repair of the operation comes first.
    return readJournal(ports, vmid) === null && !locks.some((lock) => lock.vmid === vmid);
  }

  async function tryAgain(hold: Hold): Promise<void> {
    const nowMs = clock.monotonic();
    const last = tries.get(hold.vmid);
    const isOld = last === undefined || nowMs > last.atMs + LAST_TRY_MS;
    if (isOld) return void tries.set(hold.vmid, { atMs: nowMs + FIRST_TRY_MS, pauseMs: FIRST_TRY_MS });
    if (nowMs < last.atMs) return;
    const pauseMs = Math.min(2 * last.pauseMs, LAST_TRY_MS);
    // A check costs the guest nothing, and a failed migration may pause it. So only the latter doubles the time.
    tries.set(hold.vmid, { atMs: nowMs + Math.max(last.pauseMs, 3 * FIRST_TRY_MS), pauseMs: last.pauseMs });
    const move = await settleMove(ports, hold);
    if (move === null || (await checkMove(ports, move)).reason !== null) return;
    tries.set(hold.vmid, { atMs: clock.monotonic() + pauseMs, pauseMs });
    log('notice', `${move.name} can now be moved to ${move.to}`);
    for (const one of holdsIn((await lookAtPacemaker()).configuration))
      if (isOfMove(one) && one.vmid === hold.vmid) await endHold(ports, one);
  }

  return async () => {
    // An idle node parses nothing, and a backup costs no call of Pacemaker. The file may be a moment behind, so it decides nothing.
    if (readFileOrNull(CONFIGURATION_FILE)?.includes(HOLD) !== true) return;
    if (holdsIn(storedConfiguration() ?? { primitives: [] }).every(hasOwner) || (await whyReadOnly(tree)) !== null)
      return;
    for (const hold of holdsIn(await presentConfiguration()).filter((one) => !hasOwner(one))) {
      if (await mayEnd(hold)) {
        if (hold.target !== null && hold.kind === 'unmanaged') await followDisks(ports, hold);
        await endHold(ports, hold);
        log(
          'notice',
          `Pacemaker is managing ${hold.resource} again: the operation that kept the resource on ${hold.node} has finished`,
        );
      } else if (isOfMove(hold) && hold.node === ports.node) await tryAgain(hold);
    }
  };
}

/** A guest with local disks may run only on the node that has them. After a migration that is the target. */
export async function followDisks(
  { tree }: Pick<GuestPorts, 'tree'>,
  { resource, target, vmid }: Pick<Hold, 'resource' | 'target' | 'vmid'>,
): Promise<void> {
  if (target === null || (await findGuest(tree, vmid))?.node !== target) return;
  if (!(await lookAtPacemaker()).rules.some(({ id }) => id === onlyId(resource))) return;
  await removeFromConfiguration('constraints', 'rsc_location', onlyId(resource));
  await putIntoConfiguration({ constraints: [onlyOnXml(resource, [target])] });
}
