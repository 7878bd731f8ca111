/**
 * The corosync.conf that is on trial on this node, on its own disk. Everything that the rollback needs is there before
 * anything is changed, so that a full disk stops neither.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { moveFile, readFileOrNull, replaceFile } from '../os/durable-file.ts';
import { preferEngine, preferredEngine } from '../os/engine-preference.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localConf } from '../os/local-conf.ts';
import { isConfirmed } from './last-good/choose-conf.ts';
import { readConfRecord } from '../node/conf-record.ts';
import { readTrial, type Trial } from '../core/rollout/record.ts';
import { trialKey } from './trial-key.ts';
import { instantOn } from '../os/boot-id.ts';
import { timeLeft } from '../core/stored-deadline.ts';

/** Each write is on stable storage when the call returns. */
export interface TrialDisk {
  readConf(): string | null;
  writeConf(text: string): void;
  readTrial(): Trial | null;
  writeTrial(trial: Trial): void;
  /** Puts the trial and both files beside the present ones. A new authkey is then installed and restored with the file. */
  stage(trial: Trial, authkey?: Uint8Array): void;
  /** The staged trial becomes the present one. */
  begin(): void;
  /** The staged file becomes corosync.conf. Where it is gone, `text`, which it held, is written. */
  install(text: string): void;
  /** The file from before `stage` becomes corosync.conf again. Needs no room on the disk. */
  putBack(before: string): void;
  /** Forgets the trial, the staged file and the copy of the old one. */
  clear(): void;
}

const trialFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'apply.json');

/** Null when no file is on trial here. */
export const trialOn = (layout: Pick<NodeLayout, 'home'>): Trial | null =>
  readTrial(readFileOrNull(trialFile(layout))?.toString('utf8') ?? '');

/** The trial that has not rolled back yet, and the milliseconds until it does. */
export function openTrial(layout: Pick<NodeLayout, 'home' | 'run'>): (Trial & { readonly leftMs: number }) | null {
  const trial = trialOn(layout);
  return trial === null || trial.undone ? null : { ...trial, leftMs: Math.max(0, timeLeft(trial, instantOn(layout))) };
}

/** Every corosync.conf that this node runs, has run with success, or may have to roll back to. */
export function knownConfs(layout: NodeLayout): string[] {
  const present = localConf(layout).read();
  const trial = trialOn(layout);
  return [
    ...(present === null ? [] : [present]),
    ...(trial === null ? [] : [trial.change.before, trial.change.after]),
    ...readConfRecord(layout).proven.map(({ text }) => text),
  ];
}

export function trialDisk(layout: NodeLayout): TrialDisk {
  const conf = localConf(layout);
  const key = trialKey(layout);
  const present = trialFile(layout);
  const staged = `${present}.staged`;
  const discard = (): void => {
    conf.discardStaged();
    key.discard();
    rmSync(staged, { force: true });
  };
  return {
    readConf: conf.read,
    writeConf: conf.replace,
    readTrial: () => trialOn(layout),
    writeTrial: (trial) => replaceFile(present, JSON.stringify(trial)),
    stage: (trial, authkey) => {
      try {
        conf.stage(trial.change.after);
        key.discard();
        if (authkey !== undefined) key.stage(authkey);
        replaceFile(staged, JSON.stringify(trial));
      } catch (error) {
        discard();
        throw error;
      }
    },
    begin: () => moveFile(staged, present),
    // The new file never is on disk without its key.
    install: (text) => {
      key.install();
      conf.installStaged(text);
    },
    putBack: (before) => {
      conf.putBack(before);
      key.putBack();
    },
    clear: () => {
      rmSync(present, { force: true });
      discard();
    },
  };
}

/**
 * Before the engine starts: a node that was off while its trial ran out begins with the old file. The follower does the rest
 * once pmxcfs runs. Returns the sentence for the log, or null.
 */
export function putBackOverdue(layout: NodeLayout): string | null {
  const trial = openTrial(layout);
  if (trial === null || trial.leftMs > 0) return null;
  // This node stopped before it could delete the trial.
  if (isConfirmed(readConfRecord(layout), trial.change.after)) return null;
  const conf = localConf(layout);
  const { before, engine } = trial.change;
  const old = engine?.from ?? preferredEngine(layout);
  if (conf.read() === before && preferredEngine(layout) === old) return null;
  trialDisk(layout).putBack(before);
  preferEngine(layout, old);
  return 'an unconfirmed corosync.conf change expired while this node was off: starting with the previous file';
}
