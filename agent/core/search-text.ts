/** Tells whether the text has every word that a person has typed into a search box, in any order and case. */
export function matchesSearch(text: string, search: string): boolean {
  const whole = text.toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => whole.includes(word));
}
