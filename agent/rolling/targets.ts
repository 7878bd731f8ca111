/** Chooses the node to which each guest migrates, and names the obstacle where there is none. Pure. */
import { listed } from '../conf/named-node.ts';
import type { NodeRoom } from '../may-stop/facts.ts';
import { spread } from '../may-stop/spread.ts';
import { err, ok, type Result } from '../result.ts';
import { guestName, nodeIn, sentence, type Inquiry, type SeenGuest } from './facts.ts';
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

/** `groups`: an earlier one gets the memory first. */
export function findTargets(search: Search, groups: readonly (readonly SeenGuest[])[]): Targets {
  const tried = (wanted: Search['wanted']): Targets => {
    const free: FreeMemory = new Map(search.rooms.map((room) => [room.node, room.free ?? 0]));
    // HA's guests are first, because the plan cannot choose their nodes.
    return new Map(
      groups.flatMap((guests) => [
        ...leftToHa(search, guests.filter(isRuled), free),
        ...chosen({ ...search, wanted }, guests.filter(isFree), free),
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
    return `It uses the processor of its node as it is, and ${target} has another one.`;
  const checked = inquiry.known({ kind: 'migration', node, vmid: guest.vmid, target });
  return checked?.ok === false ? sentence(checked.error) : null;
}

/** A guest must pass the checks, and gets its memory, on every node that HA may choose. Partners fit together, or not at all. */
function leftToHa(search: Search, guests: readonly SeenGuest[], free: FreeMemory): Targets {
  const choiceOf = ({ ha }: SeenGuest) => choiceFor(search.forecast, ha?.id ?? '');
  const targets: Targets = new Map();
  for (const partners of Map.groupBy(guests, (guest) => choiceOf(guest)?.resources[0] ?? guest.vmid).values()) {
    const nodes = partners.map(choiceOf)[0]?.nodes ?? [...free.keys()];
    const habit = nodes.length === 1 ? `HA would move it to ${nodes[0]}.` : `HA may choose any of ${listed(nodes)}.`;
    const able = partners.filter((guest) => {
      const reasons = nodes.flatMap((node) =>
        free.has(node) ? (whyNoTarget(search, guest, node) ?? []) : `${node} takes no guests now.`,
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
      targets.set(guest.vmid, full === undefined ? ok(nodes) : err(`${full} lacks the memory for ${them}. ${habit}`));
    }
    for (const node of full === undefined && able.length > 0 ? nodes : [])
      free.set(node, (free.get(node) ?? 0) - memory);
  }
  return targets;
}

function whyNotByHa({ ownStorages }: SeenGuest, nodes: readonly string[]): string | null {
  if (nodes.length === 0) return 'The rules of HA allow it on no other node.';
  return ownStorages.length > 0 ? `HA decides its node, and its disks are on ${listed(ownStorages)}.` : null;
}

function chosen(search: Search, guests: readonly SeenGuest[], free: FreeMemory): Targets {
  const nodes = [...free.keys()];
  const targets: Targets = new Map();
  const put = (some: readonly SeenGuest[], among: readonly string[]): void => {
    const open = some
      .filter(({ vmid }) => !targets.has(vmid))
      .map((guest) => ({
        ...guest,
        runs: true,
        barred: nodes.filter((node) => whyNoTarget(search, guest, node) !== null),
      }));
    const rooms = among.map((node) => ({ node, free: free.get(node) ?? 0 }));
    for (const { target, vmid } of spread(open, rooms).moves) {
      targets.set(vmid, ok([target]));
      free.set(target, (free.get(target) ?? 0) - (open.find((one) => one.vmid === vmid)?.memory ?? 0));
    }
  };
  for (const node of nodes)
    put(
      guests.filter(({ vmid }) => search.wanted.get(vmid) === node),
      [node],
    );
  put(guests, nodes);
  for (const guest of guests.filter(({ vmid }) => !targets.has(vmid))) {
    const reasons = nodes.map((node) => whyNoTarget(search, guest, node) ?? `${node} lacks the memory for it.`);
    targets.set(guest.vmid, err([...new Set(reasons)].join(' ') || 'No other node takes guests now.'));
  }
  return targets;
}
