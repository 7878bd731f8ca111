/** Finds the sections of the manual that best match a query. Pure. */
import type { HtmlPage, Product } from './manual-plugin.ts';
import { toTerms } from './search-terms.ts';

export interface Passage {
  readonly page: string;
  readonly anchor: string;
  /** The title of the page, and that of the section if it has one. */
  readonly title: string;
  readonly text: string;
  readonly products: readonly Product[];
  /** How strongly the passage is about each of its terms. */
  readonly weights: ReadonlyMap<string, number>;
}

const MAX_RESULTS = 30;
const MAX_PER_PAGE = 3;
/** A result must match this share of the query, in which rare terms count more. */
const MIN_COVERAGE = 0.4;
const WEIGHTS = { title: 4, keyword: 3, pageTitle: 1 };
/** A passage for another type of cluster stays in the results, because the user may be about to build one. */
const OTHER_PRODUCT = 0.4;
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

/** A term in the text weighs between 1 and 2, depending on how often it occurs. */
function weighTerms(text: string, emphasized: Partial<Record<keyof typeof WEIGHTS, string>>): Map<string, number> {
  const occurrences = Map.groupBy(toTerms(text), (term) => term);
  const weights = new Map([...occurrences].map(([term, { length }]) => [term, 2 - 1 / length]));
  for (const kind of ['pageTitle', 'keyword', 'title'] as const) {
    for (const term of toTerms(emphasized[kind] ?? ''))
      weights.set(term, WEIGHTS[kind] + (occurrences.has(term) ? 1 : 0));
  }
  return weights;
}

export const listPassages = (pages: ReadonlyMap<string, HtmlPage>): Passage[] =>
  [...pages].flatMap(([page, { keywords, lead, products, sections, title }]) => {
    const text = toText(lead);
    return [
      { page, anchor: '', title, text, products, weights: weighTerms(text, { title, keyword: keywords }) },
      ...sections.map(({ anchor, body, title: heading, ...section }) => {
        const content = toText(body);
        const weights = weighTerms(content, { title: heading, keyword: section.keywords, pageTitle: title });
        return { page, anchor, title: `${title} › ${heading}`, text: content, products: section.products, weights };
      }),
    ];
  });

/** The start of a guide ranks highest, because somebody who searches usually has a task or a problem. */
function rankPlace({ anchor, page }: Passage, terms: readonly string[]): number {
  if (page.startsWith('guides/')) return anchor === '' ? 1.5 : 1;
  // The query is the name of a command or the id of a finding.
  if ((page.startsWith('commands/') || page === 'findings.md') && toTerms(anchor).join() === terms.join()) return 1.4;
  return page.startsWith('commands/') || page === 'releases.md' ? 0.7 : 1;
}

function excerptOf(text: string, terms: readonly string[]): string {
  const first = [...text.matchAll(/\S+/g)].find(([word]) => toTerms(word).some((term) => terms.includes(term)));
  const start = text.lastIndexOf(' ', Math.max(0, (first?.index ?? 0) - 40)) + 1;
  const end = start + EXCERPT_LENGTH;
  return `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`;
}

/** The last word may still be incomplete. If the manual does not have it, the shortest term that begins with it takes its place. */
function completeTerms(passages: readonly Passage[], query: string): string[] {
  const terms = toTerms(query);
  const last = terms.pop();
  if (last === undefined) return [];
  const candidates = passages.flatMap(({ weights }) => [...weights.keys()].filter((term) => term.startsWith(last)));
  const [shortest = last] = candidates.sort((a, b) => a.length - b.length);
  return [...new Set([...terms, shortest])];
}

/** The best match comes first, and its `text` is an excerpt. `product` is the type of the selected cluster. */
export function searchManual(passages: readonly Passage[], query: string, product: Product | null = null): Passage[] {
  const terms = completeTerms(passages, query);
  const rarities = terms.flatMap((term) => {
    const count = passages.filter(({ weights }) => weights.has(term)).length;
    return count === 0 ? [] : { term, rarity: Math.log(1 + passages.length / count) };
  });
  const total = rarities.reduce((sum, { rarity }) => sum + rarity, 0);
  const found = passages.flatMap((passage) => {
    const matched = rarities.filter(({ term }) => passage.weights.has(term));
    const coverage = matched.reduce((sum, { rarity }) => sum + rarity, 0) / total;
    if (matched.length === 0 || coverage < MIN_COVERAGE) return [];
    const strength = matched.reduce((sum, { rarity, term }) => sum + rarity * (passage.weights.get(term) ?? 0), 0);
    const relevance = product === null || passage.products.includes(product) ? 1 : OTHER_PRODUCT;
    return { passage, score: strength * coverage * relevance * rankPlace(passage, terms) };
  });
  const byScore = (a: { score: number }, b: { score: number }): number => b.score - a.score;
  return [...Map.groupBy(found.sort(byScore), ({ passage }) => passage.page).values()]
    .flatMap((results) => results.slice(0, MAX_PER_PAGE))
    .sort(byScore)
    .slice(0, MAX_RESULTS)
    .map(({ passage }) => ({ ...passage, text: excerptOf(passage.text, terms) }));
}
