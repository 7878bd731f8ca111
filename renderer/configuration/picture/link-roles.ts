/** The priority of each link, and the links that carry the cluster's traffic. Pure. */
import { transportOf } from '../../../agent/conf/defaults.ts';
import { parse, type Dialect } from '../../../agent/conf/index.ts';
import { wholeNumber } from '../../../agent/conf/model.ts';
import type { BrokenPair } from '../../words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LinkRole {
  readonly link: number;
  /** Null where priorities have no effect. */
  readonly priority: number | null;
  /** `partly active`: only some pairs of nodes use it. `unused`: it is removed or failed, or the transport has one link only. */
  readonly role: 'active' | 'partly active' | 'standby' | 'unused';
}

/** `priority`: the best working link, by corosync.conf(5). `all`: active and round-robin modes. `first`: no redundancy. */
function findPolicy({ conf, text }: DraftRing, dialect: Dialect): 'priority' | 'all' | 'first' {
  const { linkMode, rrpMode } = conf.totem;
  if (transportOf({ document: parse(text), dialect }) === 'knet')
    return linkMode === 'active' || linkMode === 'rr' ? 'all' : 'priority';
  // The passive mode of redundant rings alternates between them.
  return dialect !== 'corosync3' && (rrpMode === 'active' || rrpMode === 'passive') ? 'all' : 'first';
}

/** `down`: the keys of the nodes and links that are down. knet chooses a link for each pair of nodes separately. */
export function findLinkRoles(
  ring: DraftRing,
  dialect: Dialect,
  down: readonly string[],
  broken: readonly BrokenPair[],
): LinkRole[] {
  const policy = findPolicy(ring, dialect);
  const links = ring.links.map(({ key, link, mark, priority }) => {
    const value = wholeNumber(priority) ?? 1;
    // Corosync replaces 0 with the default (configure_link_params in exec/totemconfig.c).
    const effective = value === 0 && dialect !== 'bundled' ? 1 : value;
    return { link, priority: effective, isUsable: mark !== 'removed' && !down.includes(key) };
  });
  const preferred = links
    .filter(({ isUsable, link }) => isUsable && (policy !== 'first' || link === links[0]?.link))
    .toSorted((a, b) => b.priority - a.priority || a.link - b.link)
    .map(({ link }) => link);
  const running = ring.nodes.filter(({ key, mark }) => mark !== 'removed' && !down.includes(key));
  const faults = broken.filter(({ nodes }) =>
    nodes.every((place) => running.some((node) => node === ring.nodes[place])),
  );
  const hasHealthyPair = faults.length < Math.max(1, (running.length * (running.length - 1)) / 2);
  const choices = [...faults.map((pair) => pair.links), ...(hasHealthyPair ? [[]] : [])].map(
    (lost: readonly number[]) =>
      preferred.filter((link) => !lost.includes(link)).slice(0, policy === 'all' ? undefined : 1),
  );
  return links.map(({ link, priority }) => {
    const users = choices.filter((chosen) => chosen.includes(link)).length;
    const idle = preferred.includes(link) ? 'standby' : 'unused';
    return {
      link,
      priority: policy === 'priority' ? priority : null,
      role: users === choices.length ? 'active' : users > 0 ? 'partly active' : idle,
    };
  });
}
