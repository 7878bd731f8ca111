/** Tells the files that the agents write by themselves from those that make up the configuration of a cluster. */

const OWN_FOLDERS = ['ringmaster/', 'priv/ringmaster/', 'priv/lock/'];

/** Exists from the moment a cluster is found with an empty /etc/pve until that is restored or accepted. */
export const EMPTIED_FILE = 'ringmaster/emptied.json';

export const isAgentFile = (path: string): boolean => OWN_FOLDERS.some((folder) => path.startsWith(folder));
