/** Asks a node's sshd whether it forwards sockets for root, which a live migration needs. It changes nothing. Pure. */
import { quote } from '../shell-word.ts';

/** `client`: the name or address of another node, because a Match block may apply to it. Prints nothing when sshd cannot tell. */
export const forwardingScript = (client: string): string => `PATH=$PATH:/usr/sbin:/sbin
client=${quote(client)}
address=$(timeout 3 getent ahosts -- "$client" | awk '{ print $1; exit }')
[ -n "$address" ] || address=127.0.0.1
sshd -T -C "user=root,host=$client,addr=$address" 2>/dev/null
exit 0`;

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
