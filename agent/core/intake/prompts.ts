/** Splits a post or a pvereport at its commands. Pure. */

export interface Prompt {
  /** The host name in the shell prompt; null without one. */
  readonly host: string | null;
  readonly command: string;
  /** An ordinary user has run it, without sudo. */
  readonly lacksRoot?: true;
}

export const NO_PROMPT: Prompt = { host: null, command: '' };

/** A bare "#" also begins a comment in a file, so only these commands count after it. PVE/Report.pm prints its commands that way. */
const COMMANDS = [
  String.raw`(?:pvecm|corosync-\w+|pcs|crm\w*|cibadmin|cat|ssh|ha-manager|systemctl|journalctl|pveversion)(?: .*)?`,
  String.raw`(?:pve(?:sh|sm|ceph|subscription)|apt-(?:cache|mark)|proxmox-boot-tool|zpool|iptables-save|qm|pct) .*`,
  String.raw`(?:date|top|head|findmnt|df|dmidecode|lspci|lsblk|ls|iscsiadm|multipath|ip) [-/].*|output '/.*`,
  String.raw`hostname|lscpu|pvs|lvs|vgs|z?arcstat|ip [alr]\w*|zfs list.*|ethtool \S+|ceph (?:-s|osd|df|device|config|versions|health).*`,
].join('|');

export const CLUSTER_COMMAND =
  /\b(?:pvecm|pcs|crm\w*|corosync[\w-]*|ha-manager|stonith_admin|cibadmin|pmxcfs|sbd)\b(?![./])/;

/** Notes often have a command without a prompt. A sentence may begin with the same words, so only options and units may follow. */
const BARE_COMMAND = String.raw`(?:pvecm (?:status|nodes)|(?:pcs|crm)(?: [a-z]+)? status|crm_mon|ha-manager status|corosync-[a-z-]+tool|systemctl status(?: (?:corosync|pacemaker|pve|sbd|pcsd|watchdog)\S*)+|cat /etc/\S*[^\s:])(?: -\S+)*`;

const PROMPTS = [
  // The archives of mailing lists write " at " for "@".
  /^(?:\(\S+\) )?\[?(?:[\w.-]{1,64}@|root at )([\w.-]{1,253})(?:[: (][^#$%]{0,120}|\])?[#$%] *(.*)$/i,
  /^\[[\w.-]{1,64}@([\w.-]{1,253}) [^\]]{1,120}\] (.*)$/,
  /^([\w.-]{1,253}):[~/]\S{0,120} ?[#>$](?: +(.*))?$/,
  new RegExp(String.raw`^(?:([\w.-]{1,253}) ?)?[#$] ?((?:sudo )?(?:${COMMANDS}))$`, 'i'),
  new RegExp(String.raw`^([\w.-]{1,253}) ?> ?((?:sudo )?(?:${COMMANDS}))$`, 'i'),
  new RegExp(`^()((?:sudo )?${BARE_COMMAND}):?$`, 'i'),
];

function readPrompt(line: string): Prompt | null {
  if (line === '') return null;
  for (const pattern of PROMPTS) {
    const [whole, name, typed = ''] = pattern.exec(line) ?? [];
    if (whole === undefined) continue;
    const host = name || null;
    const command = typed === typed.toUpperCase() ? typed.toLowerCase() : typed;
    // The output of these comes from other hosts.
    const isRemote = /\b(?:ssh|pdsh|pssh|clush|ansible|exec|for)\b/.test(command);
    const lacksRoot = /^\[?(?!root@)[\w.-]+@[^#$]*\$/i.test(line) && !/\bsudo /.test(command);
    return {
      host: isRemote || host?.toLowerCase() === 'localhost' ? null : host,
      command,
      ...(lacksRoot && { lacksRoot }),
    };
  }
  return null;
}

/** A command and the lines up to the next one. They may end in prose, or in outputs whose prompts were left out. */
export interface Section extends Prompt {
  /** The index of its first line after the prompt. */
  readonly first: number;
  readonly lines: readonly string[];
}

export const PVEREPORT_TITLE = /^==== (?:general system info|overall system load info|info about [a-z ]+) ====$/;

/** `lines`: from `toPlainLines`. */
export function splitAtPrompts(lines: readonly string[]): Section[] {
  const starts = lines.flatMap((line, index) => {
    const prompt = PVEREPORT_TITLE.test(line.trim()) ? NO_PROMPT : readPrompt(line.trim());
    return prompt === null ? [] : { ...prompt, first: index + 1 };
  });
  return [{ ...NO_PROMPT, first: 0 }, ...starts].map((start, index) => ({
    ...start,
    lines: lines.slice(start.first, (starts[index]?.first ?? lines.length + 1) - 1),
  }));
}
