/** Gives the guests of this node their firewalls. A guest whose new rules cannot be loaded keeps those that it has. */
import type { AsksNode } from '../../os/layout.ts';
import { CLUSTER_FILE, guestFile } from '../../core/firewall/conf/index.ts';
import { planGuest, type GuestTexts } from '../../core/firewall/guests/plan.ts';
import { guestRules } from '../../core/firewall/guests/card-chains.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import type { TreeAccess } from '../../node/node.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import type { PublishedRefusal } from '../reports/published-guests.ts';
import { protectedCards } from './cards.ts';
import { digestOf } from './digest.ts';
import { firewallFiles } from './firewall-texts.ts';
import type { GuestKernel, LoadedGuest, LoadedGuests } from './guest-kernel.ts';
import { lastGoodText } from './last-good.ts';

export interface FirewallHost extends AsksNode {
  readonly tree: TreeAccess;
  readonly kernel: GuestKernel;
  /** See guests/first-cluster-name.ts. */
  cluster(): Promise<string>;
  /** The alias `local_network`. */
  localNetwork(): readonly string[];
  /** Resolves to false while the files from before an upgrade are not noted yet (held-files.ts). */
  holdEarlierFiles(): Promise<boolean>;
  /** Runs the work while no other process of this node changes the rules. */
  alone<T>(work: () => Promise<T>): Promise<T>;
}

export interface GuestHere {
  readonly guest: GuestFile;
  /** The text of the file with which it runs; null when it is off, or when that is not known. */
  readonly started: string | null;
}

export const refusalWords = ({ line, path, reason }: PublishedRefusal): string =>
  path === null ? reason : `${path}${line === null ? '' : ` line ${line}`}: ${reason}`;

const because = (reason: string): PublishedRefusal => ({ path: null, line: null, reason });

const cardsOf = (cluster: string, { guest, started }: GuestHere): ReturnType<typeof protectedCards> =>
  protectedCards(guest, cluster, started === null ? null : readGuest(started));

/** Null: the guest has no firewall. `present` is returned when nothing has changed. */
async function wantedRules(
  host: Pick<FirewallHost, 'cluster' | 'localNetwork'>,
  here: GuestHere,
  texts: GuestTexts,
  present: LoadedGuest | undefined,
): Promise<Result<LoadedGuest | null, PublishedRefusal>> {
  if (texts.guest === '') return ok(null);
  const { path, vmid } = here.guest;
  const cards = cardsOf(await host.cluster(), here);
  if (!cards.ok) return err({ path, line: null, reason: cards.error });
  const request = { vmid, cards: cards.value, texts, localNetwork: host.localNetwork() };
  const digest = digestOf(request);
  if (digest === present?.digest) return ok(present);
  const plan = planGuest(request);
  if (!plan.ok) return plan;
  return ok(plan.value === 'off' ? null : { digest, rules: guestRules(plan.value, digestOf) });
}

function withRules(loaded: LoadedGuests, vmid: number, rules: LoadedGuest | null): LoadedGuests {
  const others = [...loaded].filter(([other]) => other !== vmid);
  return new Map(rules === null ? others : [...others, [vmid, rules]]);
}

const CLOSED = 'closed';
const CLOSED_TEXTS: GuestTexts = {
  cluster: '[OPTIONS]\nenable: 1\n',
  host: '',
  guest: '[OPTIONS]\nenable: 1\npolicy_in: DROP\npolicy_out: DROP\ndhcp: 0\nndp: 0\nmacfilter: 0\n',
};

/** The rules for a guest whose files have an error: the last correct files where they are known, or else closed cards. */
async function rulesInstead(
  host: FirewallHost,
  here: GuestHere,
  texts: GuestTexts,
): Promise<Result<LoadedGuest | null, PublishedRefusal>> {
  const orLastGood = async (text: string, path: string): Promise<string[]> =>
    [text, (await lastGoodText(host.tree, path)) ?? []].flat();
  const guests = await orLastGood(texts.guest, guestFile(here.guest.vmid));
  for (const cluster of await orLastGood(texts.cluster, CLUSTER_FILE))
    for (const guest of guests) {
      const former = await wantedRules(host, here, { ...texts, cluster, guest }, undefined);
      if (former.ok) return former;
    }
  const closed = await wantedRules(host, here, CLOSED_TEXTS, undefined);
  return closed.ok && closed.value !== null ? ok({ ...closed.value, digest: CLOSED }) : closed;
}

/**
 * Resolves when the kernel has the guest's rules. Rejects with a sentence; the guest must not run on this node then.
 * `isUnattended`: nobody is there to correct a file, so its error is no reason to reject. The result then says what the guest has.
 */
export function protect(host: FirewallHost, here: GuestHere, isUnattended = false): Promise<string | null> {
  const { alone, kernel, node, tree } = host;
  const { vmid } = here.guest;
  const refuse = (reason: string): never => {
    throw new Error(`the firewall of guest ${vmid} cannot be loaded on ${node}: ${reason}`);
  };
  return alone(async () => {
    if (!(await host.holdEarlierFiles())) return refuse('the node has not had quorum since it was upgraded');
    const loaded = kernel.loaded();
    const texts = await (await firewallFiles(tree)).ofGuest(vmid, node);
    const written = await wantedRules(host, here, texts, loaded.get(vmid));
    const wanted = written.ok || !isUnattended ? written : await rulesInstead(host, here, texts);
    if (!wanted.ok) return refuse(refusalWords(written.ok ? wanted.error : written.error));
    const isThere =
      wanted.value === null ? !loaded.has(vmid) : wanted.value === loaded.get(vmid) && (await kernel.isWhole());
    if (!isThere)
      await kernel.load(withRules(loaded, vmid, wanted.value)).catch((error: unknown) => refuse(messageOf(error)));
    if (written.ok) return null;
    const instead = wanted.value?.digest === CLOSED ? 'its firewalled NICs blocked' : 'its last valid firewall rules';
    return `guest ${vmid} starts with ${instead}: ${refusalWords(written.error)}`;
  });
}

/** Rejects as `protect` would for an error in the files, and loads nothing. */
export async function checkFirewall(host: FirewallHost, guest: GuestHere['guest']): Promise<void> {
  const texts = await (await firewallFiles(host.tree)).ofGuest(guest.vmid, host.node);
  const written = await wantedRules(host, { guest, started: null }, texts, undefined);
  if (!written.ok) throw new Error(`its firewall cannot be loaded: ${refusalWords(written.error)}`);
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
): Promise<ReadonlyMap<number, PublishedRefusal>> {
  const { kernel } = host;
  const before = kernel.loaded();
  const refusals = new Map<number, PublishedRefusal>();
  const listed = new Set(guests.map(({ here }) => here.guest.vmid));
  const changes = new Map<number, LoadedGuest | null>();
  for (const vmid of before.keys()) if (!listed.has(vmid) && !spared.has(vmid)) changes.set(vmid, null);
  for (const { here, texts } of guests) {
    const { vmid } = here.guest;
    const wanted = await wantedRules(host, here, texts, before.get(vmid));
    const closed = before.get(vmid)?.digest === CLOSED ? " Until then, the guest's firewalled NICs are blocked." : '';
    if (!wanted.ok) refusals.set(vmid, { ...wanted.error, reason: wanted.error.reason + closed });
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
