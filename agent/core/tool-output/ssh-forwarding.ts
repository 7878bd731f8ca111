/** Asks a node's sshd whether it forwards sockets for root, which a live migration needs. It changes nothing. Pure. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';

const SSH_FORWARDING_SCRIPT = readScript('ssh-forwarding.sh', import.meta.url);

/** `client`: the name or address of another node, because a Match block may apply to it. Prints nothing when sshd cannot tell. */
export const forwardingScript = (client: string): string => withValues(SSH_FORWARDING_SCRIPT, { client });

const LOCAL = /^(yes|all|local)$/;

/** The values that allow it. AllowTcpForwarding and PermitOpen also count for Unix sockets (do_authenticated in session.c of OpenSSH). */
const ALLOWING = {
  DisableForwarding: /^no$/,
  AllowTcpForwarding: LOCAL,
  AllowStreamLocalForwarding: LOCAL,
  PermitOpen: /^any$/,
};

/** The line of sshd_config that forbids the forwarding; null when none is seen. */
export function forbiddingSetting(printed: string): string | null {
  const values = new Map([...printed.matchAll(/^(\w+) (.*)$/gm)].map(([, key, value = '']) => [key, value.trim()]));
  for (const [name, allowing] of Object.entries(ALLOWING)) {
    const value = values.get(name.toLowerCase());
    if (value !== undefined && !allowing.test(value)) return `${name} ${value}`;
  }
  return null;
}

/** A sentence without its full stop. */
export const noForwardingWords = (node: string, setting: string): string =>
  `a live migration to ${node} needs SSH forwarding, but its sshd_config has "${setting}"`;
