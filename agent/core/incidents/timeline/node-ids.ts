/** Finds out which node had which id, and when. An id passes to another node after a removal, and a node may join with a new one. */
import type { Entry, Track } from '../log-file.ts';
import type { Peer, Sign } from '../signs/sign.ts';
import { joinByTime, within } from './by-time.ts';

/** A node had an id at least for this time. */
interface Claim {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The logs cannot tell this id from another one, so it does not matter which of them the node gets. It is never shown. */
  readonly isArbitrary?: boolean;
}

/** A part of a node's log in which it had one id. */
interface Tenure {
  readonly name: string;
  readonly entries: Entry[];
  /** The writer is in each list of members. Null before the first list. */
  among: readonly number[] | null;
  /** It has no link to itself, and never leaves its own ring. */
  readonly others: Set<number>;
}

interface Lookups {
  listedAt(address: string): number | null;
  spelled(name: string): string;
}

/** The others log the departure of a removed node within this time after its last line. */
const DEPARTURE_MS = 600_000;
/** Each of them reports a lost node so long after Corosync. The HA of Proxmox VE looks every 10 s. */
const DELAY_MS = { pacemaker: 2_000, ha: 40_000 };

function withPeers(sign: Sign, change: (peer: Peer) => Peer): Sign {
  if (sign.kind === 'ring') return { ...sign, joined: sign.joined.map(change), left: sign.left.map(change) };
  if (sign.kind === 'members') return { ...sign, members: sign.members.map(change) };
  if (sign.kind === 'left') return { ...sign, peers: sign.peers.map(change) };
  return sign.kind === 'link' || sign.kind === 'mtu' ? { ...sign, peer: change(sign.peer) } : sign;
}

const numbers = (peers: readonly Peer[]): number[] => peers.filter((peer) => typeof peer === 'number');

function lostIn(sign: Sign): number[] {
  if (sign.kind === 'ring') return numbers(sign.left);
  if (sign.kind === 'left') return numbers(sign.peers);
  return sign.kind === 'link' && !sign.isUp ? numbers([sign.peer]) : [];
}

const possibleIn = ({ among, others }: Pick<Tenure, 'among' | 'others'>): number[] | null =>
  among?.filter((id) => !others.has(id)) ?? null;

const both = (a: readonly number[] | null, b: readonly number[]): number[] => b.filter((id) => a?.includes(id) ?? true);

const TELLS_NAME: ReadonlySet<Sign['kind']> = new Set(['identity', 'peer', 'change', 'fence'] as const);

/** An id changes only at a start of the engine. Runs of the engine belong together unless their lines contradict each other. */
function tenuresOf(name: string, entries: readonly Entry[], { listedAt }: Lookups): Tenure[] {
  const runs: Tenure[] = [];
  let startMs = -Infinity;
  let run: Tenure | undefined;
  for (const entry of entries) {
    const { sign } = entry;
    const { kind } = sign;
    const isStart = kind === 'start' && sign.daemon === 'engine';
    if (isStart) startMs = entry.timeMs;
    if (isStart || run === undefined) runs.push((run = { name, entries: [], among: null, others: new Set() }));
    run.entries.push(entry);
    let list: readonly Peer[] | undefined;
    if (kind === 'members') list = sign.self === undefined ? sign.members : [sign.self];
    else if (kind === 'start' && sign.id !== undefined) list = [sign.id];
    else if (kind === 'identity' && sign.address !== undefined) list = [listedAt(sign.address) ?? ''];
    else if (kind === 'link' && typeof sign.peer === 'number') run.others.add(sign.peer);
    else if (kind === 'ring') {
      for (const id of sign.left) if (typeof id === 'number') run.others.add(id);
      // Corosync begins with a ring of its own.
      if (entry.timeMs - startMs < 3_000 && sign.joined.length === 1 && run.among === null) list = sign.joined;
      startMs = -Infinity;
    }
    if (list === undefined || run.among?.length === 1) continue;
    const narrower = both(run.among, numbers(list));
    if (narrower.length > 0) run.among = narrower;
  }
  const tenures: Tenure[] = [];
  for (const run of runs) {
    const last = tenures.at(-1);
    const among = run.among === null ? (last?.among ?? null) : both(last?.among ?? null, run.among);
    const others = new Set([...(last?.others ?? []), ...run.others]);
    if (last === undefined || possibleIn({ among, others })?.length === 0) tenures.push(run);
    else {
      for (const entry of run.entries) last.entries.push(entry);
      tenures[tenures.length - 1] = { ...last, among, others };
    }
  }
  return tenures;
}

const claimOf = ({ name, entries }: Tenure): Claim => ({
  name,
  fromMs: entries[0]?.timeMs ?? 0,
  toMs: entries.at(-1)?.timeMs ?? 0,
});

export class NodeIds {
  /** Logs whose name is no node's name, with the node that their id shows. */
  readonly aliases = new Map<string, string>();
  readonly unnamed: string[] = [];
  readonly #claims = new Map<number, Claim[]>();
  readonly #seen: Set<number>;

  /** Where an id has had several nodes, it puts the name of that time into the signs of the logs. */
  constructor(
    logs: ReadonlyMap<string, readonly Track[]>,
    listed: readonly { readonly name: string; readonly nodeId: number | null }[],
    listedIds: readonly number[],
    lookups: Lookups,
  ) {
    const lists = [...logs].map(([name, own]) => [name, joinByTime(own.map(({ entries }) => entries))] as const);
    this.#seen = new Set(listedIds);
    for (const track of [...logs.values()].flat()) for (const id of numbers([...track.peers])) this.#seen.add(id);
    for (const { name, nodeId } of listed)
      if (nodeId !== null) this.#claim(nodeId, { name, fromMs: Infinity, toMs: Infinity });
    const naming = new Map(
      lists.map(([name, entries]) => [name, entries.filter(({ sign }) => TELLS_NAME.has(sign.kind))]),
    );
    for (const entries of naming.values()) this.#readNamedIds(entries, lookups);
    const tenures = lists.flatMap(([name, entries]) => tenuresOf(name, entries, lookups));
    const ownIds = new Map<Tenure, number>();
    const open = tenures.filter((tenure) => !this.#settle(tenure, tenures, ownIds));
    for (const [name, entries] of lists) this.#matchChanges(name, naming.get(name) ?? [], entries, lookups);
    if (open.length > 0)
      this.#eliminate(
        open,
        lists.flatMap(([, entries]) => entries),
      );
    for (const tenure of tenures) this.#rename(tenure, ownIds.get(tenure));
  }

  #claim(id: number, claim: Claim): void {
    const claims = this.#claims.get(id) ?? [];
    const last = claims.at(-1);
    if (last?.name === claim.name && last.fromMs < Infinity)
      claims[claims.length - 1] = {
        ...last,
        fromMs: Math.min(last.fromMs, claim.fromMs),
        toMs: Math.max(last.toMs, claim.toMs),
      };
    else claims.push(claim);
    this.#claims.set(id, claims);
  }

  #idsOf(name: string): number[] {
    return [...this.#claims].flatMap(([id, claims]) => (claims.some((one) => one.name === name) ? id : []));
  }

  /** Pacemaker and Ringmaster log a name together with its id. */
  #readNamedIds(entries: readonly Entry[], { spelled }: Lookups): void {
    for (const { sign, timeMs } of entries) {
      if (sign.kind !== 'identity' && sign.kind !== 'peer' && sign.kind !== 'change') continue;
      const name = sign.kind === 'change' ? sign.node : sign.name;
      if (sign.id !== undefined && name !== undefined)
        this.#claim(sign.id, { name: spelled(name), fromMs: timeMs, toMs: timeMs });
    }
  }

  /** False when the node's own lines leave several ids open. */
  #settle(tenure: Tenure, all: readonly Tenure[], ownIds: Map<Tenure, number>): boolean {
    const possible = possibleIn(tenure);
    const told = this.#idsOf(tenure.name);
    const id =
      told.find((one) => possible?.includes(one) ?? true) ?? (possible?.length === 1 ? possible[0] : undefined);
    if (id === undefined) return false;
    ownIds.set(tenure, id);
    const [holder] = this.#claims.get(id) ?? [];
    const hasOwnLog = all.some(({ name }) => name === holder?.name);
    const isRemoved = (): boolean =>
      tenure.entries.some(({ sign }) => sign.kind === 'change' && sign.change === 'remove');
    // corosync.conf may name a node after its address or its cluster network, and not after its host.
    if (holder !== undefined && told.length === 0 && !hasOwnLog && !isRemoved() && this.#claims.get(id)?.length === 1) {
      this.aliases.set(tenure.name, holder.name);
      ownIds.delete(tenure);
    } else if (
      tenure.others.size > 0 ||
      tenure.entries.some(
        ({ sign }) => (sign.kind === 'members' || sign.kind === 'ring') && (sign.members?.length ?? 0) > 1,
      ) ||
      (told.length === 0 && holder === undefined && all.findLast(({ name }) => name === tenure.name) === tenure)
    )
      // A host that ran alone before it joined was node 1 of another cluster.
      this.#claim(id, claimOf(tenure));
    return true;
  }

  /** Where Corosync loses or gains one id, and Pacemaker or HA then one name, they belong together. */
  #matchChanges(writer: string, naming: readonly Entry[], entries: readonly Entry[], { spelled }: Lookups): void {
    const changeOf = ({ sign }: Entry): { name: string; isMember: boolean; delayMs: number } | null => {
      if (sign.kind === 'peer')
        return { name: spelled(sign.name), isMember: sign.isMember, delayMs: DELAY_MS[sign.by] };
      const isOfLoss = sign.kind === 'fence' && sign.why === undefined && sign.client === undefined;
      if (!isOfLoss || typeof sign.peer !== 'string') return null;
      return { name: spelled(sign.peer), isMember: false, delayMs: sign.state === 'ordered' ? 10_000 : 90_000 };
    };
    const tries = new Map<string, number>();
    for (const entry of naming) {
      const change = changeOf(entry);
      if (change === null || change.name === writer) continue;
      const { name, isMember, delayMs } = change;
      tries.set(name, (tries.get(name) ?? 0) + 1);
      if ((tries.get(name) ?? 0) > 100 || this.#idsOf(name).length > 0) continue;
      const around = within(entries, entry.timeMs - delayMs, entry.timeMs + (isMember ? 3_000 : 1_000));
      const [id, ...more] = new Set(
        around.flatMap(({ sign }) => (!isMember ? lostIn(sign) : sign.kind === 'ring' ? numbers(sign.joined) : [])),
      );
      const isOnly = around.every((one) => (changeOf(one)?.name ?? name) === name);
      if (id !== undefined && more.length === 0 && isOnly && !this.#claims.has(id))
        this.#claim(id, { name, fromMs: entry.timeMs, toMs: entry.timeMs });
    }
  }

  #eliminate(tenures: readonly Tenure[], entries: readonly Entry[]): void {
    const freeOf = (tenure: Tenure): number[] =>
      (possibleIn(tenure) ?? []).filter((id) => !this.#claims.has(id)).sort((a, b) => a - b);
    const isOpen = ({ name }: Tenure): boolean => this.#idsOf(name).length === 0;
    for (let isNew = true; isNew;) {
      const next = tenures.find((tenure) => isOpen(tenure) && freeOf(tenure).length === 1);
      isNew = next !== undefined;
      if (next !== undefined) this.#claim(freeOf(next)[0] ?? 0, claimOf(next));
    }
    const rest = tenures.filter(isOpen).sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
    if (rest.length === 0) return;
    const losses = new Map<number, number[]>();
    for (const { sign, timeMs } of entries)
      for (const id of lostIn(sign)) losses.set(id, [...(losses.get(id) ?? []).slice(-50), timeMs]);
    const isAlike = (a: number, b: number): boolean => {
      const first = losses.get(a) ?? [];
      const second = losses.get(b) ?? [];
      return (
        first.length === second.length && first.every((timeMs, at) => Math.abs(timeMs - (second[at] ?? 0)) < 2_000)
      );
    };
    const blurred = new Set<number>();
    for (const tenure of rest) {
      const free = freeOf(tenure);
      const alike = free.every((id) => isAlike(id, free[0] ?? 0)) ? free : free.filter((id) => !losses.has(id));
      if (alike[0] === undefined || !isOpen(tenure)) continue;
      for (const id of alike) blurred.add(id);
      this.#claim(alike[0], { ...claimOf(tenure), isArbitrary: true });
    }
    for (const id of [...blurred].filter((one) => !this.#claims.has(one))) {
      const count = this.unnamed.length;
      const name = `node ${String.fromCharCode(65 + (count % 26)).repeat(1 + Math.floor(count / 26))}`;
      this.unnamed.push(name);
      this.#claim(id, { name, fromMs: 0, toMs: 0, isArbitrary: true });
    }
  }

  #holder(id: number, timeMs: number): Claim | undefined {
    const claims = this.#claims.get(id) ?? [];
    const distance = ({ fromMs, toMs }: Claim): number =>
      fromMs === Infinity ? DEPARTURE_MS : Math.max(0, fromMs - timeMs, timeMs - toMs);
    // Before the last line of an earlier holder, the node of today's corosync.conf cannot have had the id.
    const past = claims.filter(({ toMs }) => toMs < Infinity);
    const possible = past.some(({ toMs }) => toMs >= timeMs) ? past : claims;
    return possible.reduce<Claim | undefined>(
      (a, b) => (a === undefined || distance(b) < distance(a) ? b : a),
      undefined,
    );
  }

  #rename({ name, entries }: Tenure, ownId: number | undefined): void {
    const shared = new Set(
      [...this.#claims].flatMap(([id, claims]) => (claims.some((one) => one.name !== claims[0]?.name) ? id : [])),
    );
    if (ownId !== undefined && this.nameOf(ownId) !== name) shared.add(ownId);
    if (shared.size === 0) return;
    for (const entry of entries) {
      const nameOf = (peer: Peer): Peer =>
        typeof peer === 'string' || !shared.has(peer)
          ? peer
          : peer === ownId
            ? name
            : (this.#holder(peer, entry.timeMs)?.name ?? peer);
      entry.sign = withPeers(entry.sign, nameOf);
    }
  }

  /** The node that has the id now, or had it last. */
  nameOf(id: number): string {
    const claims = this.#claims.get(id);
    return (
      (claims?.length === 1 ? claims[0] : claims?.reduce((a, b) => (b.toMs > a.toMs ? b : a)))?.name ?? `node ${id}`
    );
  }

  idOf(name: string): number | null {
    const own = [...this.#claims].flatMap(([id, claims]) =>
      claims.filter((one) => one.name === name && one.isArbitrary !== true).map(({ toMs }) => ({ id, toMs })),
    );
    return own.sort((a, b) => b.toMs - a.toMs)[0]?.id ?? [...this.#seen].find((id) => name === `node ${id}`) ?? null;
  }

  /** A number to sort the nodes by. */
  placeOf(name: string): number {
    return this.idOf(name) ?? this.#idsOf(name)[0] ?? Number.MAX_SAFE_INTEGER;
  }

  /** A node whose join was rolled back has an id that no ring ever had. It is left out. */
  names(): string[] {
    return [
      ...[...this.#seen].map((id) => this.nameOf(id)),
      ...[...this.#seen].flatMap((id) => this.#claims.get(id) ?? []).map(({ name }) => name),
    ];
  }
}
