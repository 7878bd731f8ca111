/** The firewalls of guests as the commands and the app see them: their state, a question, and their part in a change. */
import { networkOf } from '../../core/conf/index.ts';
import { CLUSTER_FILE, diagnoseFirewall, guestFile, guestOfFile } from '../../core/firewall/conf/index.ts';
import { planGuest } from '../../core/firewall/guests/plan.ts';
import { guestReached } from '../../core/firewall/guests/reaches.ts';
import { withoutFullStop } from '../../core/typography.ts';
import { allCards } from '../../guests/firewall/cards.ts';
import { digestOf } from '../../guests/firewall/digest.ts';
import { firewallFiles } from '../../guests/firewall/firewall-texts.ts';
import { refusalWords } from '../../guests/firewall/guest-firewalls.ts';
import { heldRefusal } from '../../guests/firewall/held-files.ts';
import { findGuest, guestFiles } from '../../guests/guest-files.ts';
import { allPublished, publishedBy } from '../../guests/reports/published-guests.ts';
import { allFacts } from '../../rollout/store.ts';
import type { Node } from '../../node/node.ts';
import type { FirewallText, GuestFirewall, ReachAnswer, ReachQuestion } from './state.ts';

type Cluster = Pick<Node, 'engine' | 'tree'>;

const presentNodes = ({ engine }: Cluster): string[] =>
  (engine.status()?.members ?? []).flatMap(({ name, state }) => (state === 'member' && name !== null ? [name] : []));

/** All guests, sorted by number. */
export async function guestFirewalls(cluster: Cluster): Promise<GuestFirewall[]> {
  const { tree } = cluster;
  const files = await firewallFiles(tree);
  const published = await allPublished(tree);
  const present = presentNodes(cluster);
  const withFile = new Set(await files.guests());
  const found: GuestFirewall[] = [];
  for (const guest of await guestFiles(tree, null)) {
    const { conf, kind, node, vmid } = guest;
    const read = allCards(guest, '');
    const cards = read.ok ? read.value.map(({ hasFirewall, slot }) => ({ slot, hasFirewall })) : [];
    const name = conf.options.get(kind === 'vm' ? 'name' : 'hostname') ?? null;
    const hasFile = withFile.has(vmid);
    if (hasFile && (await files.isHeld(vmid))) {
      found.push({ vmid, name, node, cards, hasFile, state: 'off', refusal: heldRefusal(vmid), isHeld: true });
      continue;
    }
    const report = present.includes(node) ? published.get(node)?.firewalls?.[vmid] : undefined;
    const isCurrent = hasFile && report?.files === digestOf(await files.ofGuest(vmid, node));
    const state = !hasFile ? 'off' : !isCurrent ? 'unknown' : report.isOn ? 'on' : 'off';
    found.push({ vmid, name, node, cards, hasFile, state, refusal: isCurrent ? report.refusal : null });
  }
  return found;
}

/** Rejects with a sentence when the question cannot be answered. */
export async function answerOfGuest(
  { engine, tree }: Cluster,
  vmid: number,
  { files: edited = [], port, source }: ReachQuestion,
): Promise<ReachAnswer> {
  const guest = await findGuest(tree, vmid);
  if (guest === null) throw new Error(`there is no guest ${vmid} in this cluster`);
  const cards = allCards(guest, '');
  if (!cards.ok) throw new Error(`${guest.path}: ${cards.error}`);
  const member = engine.status()?.members.find(({ name }) => name === guest.node);
  const own = (await allFacts(tree)).get(member?.nodeId ?? 0)?.firewall?.addresses ?? [];
  const files = await firewallFiles(tree, edited);
  if (await files.isHeld(vmid))
    return {
      action: 'ACCEPT',
      sentence: `Yes: the traffic is allowed, because ${vmid}.fw is not evaluated. ${heldRefusal(vmid).reason}`,
      by: null,
    };
  const texts = await files.ofGuest(vmid, guest.node);
  const plan = planGuest({
    vmid,
    texts,
    cards: cards.value.filter(({ hasFirewall }) => hasFirewall),
    localNetwork: own
      .filter(({ address }) => member?.addresses.some((link) => link.address === address))
      .map(({ address, prefix }) => networkOf(address, prefix)),
  });
  if (!plan.ok) throw new Error(refusalWords(plan.error));
  const found = guestReached(plan.value, { source, vmid, port, cards: cards.value });
  if (!found.ok) throw new Error(found.error);
  const { action, by, sentence } = found.value;
  const report = (await publishedBy(tree, guest.node)).firewalls?.[vmid];
  const isLoaded = report?.files === digestOf(texts) && report.refusal === null;
  const reason = report?.refusal ? `: ${withoutFullStop(refusalWords(report.refusal))}` : '';
  const doubt =
    plan.value === 'off' || edited.length > 0 || isLoaded
      ? ''
      : ` However, ${guest.node} has not loaded these firewall rules${reason}.`;
  return {
    action,
    sentence: `${sentence}${doubt}`,
    by: by === null ? null : { path: by.file === 'guest.fw' ? guestFile(vmid) : CLUSTER_FILE, line: by.line },
  };
}

type NewTexts = readonly Pick<FirewallText, 'path' | 'text'>[];

/** Refuses a guest's file with an error, and a cluster.fw that takes away a name which a guest's file uses. */
export async function checkGuestFiles({ tree }: Cluster, changed: NewTexts): Promise<void> {
  const before = await firewallFiles(tree);
  const after = await firewallFiles(tree, changed);
  const errorIn = async (files: typeof before, path: string): Promise<string | null> => {
    const subject = { file: 'guest.fw', cluster: await files.textOf(CLUSTER_FILE) } as const;
    const wrong = diagnoseFirewall(await files.textOf(path), subject).find(({ severity }) => severity === 'error');
    return wrong === undefined ? null : refusalWords({ path, line: wrong.line, reason: wrong.message });
  };
  for (const path of (await after.guests()).map(guestFile)) {
    const wrong = await errorIn(after, path);
    if (wrong !== null && (changed.some((file) => file.path === path) || (await errorIn(before, path)) === null))
      throw new Error(wrong);
  }
}

const LOAD_MS = 15_000;
const POLL_MS = 200;

/** Waits until the running guests whose files are on trial have their rules. Resolves to the reason why one has not, or to null. */
export async function whyGuestsLag(cluster: Cluster & Pick<Node, 'clock'>, changed: NewTexts): Promise<string | null> {
  const { clock, tree } = cluster;
  const numbers = changed.flatMap(({ path }) => guestOfFile(path) ?? []);
  if (numbers.length === 0) return null;
  for (const last = clock.monotonic() + LOAD_MS; ; await clock.sleep(POLL_MS)) {
    const published = await allPublished(tree);
    const running = (await guestFirewalls(cluster)).filter(
      ({ node, vmid }) => numbers.includes(vmid) && published.get(node)?.guests[vmid]?.state === 'running',
    );
    for (const { node, refusal, vmid } of running)
      if (refusal !== null) return `guest ${vmid} on ${node}: ${refusalWords(refusal)}`;
    const late = running.find(({ state }) => state === 'unknown');
    if (late === undefined) return null;
    if (clock.monotonic() > last)
      return `${late.node} has not loaded the rules of guest ${late.vmid}: the node is offline, or its agent is outdated`;
  }
}
