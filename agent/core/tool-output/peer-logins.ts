/** Tests the SSH between the nodes in the way that a migration uses it. Pure. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { NO_FILE } from './sections.ts';

export interface PeerLogin {
  readonly node: string;
  readonly address: string;
  /** The last line of ssh; null after a successful login. */
  readonly error: string | null;
}

/**
 * Each node logs in to the next two online nodes, so every key is tested in both directions at any cluster size. Proxmox VE uses the
 * address in .members and the known hosts of the target's folder (src/PVE/SSHInfo.pm). Our agent tries the links in turn
 * (node/peers/peers.ts). No option lets ssh write a file.
 */
export const PEER_LOGINS_SHELL = withValues(readScript('peer-logins.sh', import.meta.url), { no_file: NO_FILE });

/** A login that is only slow proves nothing, so it is left out. */
export const readPeerLogins = (text: string): PeerLogin[] =>
  [...text.matchAll(/^(\S+) (\S+) (0|255) ?(.*)$/gm)].flatMap(([, node = '', address = '', code, said = '']) => {
    if (code === '0') return { node, address, error: null };
    return /banner exchange|^Connection to .* timed out/.test(said)
      ? []
      : { node, address, error: said.trim() || 'ssh exited with code 255.' };
  });
