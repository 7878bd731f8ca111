/** Turns text into the terms that the search of the manual compares. Pure. */

/** Words of grammar, and words that any question may contain whatever its subject is. */
const STOP_WORDS = new Set(
  `a about actually after all also am an and any anyone are as at be because been being between but by can could did do does during
  each for from get got had has have help how i if in instead into is issue it its just me my of on one only or our please
  possible problem question really seem seems should so solved some than that the their them then there these they this to use using
  very via was way we were what when where which while why will with would you your`.split(/\s+/),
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
  'gui ui webui webgui',
  'redundant redundancy',
  'recover recovery',
  'prefer favor favour',
  'two 2',
  'three 3',
  'not no cannot unable cant wont doesnt',
];

/** Removes common English endings, so that "fencing", "fenced" and "fence" match, and so do "stopped" and "stop". */
const stem = (word: string): string =>
  word.length <= 3
    ? word
    : word
        .replace(/(?<=..)ie[sd]$/, 'y')
        .replace(/(?<=[^s])s$/, '')
        .replace(/(?<=..)([gmnprt])\1(ing|ed)$/, '$1')
        .replace(/(?<=...)(ing|ed|e)$/, '');

const PREFERRED = new Map(
  SYNONYMS.flatMap((line) => line.split(' ').map((word, _, [first = '']) => [stem(word), stem(first)] as const)),
);

export function toTerms(text: string): string[] {
  const words =
    text
      .toLowerCase()
      .replace(/['’]s\b|['’]/g, '')
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  return words
    .filter((word) => !STOP_WORDS.has(word))
    .map(stem)
    .map((term) => PREFERRED.get(term) ?? term);
}
