/** Orders the clauses of an incident by their times. No other file joins clauses with "then". */
import { capitalizeCommonWord, lowerCommonWord } from '../typography.ts';
import { listed } from '../conf/named-node.ts';
import { type Clause, type Episode, type Reason } from './rules/episode.ts';
import { byTime } from './timeline/by-time.ts';

type Step = { readonly timeMs: number; text: string };
type Part = Step & { readonly steps: readonly Step[] };

/** The time of a clause is that of its first line, unless its rule knows better. */
export const stepOf = ({ atMs, evidence, text }: Clause): Step => ({
  timeMs: atMs ?? evidence.reduce((least, { timeMs }) => Math.min(least, timeMs), Infinity),
  text,
});

/** A pronoun would mean all nodes of the episode. */
function textOf({ only, plural, text }: Reason, nodes: readonly string[]): string {
  const own = (only ?? nodes).length > 1 ? (plural ?? text) : text;
  if (only === undefined) return own;
  const named = own.replace(/\b(?:it|they|them)\b/, listed(only));
  return named.replace(/\b(?:its|their)\b/, named === own ? `${listed(only)}’s` : 'the');
}

/** An aside has no time of its own, and stays with the reason before it. A boot may show a fault that is much older. */
export function partOf({ beginMs, nodes, reasons }: Episode, headline: string, aside?: string): Part {
  const steps: Step[] = [];
  for (const reason of reasons) {
    const last = reason.isAside === true ? steps.at(-1) : undefined;
    if (last === undefined) steps.push({ ...stepOf(reason), text: textOf(reason, nodes) });
    else last.text += `, ${textOf(reason, nodes)}`;
  }
  const [first] = steps.sort(byTime);
  if (first !== undefined && aside !== undefined) first.text += `, ${aside}`;
  return { timeMs: Math.min(beginMs, first?.timeMs ?? beginMs), text: headline, steps };
}

export function inSequence(steps: readonly Step[], joint: '; then ' | '; '): string {
  const texts = steps.toSorted(byTime).map(({ text }) => text);
  return texts.join(joint);
}

/** One sentence for each episode of a chain. One that overlaps the sentence before it does not begin with "Then". */
export function sentencesOf(parts: readonly Part[]): string {
  let lastMs = -Infinity;
  const sentences = parts.toSorted(byTime).map(({ timeMs, text, steps }, at) => {
    const joint = (steps[0]?.timeMs ?? timeMs) >= lastMs ? 'Then' : 'Meanwhile';
    lastMs = Math.max(lastMs, ...steps.map((step) => step.timeMs));
    const start = at === 0 ? capitalizeCommonWord(text) : `${joint} ${lowerCommonWord(text)}`;
    return `${start}: ${inSequence(steps, '; then ')}.`;
  });
  return sentences.join(' ');
}
