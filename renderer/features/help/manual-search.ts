/** Finds the sections of the manual that best match a query. The ranking is a variant of Okapi BM25. Pure. */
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
  /** The terms that follow each other in the passage, such as "split brain". */
  readonly pairs: ReadonlySet<string>;
}

const MAX_RESULTS = 30;
const MAX_PER_PAGE = 3;
/** Results that score below this fraction of the best result are left out. */
const MIN_SCORE = 0.15;
/** A term in one of these places counts as this many occurrences in the text. */
const OCCURRENCES = { title: 6, keywords: 3, pageTitle: 1 };
/** The number of occurrences at which a term has half of its highest possible weight (k1 in BM25). */
const SATURATION = 2;
/** The number of terms in a typical section. */
const TYPICAL_LENGTH = 60;
/** Two adjacent terms of the query gain this share of their weights if they are adjacent in the passage too. */
const PAIR_WEIGHT = 0.25;
/** A passage for another type of cluster stays in the results, because the user may be about to build one. */
const OTHER_PRODUCT = 0.4;
/** These pages mention nearly every subject, but do not say how to solve a problem. */
const BACKGROUND_PAGES = new Set(['README.md', 'figures.md', 'releases.md', 'security.md', 'untested.md']);
const GUIDE_HEADINGS = new Set(['Before you begin', 'Steps', 'What you should see', 'If something goes wrong']);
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

const listPairs = (terms: readonly string[]): string[] =>
  terms.slice(1).map((term, index) => `${terms[index]} ${term}`);

function indexTerms(
  text: string,
  emphasized: Readonly<Record<keyof typeof OCCURRENCES, string>>,
): Pick<Passage, 'weights' | 'pairs'> {
  const terms = toTerms(text);
  // A long section contains many words by chance, so each of them counts less.
  const dilution = 0.5 + (0.5 * terms.length) / TYPICAL_LENGTH;
  const counts = new Map<string, number>();
  const count = (term: string, amount: number): void => void counts.set(term, (counts.get(term) ?? 0) + amount);
  for (const term of terms) count(term, 1 / dilution);
  for (const place of ['title', 'keywords', 'pageTitle'] as const) {
    for (const term of new Set(toTerms(emphasized[place]))) count(term, OCCURRENCES[place]);
  }
  return {
    weights: new Map([...counts].map(([term, amount]) => [term, amount / (amount + SATURATION)])),
    pairs: new Set([terms, ...Object.values(emphasized).map(toTerms)].flatMap(listPairs)),
  };
}

export const listPassages = (pages: ReadonlyMap<string, HtmlPage>): Passage[] =>
  [...pages].flatMap(([page, { keywords, lead, products, sections, title }]) => {
    const text = toText(lead);
    return [
      { page, anchor: '', title, text, products, ...indexTerms(text, { title, keywords, pageTitle: '' }) },
      ...sections.map(({ anchor, body, title: heading, ...section }) => {
        const content = toText(body);
        // Every guide has the same headings, such as "Steps", so they say nothing about the subject.
        const subject = page.startsWith('guides/') && GUIDE_HEADINGS.has(heading) ? '' : heading;
        const index = indexTerms(content, { title: subject, keywords: section.keywords, pageTitle: title });
        return { page, anchor, title: `${title} › ${heading}`, text: content, products: section.products, ...index };
      }),
    ];
  });

/** Somebody who searches usually has a task or a problem, so the start of a guide ranks high and reference pages rank low. */
function rankPlace({ anchor, page, title }: Passage, terms: readonly string[]): number {
  if (page.startsWith('guides/')) return anchor === '' ? 1.3 : 1;
  const command = /^commands\/(.*)\.md$/.exec(page)?.[1];
  // The query is the name of a command or the id of a finding.
  if ((command !== undefined || page === 'findings.md') && toTerms(anchor).join() === terms.join()) return 1.4;
  if (command !== undefined) return toTerms(command).every((term) => terms.includes(term)) ? 0.8 : 0.5;
  if (!BACKGROUND_PAGES.has(page)) return 1;
  // A query that consists of words of the title asks for this very passage.
  return new Set(terms).isSubsetOf(new Set(toTerms(title))) ? 1 : 0.6;
}

/** `terms` begins with the rarest term, which shows best why the passage was found. */
function excerptOf(text: string, terms: readonly string[]): string {
  const words = [...text.matchAll(/\S+/g)].map(({ 0: word, index }) => ({ index, terms: toTerms(word) }));
  const [first] = terms.flatMap((term) => words.find((word) => word.terms.includes(term)) ?? []);
  const start = text.lastIndexOf(' ', Math.max(0, (first?.index ?? 0) - 40)) + 1;
  const end = start + EXCERPT_LENGTH;
  return `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`;
}

/** The last word may still be incomplete. If the manual does not have it, the shortest term that begins with it takes its place. */
function completeTerms(passages: readonly Passage[], query: string): string[] {
  const terms = toTerms(query);
  const last = terms.pop();
  if (last === undefined) return [];
  // Too many terms begin with the same two letters for a guess to improve on the other words.
  if (last.length <= 2 && terms.length > 0) return [...terms, last];
  const candidates = passages.flatMap(({ weights }) => [...weights.keys()].filter((term) => term.startsWith(last)));
  const [shortest = last] = candidates.sort((a, b) => a.length - b.length);
  return [...terms, shortest];
}

/** The terms that the manual has, the rarest first. A term that half of the passages have, such as "node", counts little. */
function rateTerms(passages: readonly Passage[], terms: readonly string[]): Map<string, number> {
  const rarities = terms.flatMap((term): [string, number][] => {
    const count = passages.filter(({ weights }) => weights.has(term)).length;
    return count === 0 ? [] : [[term, Math.log(1 + passages.length / count)]];
  });
  return new Map(rarities.sort(([, a], [, b]) => b - a));
}

function scoreMatch(
  { pairs, weights }: Passage,
  terms: readonly string[],
  rarities: ReadonlyMap<string, number>,
): number {
  const sumRarities = (some: readonly string[]): number =>
    some.reduce((sum, term) => sum + (rarities.get(term) ?? 0), 0);
  const known = [...rarities.keys()];
  const matched = known.filter((term) => weights.has(term));
  if (matched.length === 0) return 0;
  const sumWeights = (some: readonly string[]): number =>
    some.reduce((sum, term) => sum + (rarities.get(term) ?? 0) * (weights.get(term) ?? 0), 0);
  const paired = [...new Set(listPairs(terms))].flatMap((pair) => (pairs.has(pair) ? pair.split(' ') : []));
  // A passage with most words of the query beats one that only has a single word in its title.
  const coverage = sumRarities(matched) / sumRarities(known);
  return (sumWeights(matched) + PAIR_WEIGHT * sumWeights(paired)) * Math.sqrt(coverage);
}

/** The best match comes first, and its `text` is an excerpt. `product` is the type of the selected cluster. */
export function searchManual(passages: readonly Passage[], query: string, product: Product | null = null): Passage[] {
  const terms = completeTerms(passages, query);
  const rarities = rateTerms(passages, terms);
  const scored = passages.map((passage) => {
    const relevance = product === null || passage.products.includes(product) ? 1 : OTHER_PRODUCT;
    return { passage, score: scoreMatch(passage, terms, rarities) * relevance * rankPlace(passage, terms) };
  });
  const best = Math.max(...scored.map(({ score }) => score));
  const found = scored.filter(({ score }) => score > best * MIN_SCORE);
  const byScore = (a: { score: number }, b: { score: number }): number => b.score - a.score;
  return [...Map.groupBy(found.sort(byScore), ({ passage }) => passage.page).values()]
    .flatMap((results) => results.slice(0, MAX_PER_PAGE))
    .sort(byScore)
    .slice(0, MAX_RESULTS)
    .map(({ passage }) => ({ ...passage, text: excerptOf(passage.text, [...rarities.keys()]) }));
}
