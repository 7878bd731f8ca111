/** Finds the sections of the manual that contain all words of a query. Pure. */
import type { HtmlPage } from './manual-plugin.ts';

export interface Passage {
  readonly page: string;
  readonly anchor: string;
  /** The title of the page, and that of the section if it has one. */
  readonly title: string;
  readonly text: string;
}

const MAX_RESULTS = 30;
const EXCERPT_LENGTH = 150;
/** The characters that marked escapes. */
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" };

const toText = (html: string): string =>
  html
    .replace(/<\/(td|th|li|p|h\d)>/g, ' ')
    .replace(/<[^>]*>/g, '')
    .replace(/&(amp|lt|gt|quot|#39);/g, (_, name: string) => ENTITIES[name] ?? '')
    .replace(/\s+/g, ' ')
    .trim();

export const listPassages = (pages: ReadonlyMap<string, HtmlPage>): Passage[] =>
  [...pages].flatMap(([page, { lead, sections, title }]) => [
    { page, anchor: '', title, text: toText(lead) },
    ...sections.map(({ anchor, body, title: own }) => ({
      page,
      anchor,
      title: `${title} › ${own}`,
      text: toText(body),
    })),
  ]);

/** The best match comes first, and its `text` is an excerpt. A title counts most, and the command reference least. */
export function searchManual(passages: readonly Passage[], query: string): Passage[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const found = passages.flatMap((passage) => {
    const title = passage.title.toLowerCase();
    const text = passage.text.toLowerCase();
    const scores = words.map((word) => (title.includes(word) ? 10 : 0) + Math.min(5, text.split(word).length - 1));
    if (words.length === 0 || scores.includes(0)) return [];
    const score = scores.reduce((sum, part) => sum + part) / (passage.page.startsWith('commands/') ? 3 : 1);
    const first = Math.min(...words.map((word) => text.indexOf(word)).filter((index) => index >= 0));
    const start = Number.isFinite(first) ? text.lastIndexOf(' ', Math.max(0, first - 40)) + 1 : 0;
    const end = start + EXCERPT_LENGTH;
    const excerpt = `${start > 0 ? '…' : ''}${passage.text.slice(start, end)}${end < text.length ? '…' : ''}`;
    return { score, passage: { ...passage, text: excerpt } };
  });
  return found
    .sort((a, b) => b.score - a.score)
    .slice(0, MAX_RESULTS)
    .map(({ passage }) => passage);
}
