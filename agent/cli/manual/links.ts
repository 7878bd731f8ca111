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
