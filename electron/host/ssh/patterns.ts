/** Matches names against patterns with `*` and `?` (ssh_config(5), PATTERNS). */
const compiled = new Map<string, RegExp>();

function matchesPattern(pattern: string, name: string): boolean {
  if (!pattern.includes('*') && !pattern.includes('?')) return pattern === name;
  const compile = (): RegExp =>
    new RegExp(
      `^${RegExp.escape(pattern)
        .replace(/(?:\\\*)+/g, '.*')
        .replaceAll('\\?', '.')}$`,
      's',
    );
  return compiled.getOrInsertComputed(pattern, compile).test(name);
}

/** A negated pattern that matches refuses the name, whatever the others say. */
export function matchesList(patterns: readonly string[], name: string): boolean {
  let found = false;
  for (const pattern of patterns) {
    if (!pattern.startsWith('!')) found ||= matchesPattern(pattern, name);
    else if (matchesPattern(pattern.slice(1), name)) return false;
  }
  return found;
}
