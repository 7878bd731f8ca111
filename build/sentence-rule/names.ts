/** The names by which the rule knows our own sentences from the output of other programs. */

/** `texts` is a list, or a set, of sentences. */
export type Shape = 'text' | 'texts';

const NOUNS =
  'advice|alarm|byHand|cause|clause|confirmation|detail|doNot|effect|error|explanation|failure|headline|hint|label|lead|message|' +
  'note|notice|obstacle|problem|reason|refusal|remedy|sentence|summary|title|warning|why|whyNot';

/** Matches `reason` and `lastReason`, and not `treason`. */
const endingIn = (nouns: string, suffix = ''): RegExp =>
  new RegExp(`^(?:${nouns})${suffix}$|[a-z](?:${nouns.replace(/\b[a-z]/g, (first) => first.toUpperCase())})${suffix}$`);

const ONE = endingIn(NOUNS);
const SEVERAL = endingIn(NOUNS, 's');

/** `stderr`, `output`, `toolError`, `aptOutput`, `journalMessage`. A `sign` holds the words of a line of a log. */
export const isToolOutput = (name: string): boolean =>
  /^(?:stderr|stdout|output|sign)$|^(?:tool|journal)[A-Z]|[a-z](?:Stderr|Stdout|Output)$/.test(name);

export function shapeOfName(name: string): Shape | null {
  if (isToolOutput(name)) return null;
  return ONE.test(name) ? 'text' : SEVERAL.test(name) ? 'texts' : null;
}

/** The field `text` is also that of a file. It is a sentence in these objects. */
export const hasSentenceAsText = (owner: string): boolean =>
  /(?:^r|R)emedy$|(?:^e|E)vidence$|(?:^f|F)ault$|^(?:reason|clause|headline)s?$/.test(owner);

export const returnsSentence = (name: string): boolean =>
  /^(?:describe|explain|why)(?:[A-Z]|$)|Words$|^(?:sentence|message|reason)Of$|^(?:finding|remedy)Text$|Sentence$/.test(
    name,
  );

/** Such a function writes any text in a format, such as Markdown or nft's. */
export const isEscaping = (name: string): boolean => /^(?:escape|quote)d?(?:[A-Z]|$)/.test(name);
