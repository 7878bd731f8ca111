/** Writes the ssh command by which a copied script reaches a host. Pure. */
import { quoteAll } from '../../../agent/core/shell-word.ts';
import type { RemoteHost } from './remote-host.ts';

export function listSshArguments({ address, identityFile, jump = '', port, user }: RemoteHost['entry']): string[] {
  return [
    ...(port === 22 ? [] : ['-p', `${port}`]),
    ...(identityFile === null ? [] : ['-i', identityFile]),
    ...(jump === '' ? [] : ['-J', jump]),
    user === '' ? address : `${user}@${address}`,
  ];
}

/** `command` stands between double quotes, and runs as root. The variable SSH replaces the program. */
// shellcheck allow SC2086: SSH may have options.
// shellcheck allow undefined SSH: The administrator may set it.
export const formatSshCommand = ({ entry, ssh }: RemoteHost, command: string, options = ''): string =>
  `\${SSH:-ssh}${options} ${quoteAll(listSshArguments(entry))} "${ssh?.usesSudo === true ? 'sudo ' : ''}${command}"`;
