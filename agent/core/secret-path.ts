/**
 * Does this file of /etc/pve hold a key or a password? Such files are shown only on demand, kept in no history, and never
 * written to the disk of a desktop. `path` is relative to /etc/pve.
 */
export const isSecretPath = (path: string): boolean =>
  /(^|\/)priv(\/|$)|\.(key|keyring)$|(^|\/)authkey[^/]*$/.test(path);
