/** Turns text into the terms that the search of the manual compares. Pure. */

const STOP_WORDS = new Set(
  `a about after all an and any are as at be but by can do does for from get has have how i if in into is it its me my of on or our
  please possible should so that the their then there this to use using way we what when which while why will with you your`.split(
    /\s+/,
  ),
);

/** Administrators use these words for the same thing. */
const SYNONYMS = [
  'node host server machine',
  'address ip',
  'fence stonith',
  'qdevice qnetd witness',
  'guest vm container lxc',
  'remove delete delnode',
  'link ring',
  'change modify edit',
  'quorum quorate',
  'fail failure',
  'reboot reset',
  'unexpected unexpectedly random randomly sudden suddenly spontaneous',
  'down offline dead',
  'update upgrade patch',
  'migrate migration',
  'configuration config',
  'proxmox pve',
  'two 2',
  'not no cannot unable cant wont doesnt',
];

/** Removes common English endings, so that "fencing", "fenced" and "fence" match. */
const stem = (word: string): string =>
  word.length <= 3 ? word : word.replace(/(?<=[^s])s$/, '').replace(/(?<=...)(ing|ed|e)$/, '');

const PREFERRED = new Map(
  SYNONYMS.flatMap((line) => line.split(' ').map((word, _, [first = '']) => [stem(word), stem(first)] as const)),
);

export function toTerms(text: string): string[] {
  const words =
    text
      .toLowerCase()
      .replace(/['’]s\b|['’]/g, '')
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  return words.filter((word) => !STOP_WORDS.has(word)).map((word) => PREFERRED.get(stem(word)) ?? stem(word));
}
