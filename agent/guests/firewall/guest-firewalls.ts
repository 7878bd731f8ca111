/** Gives the guests of this node their firewalls. A guest whose new rules cannot be loaded keeps those that it has. */
import { isGuestFirewallOn, planGuest, type GuestTexts } from '../../firewall/guests/plan.ts';
import { guestRules } from '../../firewall/guests/card-chains.ts';
import { err, messageOf, ok, type Result } from '../../result.ts';
import type { TreeAccess } from '../../this-node/node.ts';
import { readGuest } from '../conf/guest-conf.ts';
import type { GuestFile } from '../guest-files.ts';
import type { ToldRefusal } from '../told-guests.ts';
import { protectedCards } from './cards.ts';
import { digestOf, firewallFiles } from './firewall-texts.ts';
import type { GuestKernel, LoadedGuest, LoadedGuests } from './guest-kernel.ts';

export interface FirewallHost {
  readonly node: string;
  readonly tree: TreeAccess;
  readonly kernel: GuestKernel;
  /** The name of the cluster. */
  cluster(): string;
  /** The alias `local_network`. */
  localNetwork(): readonly string[];
  /** Runs the work while no other process of this node changes the rules. */
  alone<T>(work: () => Promise<T>): Promise<T>;
}

export interface GuestHere {
  readonly guest: GuestFile;
  /** The text of the file with which it runs; null when it is off, or when that is not known. */
  readonly started: string | null;
}

export const refusalWords = ({ line, path, reason }: ToldRefusal): string =>
  path === null ? reason : `${path}${line === null ? '' : ` line ${line}`}: ${reason}`;

const because = (reason: string): ToldRefusal => ({ path: null, line: null, reason });

const cardsOf = (
  host: Pick<FirewallHost, 'cluster'>,
  { guest, started }: GuestHere,
): ReturnType<typeof protectedCards> =>
  protectedCards(guest, host.cluster(), started === null ? null : readGuest(started));

/** Null: the guest has no firewall. `present` is returned when nothing has changed. */
function wantedRules(
  host: Pick<FirewallHost, 'cluster' | 'localNetwork'>,
  here: GuestHere,
  texts: GuestTexts,
  present: LoadedGuest | undefined,
): Result<LoadedGuest | null, ToldRefusal> {
  if (texts.guest === '') return ok(null);
  const { path, vmid } = here.guest;
  const cards = cardsOf(host, here);
  if (!cards.ok) return err({ path, line: null, reason: cards.error });
  const order = { vmid, cards: cards.value, texts, localNetwork: host.localNetwork() };
  const digest = digestOf(order);
  if (digest === present?.digest) return ok(present);
  const plan = planGuest(order);
  if (!plan.ok) return plan;
  return ok(plan.value === 'off' ? null : { digest, rules: guestRules(plan.value, digestOf) });
}

function withRules(loaded: LoadedGuests, vmid: number, rules: LoadedGuest | null): LoadedGuests {
  const others = [...loaded].filter(([other]) => other !== vmid);
  return new Map(rules === null ? others : [...others, [vmid, rules]]);
}

/** Resolves when the kernel has the guest's rules. Rejects with a sentence; the guest must not run on this node then. */
export function protect(host: FirewallHost, here: GuestHere): Promise<void> {
  const { alone, kernel, node, tree } = host;
  const { vmid } = here.guest;
  const refuse = (reason: string): never => {
    throw new Error(`the firewall of guest ${vmid} cannot be loaded on ${node}: ${reason}`);
  };
  return alone(async () => {
    const loaded = kernel.loaded();
    const wanted = wantedRules(host, here, await (await firewallFiles(tree)).ofGuest(vmid, node), loaded.get(vmid));
    if (!wanted.ok) return refuse(refusalWords(wanted.error));
    if (wanted.value === null && !loaded.has(vmid)) return;
    if (wanted.value === loaded.get(vmid) && (await kernel.isWhole())) return;
    await kernel.load(withRules(loaded, vmid, wanted.value)).catch((error: unknown) => refuse(messageOf(error)));
  });
}

/** Tells whether the files ask for a firewall, whether or not they have errors. */
export async function wantsFirewall(
  { node, tree }: Pick<FirewallHost, 'node' | 'tree'>,
  here: GuestHere,
): Promise<boolean> {
  const cards = cardsOf({ cluster: () => '' }, here);
  const texts = await (await firewallFiles(tree)).ofGuest(here.guest.vmid, node);
  return isGuestFirewallOn(texts) && (!cards.ok || cards.value.length > 0);
}

export interface Wanted {
  readonly here: GuestHere;
  readonly texts: GuestTexts;
}

/**
 * Loads the rules of `guests`, leaves those of `spared` as they are, and removes all others. Resolves to the reasons why guests keep
 * older rules. Call it inside `alone`.
 */
export async function follow(
  host: Pick<FirewallHost, 'cluster' | 'kernel' | 'localNetwork'>,
  guests: readonly Wanted[],
  spared: ReadonlySet<number>,
): Promise<ReadonlyMap<number, ToldRefusal>> {
  const { kernel } = host;
  const before = kernel.loaded();
  const refusals = new Map<number, ToldRefusal>();
  const listed = new Set(guests.map(({ here }) => here.guest.vmid));
  const changes = new Map<number, LoadedGuest | null>();
  for (const vmid of before.keys()) if (!listed.has(vmid) && !spared.has(vmid)) changes.set(vmid, null);
  for (const { here, texts } of guests) {
    const { vmid } = here.guest;
    const wanted = wantedRules(host, here, texts, before.get(vmid));
    if (!wanted.ok) refusals.set(vmid, wanted.error);
    else if (wanted.value !== (before.get(vmid) ?? null)) changes.set(vmid, wanted.value);
  }
  if (changes.size === 0) return refusals;
  try {
    await kernel.load([...changes].reduce((all, [vmid, rules]) => withRules(all, vmid, rules), before));
  } catch {
    // One guest's rules must not hold back those of the others.
    for (const [vmid, rules] of changes)
      await kernel
        .load(withRules(kernel.loaded(), vmid, rules))
        .catch((error: unknown) => refusals.set(vmid, because(messageOf(error))));
  }
  return refusals;
}
