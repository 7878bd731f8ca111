/** The links between the pages of the manual. Pure: the app's help follows them too. */

/** A page by its path below agent/manual, and a heading in it; '' for its top. */
export interface LinkTarget {
  readonly page: string;
  readonly anchor: string;
}

/** The anchor that GitHub and GitLab give to a heading. */
export const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/** Returns the target of a link on a page. Null when it leaves the manual. */
export function placeOf(href: string, from: string): LinkTarget | null {
  const root = 'https://manual.invalid/manual/';
  const url = new URL(href, `${root}${from}`);
  const [page = '', anchor = ''] = url.href.slice(root.length).split('#');
  return url.href.startsWith(root) ? { page, anchor } : null;
}

/** The pages that were merged into others, and where their top is now. Their sections have kept their anchors. */
const MERGED_PAGES: ReadonlyMap<string, LinkTarget> = new Map([
  ['troubleshooting.md', { page: 'recovery.md', anchor: '' }],
  ['automation.md', { page: 'scripts.md', anchor: 'automation-with-the-ringmaster-agent' }],
  ['membership.md', { page: 'changing-a-cluster.md', anchor: 'membership-changes-on-proxmox-ve-and-pacemaker' }],
]);

/** Returns the current address for an address in the manual of an earlier release. */
export function redirectMergedPage(target: LinkTarget): LinkTarget {
  const top = MERGED_PAGES.get(target.page);
  return top === undefined ? target : { page: top.page, anchor: target.anchor || top.anchor };
}
