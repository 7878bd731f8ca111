/** How the addresses in the files of two simulated machines decide whether they hear each other. */
import { listedNodes } from '../../../agent/core/engine/settings.ts';
import type { LinkStatus } from '../../../agent/core/engine/engine.ts';
import { newerFileIn } from '../../../agent/rollout/news/news.ts';
import type { MemberNews } from '../../../agent/rollout/news/news.ts';
import type { Trial } from '../../../agent/core/rollout/record.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { heardBy } from './leaving.ts';

type Nodes = ReturnType<typeof listedNodes>['nodes'];
const parsed = new Map<string, Nodes>();

/** The nodes of a text. The simulation asks for the same few texts all the time. */
function nodesOf(text: string): Nodes {
  const known = parsed.get(text) ?? listedNodes(text).nodes;
  if (parsed.size > 50) parsed.clear();
  parsed.set(text, known);
  return known;
}
const addressesOf = (text: string, id: number): Nodes[number]['addresses'] =>
  nodesOf(text).find(({ nodeId }) => nodeId === id)?.addresses ?? [];

interface Ends {
  readonly id: number;
  /** The file that its engine runs. */
  readonly engine: { readonly text: string };
}

/** The links from one machine to another. One works when each end knows the address of the other. */
export function linksBetween(one: Ends, other: Ends): Pick<LinkStatus, 'link' | 'address' | 'connected'>[] {
  const has = (text: string, id: number, address: string | undefined): boolean =>
    addressesOf(text, id).some((known) => known.address === address);
  return addressesOf(one.engine.text, other.id).map(({ link, address }) => {
    const own = addressesOf(one.engine.text, one.id).find((known) => known.link === link)?.address;
    return {
      link,
      address,
      connected: has(other.engine.text, other.id, address) && has(other.engine.text, one.id, own),
    };
  });
}

export const linkStatuses = (one: Ends, other: Ends, isHeard: boolean): LinkStatus[] =>
  linksBetween(one, other).map((link): LinkStatus => {
    const connected = link.connected && isHeard;
    const state = connected ? 'up' : 'down';
    return { ...link, peer: nodeId(other.id), connected, state, since: null, latencyUs: null, mtu: null, failures: 0 };
  });

type Asking = Parameters<typeof heardBy>[0] & { readonly trial: Trial | null };

/** The answer of another machine that has a newer file. It is asked at the addresses that this one knows. */
async function newsFrom(machine: Asking): Promise<MemberNews | null> {
  const { after, between = [] } = machine.trial?.change ?? {};
  const known = [machine.conf, ...(after === undefined ? [] : [after, ...between])];
  const { answers } = await heardBy(machine, (other) => {
    const [first] = addressesOf(other.conf, other.id);
    return known.some((text) => addressesOf(text, other.id)[0]?.address === first?.address);
  });
  return newerFileIn(answers, known);
}

/** After this time without quorum a node asks the others for news, as watch-news.ts does. Milliseconds. */
const ALONE_MS = 8_000;

interface Following {
  readonly follower: { look(): void } | null;
}

/** Until the process ends. */
export function askWhenAlone(
  machine: Asking & Following,
  process: { readonly alive: boolean },
  conf: { hear(news: MemberNews): void },
): void {
  const { cluster } = machine;
  let aloneSince: number | null = null;
  const look = async (): Promise<void> => {
    const { now } = cluster.schedule;
    aloneSince = cluster.isQuorate(machine) ? null : (aloneSince ?? now);
    if (aloneSince === null || now - aloneSince < ALONE_MS || machine.trial?.undone === false) return;
    const news = await newsFrom(machine);
    if (news === null || !process.alive) return;
    conf.hear(news);
    machine.follower?.look();
  };
  const again = (): void => {
    if (!process.alive) return;
    void look();
    cluster.schedule.later(2_000, again);
  };
  again();
}
