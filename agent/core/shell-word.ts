/** Quotes a string as one word for a POSIX shell. */
export const quote = (word: string): string =>
  /^[A-Za-z0-9_./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/** Several words, each quoted. */
export const quoteAll = (words: readonly string[]): string => words.map(quote).join(' ');

/**
 * Sets variables, and the positional parameters if `args` is given, before a script.
 * The result is a command line, so a secret must go through the standard input instead.
 */
export function withValues(
  script: string,
  values: Readonly<Record<string, string | number>>,
  args?: readonly string[],
): string {
  const lines = Object.entries(values).map(([name, value]) => `${name}=${quote(String(value))}\n`);
  if (args !== undefined) lines.push(`${quoteAll(['set', '--', ...args])}\n`);
  return lines.join('') + script;
}

/** Defines shell functions, through which a script file runs commands that its caller chooses. Empty commands do nothing. */
export const defineFunctions = (commands: Readonly<Record<string, string>>): string =>
  Object.entries(commands)
    .map(([name, command]) => `${name}() {\n${command || ':'}\n}\n`)
    .join('');
