/** Answers the page's calls about consoles: shells on hosts, and those of guests once they are open. */
import { words } from '../../words/index.ts';
import type { BackendApi } from '../api.ts';
import type { Consoles } from '../consoles.ts';
import type { Fleet } from '../fleet/fleet.ts';

type ConsoleCalls = Pick<BackendApi, 'closeConsole' | 'openConsole' | 'readConsole' | 'resizeConsole' | 'writeConsole'>;

export const consoleCalls = (fleet: Fleet, consoles: Consoles): ConsoleCalls => ({
  openConsole: async (hostId, size, asRoot) => {
    const { ssh, entry } = fleet.host(hostId);
    if (ssh === null) throw new Error(words.notConnected(entry.name));
    return consoles.add(await ssh.terminal(size, asRoot));
  },
  readConsole: async (id, from) => consoles.read(id, from),
  writeConsole: async (id, text) => void (await consoles.write(id, text)),
  resizeConsole: async (id, size) => consoles.resize(id, size),
  closeConsole: async (id) => consoles.close(id),
});
