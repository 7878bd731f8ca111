/** `ringmaster://` links, which the system hands over. A link only opens a page of the app; it never starts anything. */
import { PAGE } from './window-settings.ts';

export const LINK_SCHEME = 'ringmaster';

/** Longer links are ignored, in characters. */
const MAX_LINK_LENGTH = 4096;

/** The link among the arguments of a start, as Linux and Windows pass it; null when there is none. */
export const linkAmong = (args: readonly string[]): string | null => args.findLast(isLink) ?? null;

const isLink = (text: string): boolean =>
  text.startsWith(`${LINK_SCHEME}://`) && text.length <= MAX_LINK_LENGTH && /^[\x21-\x7e]*$/.test(text);

/** The page's URL that shows a link. renderer/shared/routing/address.ts reads the fragment. Other texts lead to the first page. */
export const pageOf = (link: string | null): string => (link !== null && isLink(link) ? `${PAGE}#${link}` : PAGE);
