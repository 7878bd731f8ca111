/** Takes back all that a turn has changed: Ceph's flag, the standby, and the moves and stops of guests. Pure. */
import { nameStandby } from '../health/cluster/facts.ts';
import { guestName, nodeIn, type SeenGuest } from './facts.ts';
import { whyAbsent, whyHaIsBusy } from './gates.ts';
import { inStartOrder, standbyOf } from './guests-away.ts';
import { keyOfWorkload } from '../health/baseline/workloads.ts';
import { ignoredByHa } from './ledger.ts';
import { waitForGuest, whyLockIsStale } from './pass-gates.ts';
import { runningOn, type Placement } from './placement.ts';
import { isByShell } from './scripts.ts';
import { act, actionKey, goOn, waitForGate, waitForTime, write, type Step, type TurnFacts } from './steps.ts';

/** An abort does not wait for a node whose absence has paused the run, unless that is back and only has to finish its boot. */
export function awaitsNode({ run: { abort }, seen, turn }: TurnFacts): boolean {
  const state = seen.cluster.nodes.find(({ name }) => name === turn.node)?.state;
  return state !== undefined && (abort?.waitsForNode !== false || (abort.givenUp === null && state !== 'absent'));
}

/** The services of the cluster ran when the turn began. A boot or an update starts only those that are enabled. */
export function startServices(moment: TurnFacts): Step | null {
  const { node } = moment.turn;
  const own = nodeIn(moment.seen, node);
  return own.ok && own.value.autostart === 'not-started' && !own.value.isRebooting
    ? act(moment, { kind: 'start-services', node }, `Start the cluster services on ${node}`)
    : null;
}

export const waitForNode = (moment: TurnFacts, absence: string): Step =>
  startServices(moment) ?? waitForGate(moment, absence, { topic: 'absence' });

/** Shuts down a guest that the node has started by itself: it was off on purpose, and takes the room of those that come home. */
function stopSelfStarted(moment: TurnFacts): Step | null {
  const { seen, turn } = moment;
  const own = nodeIn(seen, turn.node);
  if (turn.staysOff.length === 0) return null;
  const started = runningOn(seen, turn.node).find(({ vmid }) => turn.staysOff.includes(vmid));
  if (started === undefined || (own.ok && own.value.keepsGuestsOff)) return goOn(moment, { staysOff: [] });
  if (started.busyWith !== null) return waitForGuest(moment, started);
  const action = { kind: 'shut-down', node: turn.node, vmid: started.vmid } as const;
  return act(moment, action, `Shut down ${guestName(started)}, which started when ${turn.node} booted`);
}

/** Any node can ask HA for it, also when the guest's own is dead. */
function giveBackToHa(moment: TurnFacts): Step | null {
  const { run, seen, turn } = moment;
  const guest = ignoredByHa(run, seen).find(({ vmid }) =>
    turn.guests.some((one) => one.vmid === vmid && one.way === 'shut-down'),
  );
  const node = seen.cluster.nodes.find(({ name, state }) => state === 'member' && nodeIn(seen, name).ok)?.name;
  if (guest === undefined || node === undefined) return null;
  return act(moment, { kind: 'mend', node, command: guest.command }, `Return ${guest.name} to HA`);
}

/** The run has stopped it, also if it only moved a container, and nobody has accepted that it stays off. */
const isToStart = ({ run }: TurnFacts, { vmid, way }: Placement): boolean =>
  (way !== 'live' || run.shutDown.includes(`${vmid}`)) &&
  !run.known.includes(keyOfWorkload({ kind: 'guest', id: `${vmid}` }));

/** The option `startup` gives a guest `up` seconds before the next one starts. */
function waitForUp(moment: TurnFacts, place: Placement, { startup, vmid }: SeenGuest): Step | null {
  const { seen, turn } = moment;
  const isOff = (other: Placement): boolean =>
    isToStart(moment, other) && seen.guests.some((one) => one.vmid === other.vmid && one.state === 'off');
  if (place.way !== 'shut-down' || !startup?.up || !turn.guests.some(isOff)) return null;
  return waitForTime(
    moment,
    `${place.name} has a startup delay of ${startup.up} s before the next guest starts.`,
    `up ${vmid}`,
    startup.up,
  );
}

/** Brings one guest home, and then takes it off the list. The comparison tells of one that does not run. */
function bringHome(moment: TurnFacts, place: Placement): Step {
  const { run, seen, turn } = moment;
  const { name, vmid } = place;
  const home = turn.node;
  const guests = turn.guests.filter((one) => one !== place);
  const done = (): Step => goOn(moment, { guests });
  const about = { choices: ['leave'], ids: [String(vmid)] } as const;
  const guest = seen.guests.find((one) => one.vmid === vmid);
  if (guest === undefined) return done();
  const { busyWith, ha, memory, memoryUsed, node, state } = guest;
  if (state === 'unknown') {
    const isDead = seen.cluster.nodes.some((one) => one.name === node && one.state === 'absent');
    if (isDead && run.abort !== null) return done();
    return waitForGate(moment, `It is unknown whether ${name} is running on ${node}.`, {
      ...about,
      topic: `guest-unknown ${vmid}`,
    });
  }
  // Its node has crashed, and starts it again. A migration now would bring it home switched off.
  const host = nodeIn(seen, node);
  if (host.ok && host.value.isStarting)
    return waitForGate(moment, `${node} has not started its guests yet.`, { ...about, topic: 'starting-guests' });
  const isToBeStarted = state === 'off' && isToStart(moment, place);
  const haWork = whyHaIsBusy(seen);
  if (node === home && !isToBeStarted && haWork === null) return waitForUp(moment, place, guest) ?? done();
  const stale = whyLockIsStale(moment, guest);
  if (stale !== null) return waitForGate(moment, stale, { ...about, patienceS: 30, topic: `stale-lock ${vmid}` });
  if (busyWith !== null) return waitForGuest(moment, guest);
  if (haWork !== null) return waitForGate(moment, haWork, { topic: 'ha-busy' });
  const start = (): Step => act(moment, { kind: 'start', node, vmid }, `Start ${name}`);
  if (node === home) return start();
  const stays = (note: string): Step =>
    isToBeStarted
      ? start()
      : write(run, {
          turn: { ...turn, guests },
          notes: [...run.notes, note],
          staying: [...(run.staying ?? []), { vmid, node }],
        });
  if (ha !== null && standbyOf(moment).isInForce)
    return stays(`${name} stays on ${node}, because ${home} is in ${nameStandby(moment.seen.cluster)}.`);
  if (ha?.prefers === home && state === 'running')
    return waitForGate(moment, `HA has not moved ${name} back to ${home}.`, { ...about, topic: `ha-return ${vmid}` });
  if (ha !== null && ha.prefers !== null && ha.prefers !== home)
    return stays(`${name} stays on ${node}: its preferred HA node is ${ha.prefers}.`);
  const own = nodeIn(seen, home);
  // A node may have promised its guests more memory than it has, so the part in use counts.
  if (state === 'running' && own.ok && own.value.freeMemory < (memoryUsed ?? memory))
    return waitForGate(moment, `${home} does not have enough memory for ${name}.`, {
      ...about,
      patienceS: 60,
      topic: `memory ${vmid}`,
    });
  return act(moment, { kind: 'migrate', node, vmid, target: home }, `Migrate ${name} back to ${home}`);
}

/**
 * The guests that are off come first, in the order of `startup`. Those that HA brings back follow, because it refuses other moves
 * meanwhile. A guest with a stale lock is last, so that it holds up no other.
 */
function homeOrder(moment: TurnFacts): Placement[] {
  const { seen, turn } = moment;
  const rank = (place: Placement): number => {
    const guest = seen.guests.find(({ vmid }) => vmid === place.vmid);
    if (guest !== undefined && whyLockIsStale(moment, guest) !== null) return 3;
    if (place.way === 'shut-down' || guest?.state === 'off') return 0;
    return guest?.ha?.prefers === turn.node ? 1 : 2;
  };
  const ranks = new Map(turn.guests.map((place) => [place, rank(place)]));
  return inStartOrder(seen, turn.guests).sort((a, b) => (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0));
}

/** After a second abort the run skips each step that would wait. Returns the reason for skipping this one, or null. */
function hindranceIn({ seen }: TurnFacts, step: Exclude<Step, { kind: 'ask' }>): string | null {
  if (step.kind !== 'act') return step.kind === 'wait' ? step.run.waitsFor : (step.run.pause?.reason ?? null);
  const { node } = step.action;
  const own = nodeIn(seen, node);
  const isBusy = own.ok && own.value.isActing && !isByShell(step.action);
  return isBusy ? `"${step.run.doing}" was skipped, because ${node} is still working on an earlier step.` : null;
}

export function restore(moment: TurnFacts): Step {
  const { run, seen, turn } = moment;
  const { node } = turn;
  const absence = whyAbsent(seen, node);
  if (absence !== null && awaitsNode(moment)) return waitForNode(moment, absence);
  const { isInForce, isNoted } = standbyOf(moment);
  const isMember = seen.cluster.nodes.some(({ name }) => name === node);
  const parts: (() => Step | null)[] = [
    () => startServices(moment),
    () =>
      turn.noout === 'none'
        ? null
        : act(moment, { kind: 'noout', node, isOn: false }, `Unset Ceph's noout for ${node}`, { noout: 'none' }),
    () => (absence === null ? stopSelfStarted(moment) : null),
    () =>
      isMember && !turn.wasStandby && (isInForce || isNoted)
        ? act(moment, { kind: 'standby', node, isOn: false }, `Take ${node} out of ${nameStandby(moment.seen.cluster)}`)
        : null,
    () => giveBackToHa(moment),
    ...(absence === null ? homeOrder(moment) : []).map((place) => () => bringHome(moment, place)),
  ];
  const givenUp = run.abort?.givenUp ?? null;
  const notes = absence === null ? [] : [`Maintenance did not wait for ${node} to return. ${absence}`];
  for (const part of parts) {
    const step = part();
    if (step === null || step.kind === 'ask') continue;
    if (givenUp === null) return step;
    const hindrance = hindranceIn(moment, step);
    if (hindrance !== null) notes.push(hindrance);
    else if (step.kind !== 'act' || !givenUp.includes(actionKey(step.action))) return step;
  }
  return goOn(moment, { phase: 'settle', guests: [] }, notes);
}
