/** Quotes a string as one word for a POSIX shell. */
export const quote = (word: string): string =>
  /^[A-Za-z0-9_./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/** Several words, each quoted. */
export const quoteAll = (words: readonly string[]): string => words.map(quote).join(' ');
