/** A file of a node's network configuration, and whether it may be rewritten. Pure. */
import type { Result } from '../../result.ts';

export interface NetworkFile {
  readonly path: string;
  readonly text: string;
}

export interface Rewrite {
  /** The files that are new or changed. */
  readonly files: readonly NetworkFile[];
  /** Suffixes of the card's aliases, such as `:1`. They move to the bridge too. */
  readonly aliases: readonly string[];
}

/** The error is a clause that says what was not understood. */
export type Rewritten = Result<Rewrite, string>;

export const linesOf = ({ text }: NetworkFile): string[] =>
  text
    .replace(/^\uFEFF/, '')
    .replace(/\r?\n$/, '')
    .split(/\r?\n/);

export const textOf = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

export const SDN_FILE = '/etc/network/interfaces.d/sdn';

/** Why this file must not be rewritten whatever it says, or null. */
export function whyUntouchable({ path, text }: NetworkFile): string | null {
  if (text.includes('\0') || text.includes('\uFFFD')) return `${path} is not UTF-8 text`;
  if (path.startsWith('/run/')) return `another program writes ${path} at each boot`;
  if (path === SDN_FILE) return `SDN generates ${path}, and overwrites any changes when you apply its configuration`;
  // These are the headers of cloud-init (cloudinit/distros/debian.py) and of Linode's Network Helper.
  const isGenerated = /generated (from information provided by|on each boot)|^#.*\bdo not edit\b/im.test(text);
  return isGenerated || /cloud-init[^/]*$/.test(path)
    ? `another program writes ${path} and would overwrite any changes`
    : null;
}
