/** The files of this node outside the tree. */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readFileOrNull, replaceFile } from '../os/durable-file.ts';
import { preferEngine, preferredEngine } from '../os/engine-preference.ts';
import type { NodeLayout } from '../os/layout.ts';
import { qdeviceKeyFile } from '../engine/qdevice/wire.ts';
import { localConf } from '../os/local-conf.ts';
import { processMark } from '../os/process-state.ts';
import { backupsIn, DATABASE } from '../pmxcfs/store/backups.ts';
import { moveAside } from '../pmxcfs/store/replaced-databases.ts';
import { forgetConfRecord } from './conf-record.ts';
import type { NodeFiles } from './node.ts';
import { forgetLeftCluster, readLeftCluster, writeLeftCluster } from './left-cluster/left-cluster.ts';
import { setClusterFilesAside } from './left-cluster/separate.ts';
import { withdrawNotice } from './left-cluster/take-notice.ts';
import { BEFORE_JOIN, COME_MS, joinDisk, noteJoin, rollBackJoin } from './join-note.ts';
import { instantOn } from '../os/boot-id.ts';
import { deadlineIn } from '../core/stored-deadline.ts';

/** Suffixes of the files that SQLite keeps for one database. */
const DATABASE_PARTS = ['', '-wal', '-shm', '-journal'];

export function nodeFiles(layout: NodeLayout): NodeFiles {
  const conf = localConf(layout);
  const database = join(layout.treeState, DATABASE);
  const removeTree = (): void => DATABASE_PARTS.forEach((part) => rmSync(database + part, { force: true }));
  const joining = joinDisk(layout);
  const files: Omit<NodeFiles, 'noteJoin' | 'endJoin' | 'rollBackJoin'> = {
    readConf: conf.read,
    writeConf: conf.replace,
    backUpConf: conf.backUp,
    removeConf: () => {
      conf.remove();
      forgetConfRecord(layout);
    },
    readAuthkey: () => readFileOrNull(layout.authkey)?.toString('base64') ?? null,
    writeAuthkey: (base64) => replaceFile(layout.authkey, Buffer.from(base64, 'base64'), 0o400),
    removeAuthkey: () => rmSync(layout.authkey, { force: true }),
    hasTree: () => existsSync(database),
    setTreeAside: () => {
      const copy = moveAside(layout.treeState, BEFORE_JOIN);
      return copy === null ? null : basename(copy);
    },
    treeCopies: () =>
      backupsIn(layout.treeState)
        .map(({ file }) => basename(file))
        .filter((name) => !name.endsWith('-wal')),
    restoreTree: (copy) => {
      removeTree();
      const kept = join(layout.treeState, basename(copy));
      // The write-ahead log contains the newest transactions.
      for (const part of ['-wal', '']) if (existsSync(kept + part)) renameSync(kept + part, database + part);
    },
    removeTree,
    separateAtStart: () => {
      const left = readLeftCluster(layout);
      if (left === null) return;
      // The tree of a node that was removed while it was away still gives it the guests that HA has recovered elsewhere since.
      const isAlone = left.isAlone === true || left.state === 'removed';
      writeLeftCluster(layout, { ...left, state: 'separating', isAlone });
    },
    forgetFormerCluster: () => {
      setClusterFilesAside(layout);
      forgetLeftCluster(layout);
      withdrawNotice(layout);
    },
  };
  return {
    ...files,
    noteJoin: (nodeId, allowanceMs = 0) => {
      const join = {
        nodeId,
        ...deadlineIn(COME_MS + allowanceMs, instantOn(layout)),
        process: processMark(process.pid) ?? '',
      };
      noteJoin(joining, files, preferredEngine(layout), join);
    },
    endJoin: joining.forget,
    rollBackJoin: () => {
      // With this key the host could get the QDevice's vote in its next join, before it has the tree.
      if (joining.read() !== null) rmSync(qdeviceKeyFile(layout), { force: true });
      rollBackJoin(joining, files, { choose: (kind) => preferEngine(layout, kind) });
    },
  };
}
