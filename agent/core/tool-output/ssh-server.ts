/** Reads the settings of sshd that keep the other nodes from logging in as root. Pure. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { NO_FILE } from './sections.ts';

export interface SshServer {
  readonly ports: readonly number[];
  /** The settings that refuse root's key, as "sshd -T" prints them. */
  readonly bans: readonly string[];
}

/** A Match block for the cluster's network also has the node's own address. The names of other users stay on the node. */
export const SSH_SERVER_SHELL = withValues(readScript('ssh-server.sh', import.meta.url), { no_file: NO_FILE });

export const readSshServer = (text: string): SshServer => ({
  ports: (text.match(/(?<=^port )\d+$/gm) ?? []).map(Number),
  bans: text.match(/^(permitrootlogin|pubkeyauthentication|allowusers) .*/gm) ?? [],
});
