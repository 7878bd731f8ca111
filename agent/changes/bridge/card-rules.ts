/** Finds a firewall rule that would no longer apply when a card becomes a port: packets then come and go by the bridge. Pure. */

/** Counters and comments differ between two rules that do the same. */
const meaningOf = (line: string): string =>
  line
    .replace(/(?:-m comment --)?comment "[^"]*"|counter packets \d+ bytes \d+|^\[\d+:\d+\]|#.*/g, '')
    .replace(/\s+/g, ' ')
    .trim();

const WORD = /[\w.+*-]+/g;

/** nft(8) ends a prefix with `*`, and iptables(8) with `+`. */
const means = (word: string, name: string): boolean =>
  word === name || (/.[+*]$/.test(word) && name.startsWith(word.slice(0, -1)));

/** `rules`: a text of nft, of iptables-save or of a firewall file. Null when each rule for the card has its like for the bridge. */
export function ruleOnlyForCard(rules: string, card: string, bridge: string): string | null {
  const lines = rules.split('\n').map(meaningOf);
  const has = (line: string, name: string): boolean => line.match(WORD)?.some((word) => means(word, name)) === true;
  const unnamed = (line: string, name: string): string => line.replace(WORD, (word) => (means(word, name) ? '' : word));
  const forBridge = new Set(lines.filter((line) => has(line, bridge)).map((line) => unnamed(line, bridge)));
  return lines.find((line) => has(line, card) && !has(line, bridge) && !forBridge.has(unnamed(line, card))) ?? null;
}
