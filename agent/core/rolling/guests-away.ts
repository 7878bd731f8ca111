/** Empties the node in turn. Each function returns null when its part is done. Pure. */
import { listed } from '../conf/named-node.ts';
import { nameStandby } from '../health/cluster/facts.ts';
import { guestName, nodeIn, type SeenCluster } from './facts.ts';
import { whyHaIsBusy } from './gates.ts';
import { waitForGates, waitForGuest, whyLockIsStale } from './pass-gates.ts';
import { haStateOf, placesOn, roomsBeside, runningOn, whyNoStart, type Placement } from './placement.ts';
import { act, goOn, pause, waitForGate, waitForWork, type TurnFacts, type Step } from './steps.ts';

/** The standby that the cluster has noted, and that of HA. Without HA both are the same. */
export function standbyOf({ seen, turn: { node } }: TurnFacts): Record<'isNoted' | 'isInForce', boolean> {
  const isNoted = seen.cluster.nodes.some(({ inStandby, name }) => name === node && inStandby === true);
  return { isNoted, isInForce: seen.ha === null ? isNoted : haStateOf(seen, node) === 'standby' };
}

/** Waits until nothing works on the node or on its guests, also on those that are off. */
export function waitForRest(moment: TurnFacts): Step | null {
  const { seen, turn } = moment;
  const own = nodeIn(seen, turn.node);
  const guests = seen.guests.filter(({ node }) => node === turn.node);
  const unknown = guests.find(({ state }) => state === 'unknown');
  if (unknown !== undefined)
    return waitForGate(moment, `It is unknown whether ${guestName(unknown)} is running.`, {
      topic: `guest-unknown ${unknown.vmid}`,
    });
  // A gate of may-stop tells of a stale lock.
  const busy = guests.find((guest) => guest.busyWith !== null && whyLockIsStale(moment, guest) === null);
  if (busy !== undefined) return waitForGuest(moment, busy);
  if (own.ok && own.value.busyWith !== null) return waitForWork(moment, `${turn.node} is busy: ${own.value.busyWith}.`);
  const haWork = whyHaIsBusy(seen);
  return haWork === null ? null : waitForGate(moment, haWork, { topic: 'ha-busy' });
}

/** Places all that runs on the node now. Returns a step when something has no place. */
export function placeAnew(moment: TurnFacts): Step | Placement[] {
  const { inquiry, run, turn } = moment;
  const planned = run.nodes.find(({ name }) => name === turn.node)?.guests ?? [];
  const { guests, stuck, unknown } = placesOn(inquiry, turn.node, run, planned);
  if (unknown !== null) return waitForGate(moment, unknown, { topic: 'forecast' });
  const open = stuck.filter(({ chosen }) => chosen === null);
  if (open.length === 0)
    return [...turn.guests.filter(({ vmid }) => !guests.some((one) => one.vmid === vmid)), ...guests];
  const reasons = open.map(({ isInterrupted, name, reason }) =>
    isInterrupted === true
      ? `Draining ${turn.node} would interrupt ${name}. ${reason}`
      : `${name} cannot leave ${turn.node}. ${reason}`,
  );
  return pause(moment, reasons.join(' '), {
    ids: open.map(({ id }) => id),
    mayMigrate: open.flatMap(({ choices, id }) => (choices.includes('migrate') ? id : [])),
    choices: (['copy-disks', 'shut-down'] as const).filter((one) => open.some(({ choices }) => choices.includes(one))),
  });
}

export function emptyNode(moment: TurnFacts): Step | null {
  const { seen, turn } = moment;
  const { node } = turn;
  const rest = waitForRest(moment);
  if (rest !== null) return rest;
  const rooms = roomsBeside(seen, node);
  const here = runningOn(seen, node).map((guest) => {
    const place = turn.guests.find(({ vmid }) => vmid === guest.vmid);
    const fits = rooms.some((room) => room.node === place?.target && (room.free ?? 0) >= guest.memory);
    return turn.isPlaced && (place?.target === null || fits) ? place : undefined;
  });
  if (here.includes(undefined)) {
    const guests = placeAnew(moment);
    return Array.isArray(guests) ? goOn(moment, { guests, isPlaced: true }) : guests;
  }
  const { isInForce, isNoted } = standbyOf(moment);
  // HA that rebalances would fill the node again, so the standby then begins as soon as HA's guests that stay are off.
  const isHeldBack = ({ vmid }: Placement): boolean =>
    seen.ha?.ok === true &&
    seen.ha.value.rebalances === true &&
    !isInForce &&
    seen.guests.some((one) => one.vmid === vmid && one.ha === null);
  const own = here.flatMap((place) => (place?.byHa === false && !isHeldBack(place) ? [place] : []));
  // The guests that stop are last, so that they are off for the shortest time. They stop in the reverse order of their start.
  const next = own.find(({ target }) => target !== null) ?? inStartOrder(seen, own).at(-1);
  if (next !== undefined) {
    const { name, target, vmid } = next;
    // Hours may have passed since the places were checked.
    const noStart = target === null ? whyNoStart(moment.inquiry, { node, vmid }) : null;
    if (noStart !== null) return pause(moment, `${name} was not shut down. ${noStart}`);
    return target === null
      ? act(moment, { kind: 'shut-down', node, vmid }, `Shut down ${name}`)
      : act(moment, { kind: 'migrate', node, vmid, target }, `Migrate ${name} to ${target}`);
  }
  if (!isInForce || (!isNoted && !turn.wasStandby)) {
    // The moves so far may have changed the targets that HA chooses.
    const guests = placeAnew(moment);
    return Array.isArray(guests)
      ? // The standby stops Pacemaker's copy of DRBD, and the moves may have taken hours.
        (waitForGates(moment) ??
          act(moment, { kind: 'standby', node, isOn: true }, `Put ${node} into ${nameStandby(seen.cluster)}`))
      : guests;
  }
  return waitForEmpty(moment);
}

function waitForEmpty(moment: TurnFacts): Step | null {
  const { seen, turn } = moment;
  const resources = seen.ha?.ok === true ? seen.ha.value.resources : [];
  const left = [
    ...runningOn(seen, turn.node).map(guestName),
    ...resources.flatMap(({ id, nodes, vmid }) => (vmid === null && nodes.includes(turn.node) ? id : [])),
  ];
  if (left.length === 0) return null;
  return waitForGate(moment, `HA has not moved ${listed(left)} off ${turn.node}.`, {
    topic: 'empty',
    progress: -left.length,
  });
}

/** A guest without an order starts last, as at a boot. */
export function inStartOrder(seen: SeenCluster, places: readonly Placement[]): Placement[] {
  const orders = new Map(seen.guests.map(({ startup, vmid }) => [vmid, startup?.order]));
  const rank = ({ vmid }: Placement): number => orders.get(vmid) ?? Number.MAX_SAFE_INTEGER;
  return places.toSorted((a, b) => rank(a) - rank(b) || a.vmid - b.vmid);
}
