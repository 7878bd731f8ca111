/** The priority of each link, and the links that carry the cluster's traffic. Pure. */
import type { LinkPolicy } from '../../../agent/core/conf/link-policy.ts';
import type { BrokenPair } from '../../shared/words/member-links.ts';

export interface LinkRole {
  readonly link: number;
  /** Null where priorities have no effect, or are unknown. */
  readonly priority: number | null;
  /**
   * `partly active`: only some pairs of nodes use it. `up`: it works, and its use is unknown. `unused`: it is removed or failed, the
   * transport has one link only, or no two nodes are online.
   */
  readonly role: 'active' | 'partly active' | 'standby' | 'up' | 'unused' | 'unknown';
  /** The role comes from the counters of knet, and not from the priorities. */
  readonly isMeasured?: boolean;
}

/** knet prefers the highest priority, and then the lowest number. */
export const byPreference = (a: Omit<LinkRole, 'role'>, b: Omit<LinkRole, 'role'>): number =>
  (b.priority ?? 0) - (a.priority ?? 0) || a.link - b.link;

/** `running`: the nodes that are up, named as in `broken`. knet chooses a link for each pair of nodes separately. */
export function predictRoles(
  policy: LinkPolicy | null,
  links: readonly { readonly link: number; readonly isUsable: boolean }[],
  running: readonly number[],
  broken: readonly BrokenPair[],
): LinkRole[] {
  const { mode, priorities } = policy ?? { mode: 'first', priorities: {} };
  if (policy === null && links.length > 1)
    return links.map(({ isUsable, link }) => ({ link, priority: null, role: isUsable ? 'up' : 'unused' }));
  const ranked = links.map(({ isUsable, link }) => ({ link, isUsable, priority: priorities[link] ?? 1 }));
  const preferred = ranked
    .filter(({ isUsable, link }) => isUsable && (mode !== 'first' || link === links[0]?.link))
    .toSorted(byPreference)
    .map(({ link }) => link);
  const faults = broken.filter(({ nodes }) => nodes.every((node) => running.includes(node)));
  const hasHealthyPair = faults.length < Math.max(1, (running.length * (running.length - 1)) / 2);
  const choices = [...faults.map((pair) => pair.links), ...(hasHealthyPair ? [[]] : [])].map(
    (lost: readonly number[]) =>
      preferred.filter((link) => !lost.includes(link)).slice(0, mode === 'all' ? undefined : 1),
  );
  return ranked.map(({ link, priority }) => {
    const users = choices.filter((chosen) => chosen.includes(link)).length;
    const idle = preferred.includes(link) ? 'standby' : 'unused';
    return {
      link,
      priority: mode === 'priority' ? priority : null,
      role: users === choices.length ? 'active' : users > 0 ? 'partly active' : idle,
    };
  });
}

const ROLE_HINTS: Readonly<Record<LinkRole['role'], string>> = {
  active: 'This link carries the cluster traffic.',
  'partly active': 'This link carries the traffic between some of the nodes.',
  standby: 'This link takes over when the active link fails.',
  up: 'This link works. No node tells whether it carries traffic.',
  unused: 'This link carries no traffic.',
  unknown: 'No node reports the state of this link.',
};

export function explainRole({ fault, isMeasured, role }: LinkRole & { readonly fault: string | null }): string {
  if (fault !== null && fault !== 'partly down') return ROLE_HINTS.unused;
  if (role === 'up' || role === 'unused' || role === 'unknown') return ROLE_HINTS[role];
  return `${ROLE_HINTS[role]} ${isMeasured ? 'The packet counters of knet show this.' : 'This follows from the configuration.'}`;
}
