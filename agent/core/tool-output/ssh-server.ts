/** Reads the settings of sshd that keep the other nodes from logging in as root. Pure. */
import { NO_FILE } from './sections.ts';

export interface SshServer {
  readonly ports: readonly number[];
  /** The settings that refuse root's key, as "sshd -T" prints them. */
  readonly bans: readonly string[];
}

/** A Match block for the cluster's network also has the node's own address. The names of other users stay on the node. */
export const SSH_SERVER_SHELL = String.raw`[ -e /usr/bin/pmxcfs ] || exit ${NO_FILE}
address=$(getent ahosts "$(uname -n)" | awk '{ print $1; exit }')
settings=$(sshd -T -C "user=root,host=$address,addr=$address") || exit
echo "$settings" | awk '/^(port [0-9]+|permitrootlogin (no|forced-commands-only)|pubkeyauthentication no)$/
  $1 == "allowusers" { limited = 1; if ($2 ~ /^root(@|$)|[*?]/) allowed = 1 }
  END { if (limited && !allowed) print "allowusers without root" }'`;

export const readSshServer = (text: string): SshServer => ({
  ports: (text.match(/(?<=^port )\d+$/gm) ?? []).map(Number),
  bans: text.match(/^(permitrootlogin|pubkeyauthentication|allowusers) .*/gm) ?? [],
});
