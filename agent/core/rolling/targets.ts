/** Chooses the node to which each guest migrates, and names the obstacle where there is none. Pure. */
import { listed } from '../conf/named-node.ts';
import type { NodeRoom } from '../may-stop/facts.ts';
import { spread } from '../may-stop/spread.ts';
import { err, ok, type Result } from '../result.ts';
import { withFullStop } from '../typography.ts';
import { guestName, nodeIn, type Inquiry, type SeenGuest } from './facts.ts';
import { choiceFor, type StandbyForecast } from './ha-forecast.ts';

export interface Search {
  readonly inquiry: Inquiry;
  readonly node: string;
  readonly rooms: readonly NodeRoom[];
  readonly forecast: StandbyForecast;
  /** The targets of an earlier plan, by the guest's number. They are kept where they still work. */
  readonly wanted: ReadonlyMap<number, string | null>;
}

/** The nodes to which a guest may go: one, unless HA chooses. The error has whole sentences. */
type Targets = Map<number, Result<readonly string[], string>>;
type FreeMemory = Map<string, number>;
/** By node and storage. */
type FreeSpace = ReadonlyMap<string, Map<string, number>>;

/** `groups`: an earlier one gets the memory first. */
export function findTargets(search: Search, groups: readonly (readonly SeenGuest[])[]): Targets {
  const tried = (wanted: Search['wanted']): Targets => {
    const free: FreeMemory = new Map(search.rooms.map((room) => [room.node, room.free ?? 0]));
    const space: FreeSpace = new Map(
      [...search.inquiry.seen.nodes].map(([name, own]) => [
        name,
        new Map(Object.entries((own.ok && own.value.freeSpace) || {})),
      ]),
    );
    // HA's guests are first, because the plan cannot choose their nodes.
    return new Map(
      groups.flatMap((guests) => [
        ...leftToHa(search, guests.filter(isRuled), free),
        ...chosen({ ...search, wanted }, guests.filter(isFree), free, space),
      ]),
    );
  };
  const kept = tried(search.wanted);
  const targets = [...kept.values()].every((one) => one.ok) ? kept : tried(new Map());
  for (const [vmid, found] of targets)
    for (const target of found.ok ? found.value : [])
      search.inquiry.ask({ kind: 'migration', node: search.node, vmid, target });
  return targets;
}

const isRuled = ({ ha }: SeenGuest): boolean => ha?.isRuled === true;
const isFree = (guest: SeenGuest): boolean => !isRuled(guest);

/** A migration that nobody has checked yet counts as possible: `findTargets` asks about those that it chooses. */
function whyNoTarget({ inquiry, node }: Search, guest: SeenGuest, target: string): string | null {
  const here = nodeIn(inquiry.seen, node);
  const there = nodeIn(inquiry.seen, target);
  if (guest.needsSameProcessor && here.ok && there.ok && here.value.processor !== there.value.processor)
    return `The guest uses the host CPU type, but ${target} has a different CPU.`;
  const checked = inquiry.known({ kind: 'migration', node, vmid: guest.vmid, target });
  return checked?.ok === false ? withFullStop(checked.error) : null;
}

/** A guest must pass the checks, and gets its memory, on every node that HA may choose. Partners fit together, or not at all. */
function leftToHa(search: Search, guests: readonly SeenGuest[], free: FreeMemory): Targets {
  const choiceOf = ({ ha }: SeenGuest) => choiceFor(search.forecast, ha?.id ?? '');
  const targets: Targets = new Map();
  for (const partners of Map.groupBy(guests, (guest) => choiceOf(guest)?.resources[0] ?? guest.vmid).values()) {
    const nodes = partners.map(choiceOf)[0]?.nodes ?? [...free.keys()];
    const habit =
      nodes.length === 1 ? `HA would move the guest to ${nodes[0]}.` : `HA may choose any of ${listed(nodes)}.`;
    const able = partners.filter((guest) => {
      const reasons = nodes.flatMap((node) =>
        free.has(node) ? (whyNoTarget(search, guest, node) ?? []) : `${node} is not accepting guests now.`,
      );
      const why = whyNotByHa(guest, nodes) ?? (reasons.length > 0 ? [...new Set(reasons), habit].join(' ') : null);
      if (why !== null) targets.set(guest.vmid, err(why));
      return why === null;
    });
    const memory = able.reduce((sum, guest) => sum + guest.memory, 0);
    const full = nodes.find((node) => (free.get(node) ?? 0) < memory);
    for (const guest of able) {
      const others = able.filter((one) => one !== guest).map(guestName);
      const them = others.length === 0 ? 'it' : `it and ${listed(others)}, which HA keeps together`;
      targets.set(
        guest.vmid,
        full === undefined ? ok(nodes) : err(`${full} does not have enough memory for ${them}. ${habit}`),
      );
    }
    for (const node of full === undefined && able.length > 0 ? nodes : [])
      free.set(node, (free.get(node) ?? 0) - memory);
  }
  return targets;
}

function whyNotByHa({ ownStorages }: SeenGuest, nodes: readonly string[]): string | null {
  if (nodes.length === 0) return 'The HA rules do not allow the guest on any other node.';
  return ownStorages.length > 0
    ? `HA decides which node runs the guest, but its disks are on ${listed(ownStorages)}.`
    : null;
}

/** A copy may fill a thin volume, so the whole size counts. */
function whyNoSpace({ copiedBytes = {} }: SeenGuest, node: string, space: FreeSpace): string | null {
  const gib = (bytes: number): string => `${Number((bytes / 2 ** 30).toFixed(1))} GiB`;
  for (const [storage, bytes] of Object.entries(copiedBytes)) {
    const left = space.get(node)?.get(storage) ?? Infinity;
    if (left < bytes) return `Its disks on ${storage} need ${gib(bytes)}, but only ${gib(left)} is free on ${node}.`;
  }
  return null;
}

function chosen(search: Search, guests: readonly SeenGuest[], free: FreeMemory, space: FreeSpace): Targets {
  const nodes = [...free.keys()];
  const targets: Targets = new Map();
  const whyNot = (guest: SeenGuest, node: string): string | null =>
    whyNoTarget(search, guest, node) ?? whyNoSpace(guest, node, space);
  const put = (some: readonly SeenGuest[], among: readonly string[]): void => {
    const open = some
      .filter(({ vmid }) => !targets.has(vmid))
      .map((guest) => ({
        ...guest,
        runs: true,
        barred: nodes.filter((node) => whyNot(guest, node) !== null),
      }));
    const rooms = among.map((node) => ({ node, free: free.get(node) ?? 0 }));
    for (const { target, vmid } of spread(open, rooms).moves) {
      const guest = open.find((one) => one.vmid === vmid);
      if (guest === undefined) continue;
      // An earlier move has taken the space, so the rest is spread anew.
      if (whyNoSpace(guest, target, space) !== null) return put(some, among);
      targets.set(vmid, ok([target]));
      free.set(target, (free.get(target) ?? 0) - guest.memory);
      for (const [storage, bytes] of Object.entries(guest.copiedBytes ?? {}))
        space.get(target)?.set(storage, (space.get(target)?.get(storage) ?? Infinity) - bytes);
    }
  };
  for (const node of nodes)
    put(
      guests.filter(({ vmid }) => search.wanted.get(vmid) === node),
      [node],
    );
  put(guests, nodes);
  for (const guest of guests.filter(({ vmid }) => !targets.has(vmid))) {
    const reasons = nodes.map((node) => whyNot(guest, node) ?? `${node} does not have enough memory for the guest.`);
    targets.set(guest.vmid, err([...new Set(reasons)].join(' ') || 'No other node is currently accepting guests.'));
  }
  return targets;
}
