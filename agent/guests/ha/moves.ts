/**
 * The one way to have Pacemaker move guests: for a migration, a standby, a rule, a shutdown or a removal. Pacemaker restarts a guest
 * whose migration fails, and stops one that has no other place. So this asks first what it would do, and has each guest pass the checks
 * of `qm migrate`. When a migration fails all the same, resource-actions.ts holds the guest, and this takes the order back.
 */
import * as z from 'zod/mini';
import { listed } from '../../core/conf/named-node.ts';
import type { Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { tryProgram } from '../../os/run-program.ts';
import type { HaResource } from '../../core/pacemaker/ha-state.ts';
import { holdsIn, isOfMove, type Hold } from '../../pacemaker/holds.ts';
import {
  lookAtPacemaker,
  refreshResource,
  setStandby,
  temporaryMoves,
  type SeenPacemaker,
} from '../../pacemaker/pacemaker.ts';
import { placesAfter, presentCib, type Imagined, type Places } from '../../pacemaker/simulate.ts';
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { beginHold, endHold } from './leave-alone.ts';

/** Without `peers`, only the guests of this node are checked. */
export type MovePorts = Pick<GuestPorts, 'clock' | 'node'> & { readonly peers?: Peers };

export const movePorts = (self: Node): MovePorts => ({
  clock: self.clock,
  node: self.hostname,
  peers: new Peers(self),
});

/** A change of Pacemaker's configuration. */
export interface Order {
  readonly imagined: Imagined;
  /** The order is about this resource, also when Pacemaker would move it without the order. */
  concerns(resource: HaResource): boolean;
  /** The order is pointless unless Pacemaker would make this move. */
  readonly needs?: Pick<Move, 'id' | 'to'>;
  give(): Promise<void>;
  takeBack(): Promise<void>;
}

export interface Move extends Pick<HaResource, 'id' | 'name' | 'vmid'> {
  readonly from: string;
  /** Null when it stops. */
  readonly to: string | null;
}

/** `ringmaster-agent check-move` prints this. `reason` is null when the guest may move. `busyWith` names a running operation. */
const verdict = z.object({ reason: z.nullable(z.string()), busyWith: z.nullable(z.string()) });
export type MoveVerdict = z.infer<typeof verdict>;

const POLL_MS = 500;
/** A person's command waits so long for another operation, and for Pacemaker. */
const WAIT_MS = 60_000;
/** A node that shuts down waits so long for a backup. */
const SHUTDOWN_WAIT_MS = 900_000;
/** The target may have to install libvirt. */
const CHECK_MS = 900_000;
/** Each check logs in at the target, and sshd refuses more than ten logins at once (MaxStartups in sshd_config(5)). */
const CHECKS_AT_ONCE = 3;
/** A move counts as failed when Pacemaker has been idle for this long. */
const IDLE_MS = 60_000;
const IDLE_AFTER_FAILURE_MS = 5_000;

const isChanging = ({ state }: HaResource): boolean => /^(starting|stopping|moving)$/.test(state);

/** The moves that an order causes. `without` and `after`: the places in the end, without and with the order. Pure. */
export function movesOf(
  now: readonly HaResource[],
  without: Places,
  after: Places,
  concerns: Order['concerns'],
): Move[] {
  return now.flatMap((resource): Move[] => {
    const { id, name, nodes, vmid } = resource;
    const from = nodes[0];
    const to = after.get(id)?.[0] ?? null;
    // The copies of a clone do not move, and a guest that a person stops at this moment is meant to stop.
    if (from === undefined || nodes.length > 1 || to === from || !resource.isWanted) return [];
    return concerns(resource) || to !== (without.get(id)?.[0] ?? null) ? [{ id, name, vmid, from, to }] : [];
  });
}

/** Runs the checks of `qm migrate` on the node that has the guest. */
export async function checkMove({ node, peers }: MovePorts, { from, name, to, vmid }: Move): Promise<MoveVerdict> {
  const said = (reason: string | null): MoveVerdict => ({ reason, busyWith: null });
  if (vmid === null) return said(null);
  if (to === null)
    return said('no other node is allowed to run the guest. Shut it down first, or migrate it with its disks');
  const command = ['check-move', name, to] as const;
  const options = { timeoutMs: CHECK_MS };
  try {
    const ran = await (from === node
      ? tryProgram(AGENT_PROGRAM, command, options)
      : peers?.runAgent(from, command, options));
    if (ran === undefined) return said(null);
    if (ran.code === 0) return verdict.parse(JSON.parse(ran.stdout));
    return said(`its migration check on ${from} failed: ${ran.stderr.trim()}`);
  } catch (error) {
    return said(messageOf(error));
  }
}

interface Obstacle extends MoveVerdict {
  readonly move: Move;
}

interface Plan {
  readonly seen: SeenPacemaker;
  readonly moves: readonly Move[];
  readonly obstacles: readonly Obstacle[];
}

const wordsOf = ({ move: { from, name, to }, reason }: Obstacle): string =>
  `${name} cannot ${to === null ? `leave ${from}` : `move to ${to}`}: ${reason}`;

const operationsIn = ({ configuration }: SeenPacemaker): Hold[] =>
  holdsIn(configuration).filter((hold) => !isOfMove(hold));

async function planOnce(ports: MovePorts, order: Omit<Order, 'takeBack'>): Promise<Plan> {
  const seen = await lookAtPacemaker();
  const cib = await presentCib();
  const movesWithout = async (removed: readonly string[]): Promise<Move[]> => {
    const ordered = { ...order.imagined, removed: [...removed, ...(order.imagined.removed ?? [])] };
    const [without, after] = await Promise.all([placesAfter(cib, { removed }), placesAfter(cib, ordered)]);
    return movesOf(seen.resources, without, after, order.concerns);
  };
  const moves = await movesWithout([]);
  // `qm migrate` pins its guest to the target with a constraint, and removes that a moment after the migration. Until then the
  // simulation shows no move for the guest, and Pacemaker would later move it without our checks. So such an order must wait.
  const temporary = temporaryMoves(seen);
  const obstacles: Obstacle[] = (temporary.length === 0 ? [] : await movesWithout(temporary))
    .filter(({ id }) => !moves.some((move) => move.id === id))
    .map((move) => ({
      move,
      reason: `the migration constraint of ${move.name} is still set. If no migration is running, remove the constraint: crm_resource --clear --resource ${move.id}`,
      busyWith: 'unknown',
    }));
  for (let next = 0; next < moves.length; next += CHECKS_AT_ONCE) {
    const some = moves.slice(next, next + CHECKS_AT_ONCE);
    const checked = await Promise.all(some.map(async (move) => ({ move, ...(await checkMove(ports, move)) })));
    obstacles.push(...checked.filter(({ reason }) => reason !== null));
  }
  // A job of backups may have come to its next guest during the checks.
  const begun = moves.length === 0 ? [] : operationsIn(await lookAtPacemaker());
  for (const move of moves)
    if (begun.some(({ resource }) => resource === move.id) && !obstacles.some((one) => one.move === move))
      obstacles.push({ move, reason: 'another operation is using it', busyWith: 'unknown' });
  return { seen, moves, obstacles };
}

/** Names a start, stop or migration in progress, which would make a simulation wrong. Returns null when there is none. */
function underWay(seen: SeenPacemaker, { imagined: { standby } }: Order): string | null {
  const changing = seen.resources.find(isChanging);
  if (changing !== undefined) return `Pacemaker is ${changing.state} ${changing.name}`;
  const arriving = operationsIn(seen).find(({ target }) => standby?.isOn === true && target === standby.node);
  return arriving === undefined ? null : `guest ${arriving.vmid} is migrating to ${arriving.target}`;
}

/** Waits for other operations, and says so. Backups and migrations may last for hours, so only a shutdown waits for those. */
async function planMoves(ports: MovePorts, order: Order, say: Say, isShutdown = false): Promise<Plan> {
  const { clock } = ports;
  const lastMs = clock.monotonic() + (isShutdown ? SHUTDOWN_WAIT_MS : WAIT_MS);
  const isWorthWaiting = ({ busyWith }: Obstacle): boolean =>
    busyWith !== null && (isShutdown || !/^(backup|migrate)$/.test(busyWith));
  for (let said = ''; ; await clock.sleep(4 * POLL_MS)) {
    const isLate = clock.monotonic() > lastMs;
    let waitsFor = underWay(await lookAtPacemaker(), order);
    if (waitsFor !== null && isLate && !isShutdown)
      throw new Error(`${waitsFor}: try again when that operation has finished`);
    if (waitsFor === null || isLate) {
      const plan = await planOnce(ports, order);
      const busy = plan.obstacles.find(isWorthWaiting);
      if (busy === undefined || isLate || (!isShutdown && !plan.obstacles.every(isWorthWaiting))) return plan;
      waitsFor = busy.reason ?? '';
    }
    if (waitsFor !== said) say(`Waiting: ${waitsFor}`);
    said = waitsFor;
  }
}

const holdsOfMoves = ({ configuration }: SeenPacemaker, moves: readonly Move[]): Hold[] =>
  holdsIn(configuration).filter((hold) => isOfMove(hold) && moves.some(({ id }) => id === hold.resource));

/**
 * Resolves when each resource is seen to run at its new place, to the moves as they were made. Rejects with a sentence, and the
 * order then is not in force.
 */
export async function moveByOrder(ports: MovePorts, order: Order, say: Say): Promise<readonly Move[]> {
  const { moves, obstacles, seen } = await planMoves(ports, order, say);
  if (obstacles.length > 0) throw new Error(`${obstacles.map(wordsOf).join('. ')}. Nothing was moved`);
  const { needs } = order;
  if (needs !== undefined && !moves.some(({ id, to }) => id === needs.id && to === needs.to))
    throw new Error(
      `Pacemaker would not move the resource to ${needs.to}: check its constraints and failures with "pvecm ha status"`,
    );
  await order.give();
  try {
    for (const hold of holdsOfMoves(seen, moves)) await endHold(ports, hold);
    return await untilMoved(ports, seen, moves);
  } catch (error) {
    await order.takeBack();
    const held = holdsOfMoves(await lookAtPacemaker(), moves);
    for (const hold of held) await settleMove(ports, hold);
    const places = await placesNow(ports, moves, held, seen);
    throw new Error(`${messageOf(error)}. ${places}`, { cause: error });
  }
}

const newFailures = (before: SeenPacemaker, { failures, id }: HaResource): HaResource['failures'] => {
  const known = (before.resources.find((one) => one.id === id)?.failures ?? []).map((one) => JSON.stringify(one));
  return failures.filter((one) => !known.includes(JSON.stringify(one)));
};

/** Why the move has failed; null while it may still succeed. Pure. */
export function whyNotMoved(before: SeenPacemaker, now: SeenPacemaker, move: Move, idleMs: number): string | null {
  const { from, id, name, to } = move;
  const resource = now.resources.find((one) => one.id === id);
  if (resource === undefined) return `${name} was removed from HA in the meantime`;
  const failures = newFailures(before, resource);
  const failed = holdsOfMoves(now, [move])[0] ?? failures.find(({ operation }) => operation.startsWith('migrate'));
  if (failed !== undefined) return `${name} did not migrate to ${to}: ${failed.reason}`;
  if (/^(unclean|offline)$/.test(now.nodes.find((one) => one.name === from)?.state ?? ''))
    return `${from} failed while ${name} was being moved to another node`;
  if (hasMoved(resource, move)) return null;
  if (!resource.isWanted) return `${name} was stopped in the meantime`;
  if (idleMs < (failures.length > 0 ? IDLE_AFTER_FAILURE_MS : IDLE_MS)) return null;
  return `${name} has not moved to ${to}: ${failures[0]?.reason ?? 'see pvecm ha status'}`;
}

const hasMoved = ({ nodes, state }: HaResource, { from, to }: Move): boolean =>
  !nodes.includes(from) && (to === null || (state === 'running' && nodes.length === 1));

/** Pacemaker's own time limits end each of its actions, so time runs here only while it does nothing. */
async function untilMoved({ clock }: MovePorts, before: SeenPacemaker, moves: readonly Move[]): Promise<Move[]> {
  for (let busyMs = clock.monotonic(); moves.length > 0; await clock.sleep(POLL_MS)) {
    const now = await lookAtPacemaker();
    if (now.resources.some(isChanging)) busyMs = clock.monotonic();
    const [why] = moves.flatMap((move) => whyNotMoved(before, now, move, clock.monotonic() - busyMs) ?? []);
    if (why !== undefined) throw new Error(why);
    const made = moves.flatMap((move) => {
      const resource = now.resources.find(({ id }) => id === move.id);
      return resource !== undefined && hasMoved(resource, move) ? [{ ...move, to: resource.nodes[0] ?? null }] : [];
    });
    if (made.length === moves.length) return made;
  }
  return [];
}

/** Says where each resource is after a failure, once Pacemaker has come to rest. */
async function placesNow(
  { clock }: MovePorts,
  moves: readonly Move[],
  held: readonly Hold[],
  before: SeenPacemaker,
): Promise<string> {
  for (const lastMs = clock.monotonic() + WAIT_MS; ; await clock.sleep(POLL_MS)) {
    const { resources } = await lookAtPacemaker();
    const found = resources.filter(({ id }) => moves.some((move) => move.id === id));
    if (found.some(({ isWanted, state }) => isWanted && state !== 'running') && clock.monotonic() < lastMs) continue;
    return found
      .map((resource) => {
        const { id, name, nodes, state } = resource;
        if (state !== 'running') return `${name} is ${state}`;
        if (held.some((hold) => hold.resource === id)) return `${name} keeps running on ${listed(nodes)}`;
        const hasFailed = newFailures(before, resource).length > 0;
        return `${name} ${hasFailed ? 'was restarted' : 'runs'} on ${listed(nodes)}`;
      })
      .join('. ');
  }
}

/**
 * Ends the hold of a failed move when Pacemaker no longer wants that move, and then resolves to null. Otherwise it resolves to the move.
 * The guest is then managed again if stickiness alone keeps it on its node.
 */
export async function settleMove(ports: MovePorts, hold: Hold): Promise<Move | null> {
  const { node, resource, vmid } = hold;
  const seen = await lookAtPacemaker();
  const name = seen.resources.find(({ id }) => id === resource)?.name ?? resource;
  // Clear the recorded failure first. Otherwise the simulation would plan a restart.
  if (hold.kind === 'failed-move') await lookAgain(ports, hold);
  const cib = await presentCib();
  const placeWith = async (holds: readonly Hold[]): Promise<string | null> =>
    (await placesAfter(cib, { holds })).get(resource)?.[0] ?? null;
  const to = await placeWith([]);
  const isWanted = seen.resources.find(({ id }) => id === resource)?.isWanted === true;
  if (to === node || !isWanted) return (await endHold(ports, hold), null);
  const postponed: Hold = { ...hold, kind: 'postponed-move' };
  if (hold.kind === 'failed-move' && (await placeWith([postponed])) === node) {
    await beginHold(postponed);
    await endHold(ports, hold);
  }
  return { id: resource, name, vmid, from: node, to };
}

async function lookAgain({ clock }: MovePorts, { resource }: Hold): Promise<void> {
  const look = async (): Promise<HaResource | undefined> =>
    (await lookAtPacemaker()).resources.find(({ id }) => id === resource);
  const lastMs = clock.monotonic() + IDLE_AFTER_FAILURE_MS * 4;
  for (; clock.monotonic() < lastMs; await clock.sleep(POLL_MS)) {
    const found = await look();
    if (found === undefined || (found.state === 'running' && found.failures.length === 0)) return;
    if (found.failures.length > 0) await refreshResource(resource);
  }
}

/** `how`: whether the node takes resources again by itself after its next restart. */
function standbyOrder({ clock }: MovePorts, node: string, how: 'for good' | 'until it restarts'): Order {
  const isStandby = async (): Promise<boolean> =>
    (await lookAtPacemaker()).nodes.some(({ name, state }) => name === node && state === 'standby');
  let wasStandby = false;
  return {
    imagined: { standby: { node, isOn: true } },
    concerns: ({ nodes }) => nodes.includes(node),
    give: async () => {
      wasStandby = await isStandby();
      await setStandby(node, true, how);
    },
    takeBack: async () => {
      if (wasStandby) return;
      await setStandby(node, false, how);
      // An attribute that lasts until the next restart reaches the CIB a moment later.
      for (const lastMs = clock.monotonic() + WAIT_MS; (await isStandby()) && clock.monotonic() < lastMs;)
        await clock.sleep(POLL_MS);
    },
  };
}

/** The names of the resources that Pacemaker would move or stop, and that are still on the node. */
const managedOn = ({ isPaused, resources }: SeenPacemaker, node: string): string[] =>
  resources.flatMap(({ isManaged, name, nodes, state }) =>
    !isPaused && isManaged && state !== 'blocked' && nodes.includes(node) ? name : [],
  );

/** Resolves to what is left on the node when Pacemaker does nothing any more. */
async function untilEmpty({ clock }: MovePorts, node: string): Promise<string[]> {
  for (let busyMs = clock.monotonic(); ; await clock.sleep(POLL_MS)) {
    const seen = await lookAtPacemaker();
    if (seen.resources.some(isChanging)) busyMs = clock.monotonic();
    const left = managedOn(seen, node);
    if (left.length === 0 || clock.monotonic() > busyMs + IDLE_MS) return left;
  }
}

/** Puts a node into standby, or rejects with a sentence. Pacemaker migrates its machines live, and restarts the rest elsewhere. */
export async function handOver(
  ports: MovePorts,
  node: string,
  how: 'for good' | 'until it restarts',
  say: Say,
): Promise<readonly Move[]> {
  const moved = await moveByOrder(ports, standbyOrder(ports, node, how), say);
  const left = await untilEmpty(ports, node);
  if (left.length > 0)
    throw new Error(`${node} is in standby, but is still running ${listed(left)}: see pvecm ha status`);
  return moved;
}

/** Nothing stops a machine that shuts down, so a guest that cannot migrate is restarted elsewhere. `warn` hears of each. */
export async function handOverForShutdown(ports: MovePorts, say: Say, warn: Say): Promise<void> {
  const { node } = ports;
  const first = await lookAtPacemaker();
  if (first.isPaused || !first.resources.some(({ nodes }) => nodes.includes(node))) return;
  const order = standbyOrder(ports, node, 'until it restarts');
  try {
    const { moves, obstacles } = await planMoves(ports, order, say, true);
    if (moves.length > 0) say(`moving ${moves.map(({ name }) => name).join(', ')} away from ${node}`);
    for (const one of obstacles)
      warn(`${wordsOf(one)}. The guest will be shut down, and HA will start it on another node if possible`);
  } catch (error) {
    warn(`cannot check whether the guests on ${node} can migrate: ${messageOf(error)}`);
  }
  await order.give();
  for (const hold of holdsIn((await lookAtPacemaker()).configuration))
    if (isOfMove(hold) && hold.node === node) await endHold(ports, hold);
  const left = await untilEmpty(ports, node);
  if (left.length > 0) warn(`could not move ${left.join(', ')} away from ${node}`);
}

/**
 * Gives an order that nothing may refuse, and does not wait for its moves. A guest that cannot move stays where it is until it can.
 * Resolves to a sentence about each of those.
 */
export async function orderWithoutWaiting(ports: MovePorts, order: Omit<Order, 'takeBack'>): Promise<string[]> {
  const { obstacles } = await planOnce(ports, order);
  for (const { move, reason } of obstacles) {
    const { from: node, id: resource, to: target, vmid } = move;
    if (vmid !== null) await beginHold({ kind: 'postponed-move', resource, vmid, node, target, reason: reason ?? '' });
  }
  await order.give();
  return obstacles.map((one) => `${wordsOf(one)}. The guest remains on ${one.move.from} until it can be moved.`);
}
