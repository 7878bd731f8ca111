/** Empties the node in turn, and brings its guests home afterwards. Each function returns null when its part is done. Pure. */
import { listed } from '../conf/named-node.ts';
import { guestName, nodeIn, type SeenGuest } from './facts.ts';
import { whyHaIsBusy } from './gates.ts';
import { haStateOf, placesOn, roomsBeside, runningOn, whyNoStart, type Placement } from './placement.ts';
import { act, goOn, pause, waitForGate, waitForWork, type Moment, type Step } from './steps.ts';

/** The standby that the cluster has noted, and that of HA. Without HA both are the same. */
export function standbyOf({ seen, turn: { node } }: Moment): Record<'isNoted' | 'isInForce', boolean> {
  const isNoted = seen.cluster.nodes.some(({ inStandby, name }) => name === node && inStandby === true);
  return { isNoted, isInForce: seen.ha === null ? isNoted : haStateOf(seen, node) === 'standby' };
}

const busyWords = (guest: SeenGuest): string => `${guestName(guest)} is busy (${guest.busyWith}).`;

/** Waits until nothing works on the node or on its guests, also on those that are off. */
export function waitForRest(moment: Moment): Step | null {
  const { seen, turn } = moment;
  const [own, guests] = [nodeIn(seen, turn.node), seen.guests.filter(({ node }) => node === turn.node)];
  const unknown = guests.find(({ state }) => state === 'unknown');
  if (unknown !== undefined) return waitForGate(moment, `It is unknown whether ${guestName(unknown)} runs.`);
  const busy = guests.find(({ busyWith }) => busyWith !== null);
  const other = own.ok && own.value.busyWith !== null ? `${turn.node} is busy: ${own.value.busyWith}.` : null;
  const work = (busy === undefined ? null : busyWords(busy)) ?? other ?? whyHaIsBusy(seen);
  return work === null ? null : waitForWork(moment, work);
}

/** Places all that runs on the node now. Returns a step when something has no place. */
export function placeAnew(moment: Moment): Step | Placement[] {
  const { inquiry, run, turn } = moment;
  const planned = run.nodes.find(({ name }) => name === turn.node)?.guests ?? [];
  const { guests, stuck, unknown } = placesOn(inquiry, turn.node, run, planned);
  if (unknown !== null) return waitForGate(moment, unknown);
  const open = stuck.filter(({ chosen }) => chosen === null);
  if (open.length === 0)
    return [...turn.guests.filter(({ vmid }) => !guests.some((one) => one.vmid === vmid)), ...guests];
  const reasons = open.map(({ isInterrupted, name, reason }) =>
    isInterrupted === true
      ? `The turn of ${turn.node} would interrupt ${name}. ${reason}`
      : `${name} cannot leave ${turn.node}. ${reason}`,
  );
  return pause(moment, reasons.join(' '), {
    ids: open.map(({ id }) => id),
    choices: (['copy-disks', 'shut-down'] as const).filter((one) => open.some(({ choices }) => choices.includes(one))),
  });
}

export function emptyNode(moment: Moment): Step | null {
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
  // The guests that stop are last, so that they are off for the shortest time.
  const { isInForce, isNoted } = standbyOf(moment);
  // HA that rebalances would fill the node again, so the standby then begins as soon as HA's guests that stay are off.
  const isHeldBack = ({ vmid }: Placement): boolean =>
    seen.ha?.ok === true &&
    seen.ha.value.rebalances === true &&
    !isInForce &&
    seen.guests.some((one) => one.vmid === vmid && one.ha === null);
  const own = here.flatMap((place) => (place?.byHa === false && !isHeldBack(place) ? [place] : []));
  const next = own.find(({ target }) => target !== null) ?? own[0];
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
      ? act(moment, { kind: 'standby', node, isOn: true }, `Put ${node} into standby`)
      : guests;
  }
  return waitForEmpty(moment);
}

function waitForEmpty(moment: Moment): Step | null {
  const { seen, turn } = moment;
  const resources = seen.ha?.ok === true ? seen.ha.value.resources : [];
  const left = [
    ...runningOn(seen, turn.node).map(guestName),
    ...resources.flatMap(({ id, nodes, vmid }) => (vmid === null && nodes.includes(turn.node) ? id : [])),
  ];
  if (left.length > 0) return waitForGate(moment, `HA has not taken ${listed(left)} off ${turn.node}.`);
  const lost = seen.guests.find(
    ({ node, state, vmid }) =>
      node !== turn.node && state !== 'running' && turn.guests.some((one) => one.vmid === vmid),
  );
  if (lost === undefined) return null;
  const details = { choices: ['leave'], ids: [String(lost.vmid)], patienceS: 60 } as const;
  return waitForGate(moment, `${guestName(lost)} has moved to ${lost.node}, and does not run there.`, details);
}

/** Shuts down a guest that the node has started by itself: it was off on purpose, and takes the room of those that come home. */
export function stopSelfStarted(moment: Moment): Step | null {
  const { seen, turn } = moment;
  const own = nodeIn(seen, turn.node);
  if (turn.staysOff.length === 0) return null;
  const started = runningOn(seen, turn.node).find(({ vmid }) => turn.staysOff.includes(vmid));
  if (started === undefined || (own.ok && own.value.keepsGuestsOff)) return goOn(moment, { staysOff: [] });
  if (started.busyWith !== null) return waitForWork(moment, busyWords(started));
  const action = { kind: 'shut-down', node: turn.node, vmid: started.vmid } as const;
  return act(moment, action, `Shut down ${guestName(started)}, which has started with ${turn.node}`);
}

/** Brings one guest home, and then takes it off the list. */
export function bringHome(moment: Moment, place: Placement): Step {
  const { seen, turn } = moment;
  const [{ name, vmid, way }, home] = [place, turn.node];
  const done = (...notes: string[]): Step =>
    goOn(moment, { guests: turn.guests.filter((one) => one !== place) }, notes);
  const about = { choices: ['leave'], ids: [String(vmid)] } as const;
  const guest = seen.guests.find((one) => one.vmid === vmid);
  if (guest === undefined) return done(`${name} does not exist any more.`);
  const { busyWith, ha, memory, memoryUsed, node, state } = guest;
  if (state === 'unknown') return waitForGate(moment, `It is unknown whether ${name} runs on ${node}.`, about);
  const work = busyWith === null ? whyHaIsBusy(seen) : busyWords(guest);
  if (work !== null) return waitForWork(moment, work);
  if (state === 'off' && way === 'shut-down') return act(moment, { kind: 'start', node, vmid }, `Start ${name}`);
  if (node === home) return state === 'off' ? done(`${name} does not run any more.`) : done();
  if (ha !== null && standbyOf(moment).isInForce)
    return done(`${name} stays on ${node}, because ${home} is in standby.`);
  if (ha?.prefers === home && state === 'running')
    return waitForGate(moment, `HA has not moved ${name} back to ${home}.`, about);
  if (ha !== null && ha.prefers !== null) return done(`${name} stays on ${node}: HA prefers ${ha.prefers} for it.`);
  const own = nodeIn(seen, home);
  // A node may have promised its guests more memory than it has, so the part in use counts.
  if (state === 'running' && own.ok && own.value.freeMemory < (memoryUsed ?? memory))
    return waitForGate(moment, `${home} lacks the memory for ${name}.`, { ...about, patienceS: 60 });
  return act(moment, { kind: 'migrate', node, vmid, target: home }, `Migrate ${name} back to ${home}`);
}
