/** The calls about consoles: shells on hosts, and those of guests once they are open. */
import * as z from 'zod';
import { notConnected } from '../fleet/remote-host.ts';
import type { Calls } from './call.ts';
import { id, terminalSize, TOO_LONG } from './schemas.ts';

/** Read-only mode allows consoles, which serve for reading too; their tabs show the mode. */
export const consoleCalls = {
  openConsole: {
    input: z.tuple([id, terminalSize, z.boolean()]),
    permission: 'always',
    run: async ({ consoles, fleet }, hostId, size, asRoot) => {
      const { ssh, entry } = fleet.host(hostId);
      if (ssh === null) throw new Error(notConnected(entry.name));
      return consoles.add(await ssh.terminal(size, asRoot));
    },
  },
  readConsole: {
    input: z.tuple([id, z.number().int().min(0)]),
    permission: 'always',
    run: ({ consoles }, consoleId, from) => consoles.read(consoleId, from),
  },
  writeConsole: {
    input: z.tuple([id, z.string().max(100_000, TOO_LONG)]),
    permission: 'always',
    run: async ({ consoles }, consoleId, text) => void (await consoles.write(consoleId, text)),
  },
  resizeConsole: {
    input: z.tuple([id, terminalSize]),
    permission: 'always',
    run: ({ consoles }, consoleId, size) => consoles.resize(consoleId, size),
  },
  closeConsole: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ consoles }, consoleId) => consoles.close(consoleId),
  },
} satisfies Partial<Calls>;
