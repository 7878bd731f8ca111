/** Recognises passwords, tokens and keys in one line of a log or of settings. */

export const REMOVED = '[removed]';

/** Parts of names whose value is always a secret. A path that ends in "authkey" is followed by an error, and sudo's PWD is a folder. */
const SECRET = String.raw`(?:passw(?:or)?d|passphrase|secret|credential|community|hexadecimal_kg|(?<![a-z])(?:admin|bind|chap|db|root|smb|user)?(?:pass|(?!(?<=[:;] )pwd=/)pwd|psk|pw)(?![a-z])|apitoken|(?:api|access|private|preshared|encryption|subscription|(?<!/)auth)[_-]?key)[\w.-]{0,40}`;
/** Corosync has a token and a key too. Its timeouts and its sentences about them must stay. */
const DOUBTFUL = String.raw`(?:token[\w.-]{0,40}|ticket|cookie|signature|(?<![a-z])(?:keys?|sig|auth))`;
/** corosync-cmapctl prints the type between the name and the value. */
const AFTER_NAME = String.raw`(?:\\?["'])?[ \t]*(?:\(\w+\) )?`;
const WORD = String.raw`(?:"(?:[^"\\]|\\.)*"|'[^']*'|["'].*|\S)\S*`;

const HINT = new RegExp(
  String.raw`${SECRET}|${DOUBTFUL}|://|bearer|basic |authorization|fence_|ipmi|snmp|smbclient|iscsi:|macsec|update (?:VM|CT) |mysql|pcs |login |curl|command| CMD|ENV=|invalid user|\$\w{1,2}\$|PVE:|eyJ|[\w+/]{38}`,
  'i',
);
export const SECRET_NAME = new RegExp(`(?:${SECRET}|${DOUBTFUL})$`, 'i');
const PAIR_OF_SECRET = new RegExp(
  String.raw`(?:\bname"? ?[=:] ?|nvpair\[@id=)\\?["'][^"']{0,200}?(?:${SECRET}|${DOUBTFUL}\\?["'])`,
  'i',
);
const PAIR_VALUE = new RegExp(String.raw`(@value=)(.+)|(\bvalue"? ?[=:] ?)("(?:[^"\\]|\\.)*"|${WORD})`, 'g');

const isNumberOrPath = (value: string): boolean =>
  /^["']?(?:\d{1,7}(?:\.\d+)?(?:m?s)?["']?[.,;)]*$|\/(?:etc|var|root|usr|run)\/)/.test(value);
const isPlainWord = (value: string): boolean => /^\(?[A-Za-z][a-z]{0,13}[.,;:)]*$/.test(value);

interface Rule {
  /** Its first group stays, and its second is the secret. */
  readonly pattern: RegExp;
  readonly keeps?: (value: string) => boolean;
}

export const rule = (source: string, keeps?: Rule['keeps'], flags = 'gi'): Rule => ({
  pattern: new RegExp(source, flags),
  ...(keeps && { keeps }),
});

const RULES: readonly Rule[] = [
  // People type their password in place of their name.
  rule(String.raw`(\binvalid user )(.+)`),
  // A line of settings: storage.cfg and /etc/network/interfaces have no sign between name and value.
  rule(String.raw`^([\s#]*[\w.-]{0,40}?${SECRET}(?:[ \t]*[:=][ \t]*|[ \t]+))(\S.*)`),
  rule(
    String.raw`^([\s#]*(?:[\w.-]{0,40}[_.-])?(?:key|token)(?:${AFTER_NAME}[:=][ \t]*|[ \t]+))(\S.*)`,
    isNumberOrPath,
  ),
  rule(String.raw`(://)([^\s/@:]*:\S*|[^\s/]+)(?=@)`),
  rule(String.raw`(authorization${AFTER_NAME}[:=][ \t]*)(\S.*)`),
  rule(String.raw`(\b(?:bearer|basic) )([\w+/.~=-]{8,})`, isPlainWord),
  rule(String.raw`(${SECRET}${AFTER_NAME}=>?[ \t]*)(${WORD})`),
  rule(String.raw`(${SECRET}${AFTER_NAME}:[ \t]*)("(?:[^"\\]|\\.)*"|\S.*)`),
  rule(String.raw`(${DOUBTFUL}${AFTER_NAME}=>?[ \t]*)(${WORD})`, isNumberOrPath),
  rule(String.raw`(${DOUBTFUL}${AFTER_NAME}:[ \t]*)(${WORD})`, (value) => isNumberOrPath(value) || isPlainWord(value)),
  rule(String.raw`((?<![\w-])--?[\w-]{0,40}?(?:${SECRET}|${DOUBTFUL})[ \t]+)(${WORD})`, isNumberOrPath),
  rule(String.raw`((?:passw(?:or)?d|passphrase|secret) (?:is |was |to )?)(${WORD})`, isPlainWord),
  rule(String.raw`(\b(?:token|key) (?:is |was )?["']?)([\w+/=-]{16,})`, (value) => !/\d/.test(value)),
  rule(
    String.raw`(\b(?:fence_\w+|sshpass|mysql\w*|pcs \w+ auth|(?:docker|podman) login)\b.{0,300}? -p ?)(${WORD})`,
    undefined,
    'g',
  ),
  rule(String.raw`(\b(?:echo|printf) )(.+?)(?= ?\| ?(?:sudo )?(?:ch)?passwd)`),
  rule(String.raw`(\bipmi\w*\b.{0,300}? -[Pky] ?)(${WORD})`, undefined, 'g'),
  rule(String.raw`(\bcurl\b.{0,300}? (?:-u ?|--user[ =]))(${WORD})`, undefined, 'g'),
  rule(String.raw`( -[cAX] ?)(?<=\bsnmp(?:get|set|walk)\b.{0,300})(${WORD})`, undefined, 'g'),
  rule(String.raw`(\bsmbclient\b.{0,300}? (?:-U ?|--user[ =])[^\s%]*%)(\S+)`, undefined, 'g'),
  // The kernel logs its command line, which may have the login of an iSCSI root (dracut.cmdline(7)).
  rule(String.raw`(\biscsi:)([^\s@]*:[^\s@]*)(?=@)`),
  rule(String.raw`(\bmacsec\b.{0,300}? key \w+ )([\da-f]{16,})`),
  // Proxmox VE logs each change of a guest, also of its notes and arguments.
  rule(String.raw`(\bupdate (?:VM|CT) \d+:.*? --?(?:description|args|env) )(.+)`, undefined, 'g'),
  // The recipient of a Pacemaker alert may be a webhook, whose path is its key.
  rule(String.raw`(<recipient\b[^>]*?https?://[^\s/"]+/)([^\s"]+)`),
  // A hash of crypt(5), a ticket of Proxmox VE, a JSON web token, and keys of Ceph and WireGuard.
  rule(String.raw`()(\$(?:[1567y]|2[abxy]|gy)\$[^\s"']{8,}|\bPVE:\S+::\S+|\beyJ[\w-]{8,}\.[\w.-]+)`, undefined, 'g'),
  rule(
    String.raw`(^|[^\w+/])([A-Za-z0-9+/]{38,}={1,2}|[A-Za-z0-9+/]{60,})`,
    (value) => !/[A-Z]/.test(value) || !/[a-z]/.test(value),
    'g',
  ),
];

/** `first`: more rules, which go before the others. `found` gets each secret. */
export function withoutSecrets(line: string, first: readonly Rule[] = [], found?: (value: string) => void): string {
  if (!HINT.test(line)) return line;
  const hide = (head: string, value: string): string => {
    found?.(value);
    return value.length > 1 && /^".*"$/.test(value) ? `${head}"${REMOVED}"` : `${head}${REMOVED}`;
  };
  // Pacemaker keeps the name and the value of an option in two attributes.
  const paired = PAIR_OF_SECRET.test(line)
    ? line.replace(PAIR_VALUE, (_all, ...groups: (string | undefined)[]) =>
        hide(groups[0] ?? groups[2] ?? '', groups[1] ?? groups[3] ?? ''),
      )
    : line;
  return [...first, ...RULES].reduce(
    (text, { keeps, pattern }) =>
      text.replace(pattern, (all, head: string, value: string) => (keeps?.(value) === true ? all : hide(head, value))),
    paired,
  );
}
