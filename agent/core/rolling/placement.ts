/** Finds a place for everything that runs on one node, for the time of its reboot. Pure. */
import { listed } from '../conf/named-node.ts';
import type { NodeRoom } from '../may-stop/facts.ts';
import { err, type Result } from '../result.ts';
import { withFullStop } from '../typography.ts';
import { guestName, nodeIn, type Inquiry, type SeenCluster, type SeenGuest } from './facts.ts';
import { effectWords, isBeyondChoice, isHarmless, type HaEffect } from './ha-forecast.ts';
import { findTargets } from './targets.ts';

/** The person's decisions: numbers of guests, ids of HA's other resources, or `all` for all that cannot move. */
export interface Choices {
  readonly copyDisks: readonly string[];
  /** A service of HA in this list may be interrupted in any way that the plan has named. */
  readonly shutDown: readonly string[];
  /** These guests migrate although the plan cannot check some of their lines, and take their local disks along. */
  readonly migrate?: readonly string[] | undefined;
}

export const ALL = 'all';

export interface Placement {
  readonly vmid: number;
  readonly name: string;
  /** `restart`: a container is stopped, and started on the other node. `shut-down`: it stays, and is off meanwhile. */
  readonly way: 'live' | 'restart' | 'shut-down';
  /** Null when it is shut down. */
  readonly target: string | null;
  /** The other nodes that HA may choose instead. Only a plan has them, and no record of a run. */
  readonly orTargets?: readonly string[];
  readonly copiesDisks: boolean;
  /** HA moves it when the node goes into standby. */
  readonly byHa: boolean;
}

export interface Stuck {
  /** The word for it in `Choices`. */
  readonly id: string;
  readonly name: string;
  /** The node in turn. */
  readonly node: string;
  /** HA interrupts it during that turn, perhaps on another node. `shut-down` then only allows that. */
  readonly isInterrupted?: boolean;
  /** Whole sentences. */
  readonly reason: string;
  readonly choices: readonly ('copy-disks' | 'migrate' | 'shut-down' | 'skip-node')[];
  /** Null while the person has yet to decide. */
  readonly chosen: 'copy-disks' | 'migrate' | 'shut-down' | null;
}

export interface NodePlaces {
  readonly guests: readonly Placement[];
  /** HA's resources that are no guests. `to` is null for one that stops. */
  readonly services: readonly { readonly id: string; readonly to: string | null }[];
  /** A sentence for each stop, start, move and change of role that HA would make, on any node. */
  readonly haSteps: readonly string[];
  readonly stuck: readonly Stuck[];
  /** Why the places are unknown; null when they are known. */
  readonly unknown: string | null;
}

export const runningOn = ({ guests }: SeenCluster, node: string): SeenGuest[] =>
  guests.filter((guest) => guest.node === node && guest.state === 'running');

export const haStateOf = ({ ha }: SeenCluster, node: string): string | null =>
  ha?.ok === true ? (ha.value.nodes.find(({ name }) => name === node)?.state ?? 'offline') : null;

/** The other nodes that take guests now. */
export function roomsBeside(seen: SeenCluster, node: string): NodeRoom[] {
  return seen.cluster.nodes.flatMap(({ inStandby, name, state }) => {
    const own = nodeIn(seen, name);
    const takes = state === 'member' && inStandby !== true && (haStateOf(seen, name) ?? 'online') === 'online';
    return name !== node && takes && own.ok ? [{ node: name, free: own.value.freeMemory }] : [];
  });
}

const has = (list: readonly string[] | undefined, id: number | string): boolean => list?.includes(String(id)) === true;

/** `wanted`: the places of an earlier plan, which are kept where they still work. `earlier`: the nodes whose turns have yet to come first. */
export function placesOn(
  inquiry: Inquiry,
  node: string,
  choices: Choices,
  wanted: readonly Placement[],
  earlier: readonly string[] = [],
): NodePlaces {
  const { seen } = inquiry;
  // The run brings guests home, and a simulation of the earlier turns would not.
  const after = seen.guests.some(({ ha }) => ha !== null) ? [] : earlier;
  const asked = seen.ha === null ? null : inquiry.ask({ kind: 'forecast', node, after });
  if (asked?.ok === false) return { guests: [], services: [], haSteps: [], stuck: [], unknown: asked.error };
  const forecast = asked?.value ?? { choices: [], effects: [] };
  const running = runningOn(seen, node);
  const leaving = running.filter(({ vmid }) => !has(choices.shutDown, vmid));
  const isOpen = (guest: SeenGuest): boolean => questionOn(guest, choices)?.isAnswered === false;
  const search = {
    inquiry,
    node,
    forecast,
    rooms: roomsBeside(seen, node),
    wanted: new Map(wanted.map(({ target, vmid }) => [vmid, target])),
  };
  // A guest that may not migrate yet must not take the memory of another.
  const targets = findTargets(search, [leaving.filter((guest) => !isOpen(guest)), leaving.filter(isOpen)]);
  const fates = fatesOf(inquiry, running, choices, targets);
  const places = fates.flatMap(({ place }) => place ?? []);
  const effects = forecast.effects.flatMap((effect) => besideGuests(effect, running, places));
  const isRebooted = ({ vmid }: Placement): boolean =>
    running.some((one) => one.vmid === vmid && effects.some(({ resource }) => resource === one.ha?.id));
  return {
    guests: places.map((place) => (isRebooted(place) ? { ...place, way: 'restart' } : place)),
    services: effects
      .filter(
        ({ kind, node: from, when }) => when === 'begin' && from === node && /^(migrates|moves|stops)$/.test(kind),
      )
      .filter(({ resource }) => !running.some(({ ha }) => ha?.id === resource))
      .map(({ resource, to = null }) => ({ id: resource, to })),
    haSteps: effects.map((effect) => effectWords(effect, node)),
    stuck: [...fates.flatMap(({ stuck }) => stuck ?? []), ...interruptions(effects, node, choices)],
    unknown: null,
  };
}

interface GuestQuestion {
  readonly choice: 'copy-disks' | 'migrate';
  readonly reason: string;
  readonly isAnswered: boolean;
}

/** Null for a guest that may migrate without a question. */
function questionOn(guest: SeenGuest, { copyDisks, migrate }: Choices): GuestQuestion | null {
  const { node, ownStorages, unchecked = [], vmid } = guest;
  const disks =
    ownStorages.length === 0 ? [] : [`Its disks are on ${listed(ownStorages)}, which only ${node} can access.`];
  if (unchecked.length > 0) {
    const lines = `The guest's configuration contains ${listed(unchecked)}, which may not work on another node.`;
    return {
      choice: 'migrate',
      reason: [lines, ...disks].join(' '),
      isAnswered: has(migrate, vmid) || has(migrate, ALL),
    };
  }
  const isAnswered = has(copyDisks, vmid) || has(copyDisks, ALL) || has(migrate, vmid);
  return disks.length === 0 ? null : { choice: 'copy-disks', reason: disks.join(), isAnswered };
}

/** Why the guest would not start on its node; null when it would. */
export function whyNoStart(inquiry: Inquiry, { node, vmid }: Pick<SeenGuest, 'node' | 'vmid'>): string | null {
  const checked = inquiry.ask({ kind: 'start', node, vmid });
  return checked.ok ? null : `The guest would not start again on ${node}: ${withFullStop(checked.error)}`;
}

/** A guest that needs another one cannot migrate while that one is shut down. */
function fatesOf(
  inquiry: Inquiry,
  running: readonly SeenGuest[],
  choices: Choices,
  targets: ReturnType<typeof findTargets>,
): ReturnType<typeof fateOf>[] {
  const fates = running.map((guest) => fateOf(inquiry, guest, choices, targets.get(guest.vmid)));
  const off = running.filter((_, index) => fates[index]?.place?.way === 'shut-down');
  for (const { ha, vmid } of running.filter((guest) => targets.get(guest.vmid)?.ok === true)) {
    const needed = off.find((one) => one.ha !== null && ha?.needs?.includes(one.ha.id) === true);
    if (needed === undefined) continue;
    const why = err(`This guest depends on ${guestName(needed)}, which will be shut down, so HA would stop it too.`);
    return fatesOf(inquiry, running, choices, new Map(targets).set(vmid, why));
  }
  return fates;
}

/** `targets` is undefined for a guest that the person wants shut down. */
function fateOf(
  inquiry: Inquiry,
  guest: SeenGuest,
  choices: Choices,
  targets: Result<readonly string[], string> | undefined,
): { readonly place?: Placement; readonly stuck?: Stuck } {
  const { ha, kind, node, ownStorages, vmid } = guest;
  const name = guestName(guest);
  const question = targets === undefined ? null : questionOn(guest, choices);
  const [target, ...others] = targets?.ok === true ? targets.value : [];
  const mayLeave = target !== undefined && question?.isAnswered !== false;
  // A container is stopped for each migration, and has to start at home in the end.
  const noStart = mayLeave && kind === 'vm' && question === null ? null : whyNoStart(inquiry, guest);
  const canLeave = target !== undefined && (kind === 'vm' || noStart === null);
  const stuckWith = (chosen: Stuck['chosen']): Stuck => ({
    id: String(vmid),
    name,
    node,
    reason: [targets?.ok === false ? targets.error : question?.reason, noStart].filter(Boolean).join(' '),
    choices: [
      ...(canLeave && question !== null ? [question.choice] : []),
      ...(noStart === null ? (['shut-down'] as const) : []),
      'skip-node',
    ],
    chosen,
  });
  if (mayLeave && canLeave) {
    const way = kind === 'vm' ? 'live' : 'restart';
    const place = { vmid, name, way, target, copiesDisks: ownStorages.length > 0, byHa: ha?.isRuled === true } as const;
    return {
      place: others.length === 0 ? place : { ...place, orTargets: others },
      ...(question !== null && { stuck: stuckWith(question.choice) }),
    };
  }
  if (noStart !== null || (targets !== undefined && !has(choices.shutDown, ALL))) return { stuck: stuckWith(null) };
  return {
    place: { vmid, name, way: 'shut-down', target: null, copiesDisks: false, byHa: false },
    ...(targets !== undefined && { stuck: stuckWith('shut-down') }),
  };
}

/** The place of a guest says what happens to it, unless HA reboots a machine that it was to migrate live. */
function besideGuests(effect: HaEffect, running: readonly SeenGuest[], places: readonly Placement[]): HaEffect[] {
  const guest = running.find(({ ha }) => ha?.id === effect.resource);
  if (guest === undefined) return [effect];
  const isLive = places.some(({ byHa, vmid, way }) => vmid === guest.vmid && byHa && way === 'live');
  return isLive && /^(moves|restarts)$/.test(effect.kind) ? [{ ...effect, isMachine: true }] : [];
}

/** One question for each resource whose service HA would interrupt. */
function interruptions(effects: readonly HaEffect[], node: string, { shutDown }: Choices): Stuck[] {
  const losses = effects.filter((effect) => !isHarmless(effect, node));
  return [...Map.groupBy(losses, ({ resource }) => resource)].map(([id, own]): Stuck => {
    const mayAgree = !own.some(isBeyondChoice);
    return {
      id,
      name: id,
      node,
      isInterrupted: true,
      reason: own.map((effect) => effectWords(effect, node)).join(' '),
      choices: mayAgree ? ['shut-down', 'skip-node'] : ['skip-node'],
      chosen: mayAgree && (has(shutDown, id) || has(shutDown, ALL)) ? 'shut-down' : null,
    };
  });
}
