/**
 * The rollback of a host that joins: noted on its disk before anything of it is changed, so that it is a member or what it was
 * also after a power cut in the middle.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { ENGINES, type EngineKind } from '../core/conf/engines.ts';
import { modelOf } from '../core/conf/read-model.ts';
import { readFileOrNull, replaceFile } from '../os/durable-file.ts';
import type { NodeLayout } from '../os/layout.ts';
import { isExampleConf } from './conf-write.ts';
import type { EngineControl, NodeFiles } from './node.ts';
import { steadyDeadline } from '../core/stored-deadline.ts';

/** A host has so many milliseconds for its join when its leading process has died. The members wait a little less (joining.ts). */
export const COME_MS = 30_000;

/** Number of the stored format: raised when an older agent would misread the note. */
const FORMAT = 1;

const note = z.object({
  format: z.literal(FORMAT),
  nodeId: z.number(),
  deadlineWallMs: z.number(),
  steady: z.optional(steadyDeadline),
  hasTold: z.boolean(),
  /** The process that joins (os/process-state.ts). While it lives nobody else decides. */
  process: z.string(),
  /** The host has decided to become what it was before the join. An interrupted rollback goes on. */
  isGoingBack: z.boolean(),
  /** The host had a tree. Databases that were set aside earlier are named, to tell the copy of that tree from them. */
  hadTree: z.boolean(),
  copies: z.array(z.string()),
  /** Its corosync.conf and key: those of a package, or of a cluster from which it was removed. */
  conf: z.nullable(z.string()),
  authkey: z.nullable(z.string()),
  engine: z.enum(ENGINES),
});

export type JoinNote = z.infer<typeof note>;

export interface JoinDisk {
  read(): JoinNote | null;
  write(note: JoinNote): void;
  forget(): void;
}

export function joinDisk({ home }: Pick<NodeLayout, 'home'>): JoinDisk {
  const file = join(home, 'join.json');
  return {
    read: () => {
      const text = readFileOrNull(file)?.toString('utf8');
      try {
        return text === undefined ? null : note.parse(JSON.parse(text));
      } catch {
        return null;
      }
    },
    // It has the host's former key.
    write: (next) => replaceFile(file, JSON.stringify(next), 0o600),
    forget: () => rmSync(file, { force: true }),
  };
}

type OwnFiles = Pick<
  NodeFiles,
  | 'hasTree'
  | 'treeCopies'
  | 'restoreTree'
  | 'removeTree'
  | 'readConf'
  | 'writeConf'
  | 'removeConf'
  | 'readAuthkey'
  | 'writeAuthkey'
  | 'removeAuthkey'
>;

/** The reason under which the tree is set aside: part of the copy's name. */
export const BEFORE_JOIN = 'before-join';

export function noteJoin(
  disk: JoinDisk,
  files: OwnFiles,
  engine: EngineKind,
  join: Pick<JoinNote, 'nodeId' | 'deadlineWallMs' | 'steady' | 'process'>,
): void {
  disk.write({
    format: FORMAT,
    ...join,
    engine,
    hasTold: false,
    isGoingBack: false,
    hadTree: files.hasTree(),
    copies: files.treeCopies(),
    authkey: files.readAuthkey(),
    conf: files.readConf(),
  });
}

/** Nothing of the host is the cluster's yet. */
export const hasOwnConf = ({ conf }: JoinNote, files: Pick<NodeFiles, 'readConf'>): boolean =>
  files.readConf() === conf;

/** Makes the host what it was before the join. Stop the engine and pmxcfs first. If it is interrupted, call it again. */
export function rollBackJoin(disk: JoinDisk, files: OwnFiles, engine: Pick<EngineControl, 'choose'>): void {
  const known = disk.read();
  if (known === null) return;
  disk.write({ ...known, isGoingBack: true });
  const copy = files.treeCopies().find((name) => name.includes(BEFORE_JOIN) && !known.copies.includes(name));
  if (copy !== undefined) files.restoreTree(copy);
  else if (!known.hadTree) files.removeTree();
  if (!hasOwnConf(known, files)) {
    // The file of a cluster that the host had left does not come back.
    files.removeConf();
    if (known.conf !== null && isExampleConf(modelOf(known.conf))) files.writeConf(known.conf);
  }
  if (known.authkey === null) files.removeAuthkey();
  else files.writeAuthkey(known.authkey);
  engine.choose(known.engine);
  disk.forget();
}
