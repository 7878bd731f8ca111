/**
 * The record of a corosync.conf that was installed on this node alone ("pvecm conf install"), until the cluster has taken or
 * discarded it. The installed copy keeps the cluster's config_version, so that a failed repair leaves no node with a higher one.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { removeKey } from '../core/conf/index.ts';
import { putDamagedAside, putNewerAside, readFileOrNull, replaceFile } from '../os/durable-file.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localConf } from '../os/local-conf.ts';

export const REPAIRED_CONF_FILE = 'repaired-conf.json';
const FORMAT = 1;

const schema = z.object({
  /** The file as it was given, with the config_version that it asks for. */
  text: z.string(),
  /** The file that it replaces. The record is written first, so that file may still be in place. */
  before: z.nullable(z.string()),
  author: z.string(),
  /** Milliseconds since 1970. */
  startedMs: z.number(),
  /** `temporary` is never published. `publish` and `discard` are requests to pmxcfs. */
  state: z.enum(['installed', 'temporary', 'publish', 'discard']),
});

export type RepairedConf = z.infer<typeof schema>;

export interface RepairedConfStore {
  read(): RepairedConf | null;
  write(repaired: RepairedConf): void;
  remove(): void;
}

/** The texts differ at most in their config_version, which one of them may lack. */
export const isSameFile = (a: string, b: string | null): boolean =>
  b !== null && (a === b || removeKey(a, 'totem', 'config_version') === removeKey(b, 'totem', 'config_version'));

export function repairedConfStore({ home }: Pick<NodeLayout, 'home'>): RepairedConfStore {
  const file = join(home, REPAIRED_CONF_FILE);
  return {
    read: () => {
      const stored = readFileOrNull(file);
      if (stored === null) return null;
      try {
        const document: unknown = JSON.parse(stored.toString('utf8'));
        const { format } = z.object({ format: z.number() }).parse(document);
        if (format <= FORMAT) return schema.parse(document);
        process.stderr.write(`${putNewerAside(file, format, FORMAT)}\n`);
      } catch {
        process.stderr.write(`${putDamagedAside(file)}\n`);
      }
      return null;
    },
    // A corosync.conf may hold the cluster's key.
    write: (repaired) => replaceFile(file, `${JSON.stringify({ format: FORMAT, ...repaired })}\n`, 0o600),
    remove: () => rmSync(file, { force: true }),
  };
}

/** Returns the record while its file is this node's corosync.conf. */
export function findRepairedConf(layout: NodeLayout): RepairedConf | null {
  const repaired = repairedConfStore(layout).read();
  return repaired !== null && isSameFile(repaired.text, localConf(layout).read()) ? repaired : null;
}

/** For the node's report, which must not fail because of a file that cannot be read. A temporary file does not count. */
export function hasRepairedConf(layout: NodeLayout): boolean {
  try {
    const state = findRepairedConf(layout)?.state;
    return state === 'installed' || state === 'publish';
  } catch {
    return false;
  }
}
