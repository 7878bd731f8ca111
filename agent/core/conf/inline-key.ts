/** Keeps the cluster key out of texts that are shown or exported. totem.key holds it in corosync.conf itself. */

export const HIDDEN_KEY = '(hidden)';

/** Also matches a line whose colon is missing or that is commented out. */
const KEY_LINE = /^([ \t#]*(?:totem\.)?key(?:[ \t]*[:=][ \t]*|[ \t]+(?=\S{32})))(\S.*)$/gm;
/** No name or address has such a word: it is a key in a comment, or the rest of a wrapped one. */
const LONG_WORD = /[A-Za-z0-9+/=]{64,}/g;
/** Shorter parts of a key would also match ordinary words. */
const KEY_PART = /[A-Za-z0-9+/=]{12,}/g;

export const hideInlineKey = (text: string): string => text.replace(KEY_LINE, `$1${HIDDEN_KEY}`);

/** The same for `sed -E`, which also gets the line of corosync-cmapctl. */
export const HIDE_KEY_SED = String.raw`s/^([[:blank:]#]*(totem\.)?key( \(str\))?[[:blank:]]*[:=][[:blank:]]*)[^[:blank:]].*/\1${HIDDEN_KEY}/`;

/** Returns a function that replaces these files' cluster keys in any text, including a key that an error message has truncated. */
export function createKeyFilter(...files: readonly string[]): (text: string) => string {
  const keys = files
    .flatMap((file) => [
      ...[...file.matchAll(KEY_LINE)].map(([, , key = '']) => key.trim()),
      ...(file.match(LONG_WORD) ?? []),
    ])
    .filter((key) => key.length >= 12);
  const all = keys.join('\n');
  return (text) =>
    keys
      .reduce((rest, key) => rest.replaceAll(key, HIDDEN_KEY), hideInlineKey(text))
      .replace(KEY_PART, (word) => (word.length >= 64 || all.includes(word) ? HIDDEN_KEY : word));
}
