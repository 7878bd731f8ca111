/** The only code that edits the letters of our own sentences. It changes the first letter and the full stop, and decides nothing. */

/** Programs and products, which have the same spelling anywhere in a sentence. */
const PROPER_NAMES = [
  ...'apt crm crmsh dpkg iptables libvirt pcs pcsd pmxcfs pvecm pvedaemon pveproxy pvestatd sbd ssh sshd systemd'.split(
    ' ',
  ),
  ...'Ceph Corosync Debian Kronosnet Linux Pacemaker Proxmox Ringmaster Totem Windows'.split(' '),
];

/** A word such as `pve1`, `pve-cluster`, `corosync.conf`, `link_mode`, `HA` or `QDevice` is a name by its form. */
const PLAIN_WORD = /^(?!pve-|corosync-)[A-Za-z][a-z]*(?:['’-][a-z]+)*$/;

function beginsWithName(text: string, names: readonly string[]): boolean {
  const word = (/^\S*/.exec(text)?.[0] ?? '').replace(/(?:['’]s)?[.,:;!?]*$/, '');
  return !PLAIN_WORD.test(word) || PROPER_NAMES.includes(word) || names.includes(word);
}

/** A name at the beginning keeps its case. Pass the `names` of nodes and resources that could begin it: `web` looks like a word. */
export const capitalize = (text: string, names: readonly string[] = []): string =>
  beginsWithName(text, names) ? text : text.charAt(0).toUpperCase() + text.slice(1);

/** The opposite of `capitalize`. */
export const lowerFirst = (text: string, names: readonly string[] = []): string =>
  beginsWithName(text, names) ? text : text.charAt(0).toLowerCase() + text.slice(1);

export const withFullStop = (text: string): string => (/[.!?]\s*$/.test(text) ? text.trimEnd() : `${text.trimEnd()}.`);

export const withoutFullStop = (text: string): string => text.replace(/\.$/, '');

/** `the link is down` becomes `The link is down.` */
export const toSentence = (clause: string, names: readonly string[] = []): string =>
  withFullStop(capitalize(clause, names));

/** `The link is down.` becomes `the link is down`. */
export const toClause = (sentence: string, names: readonly string[] = []): string =>
  withoutFullStop(lowerFirst(sentence, names));

/** Puts a semicolon only after those that have no full stop. */
export const joinClauses = (parts: readonly string[]): string =>
  parts.map((part, index) => (index === parts.length - 1 || part.endsWith('.') ? part : `${part};`)).join(' ');

const COMMON_WORD = /^(?:all|an?|any|both|guest|it|its|link|no|quorum|some|the|there|this|two|version|with|writes) /i;

/** For a text that may begin with any name, such as that of a node: only a word that is certainly none gets the capital. */
export const capitalizeCommonWord = (text: string): string => (COMMON_WORD.test(text) ? capitalize(text) : text);

export const lowerCommonWord = (text: string): string => (COMMON_WORD.test(text) ? lowerFirst(text) : text);
