/**
 * The mount goes from one pmxcfs to the next while the agent is upgraded. A third process keeps /dev/fuse open meanwhile, and programs
 * wait: the kernel holds their requests until the next process reads them. The kernel knows nothing of the change. It goes on
 * with the features, inodes and descriptors that it got from the former process, so that the next one must know them too.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import type { NodeLayout } from '../../os/layout.ts';
import type { Handle, OpenFiles } from './handles.ts';
import type { KernelFeatures } from './init.ts';
import type { DeviceNumber } from './mountpoint.ts';
import type { HandedDirectories } from './open-directories.ts';
import type { OpenedHandle } from './reader-versions.ts';

/**
 * To be raised with any change of MountState, of the answer to INIT (init.ts), and of the numbers of inodes that are not stored
 * (inodes.ts). A process that finds another number mounts anew, and programs get an error.
 */
export const FORMAT = 1;

export interface ServedFiles {
  readonly features: KernelFeatures;
  /** By thread, the handle that it opened for writing with its last request. */
  readonly justOpened: ReadonlyMap<number, number>;
  readonly directories: HandedDirectories;
  readonly versions: ReadonlyMap<Handle, OpenedHandle>;
}

export interface MountState {
  readonly files: OpenFiles;
  readonly served: ServedFiles;
  readonly drafts: ReadonlyMap<number, number>;
  readonly renames: ReadonlyMap<number, number>;
  readonly timedOut: ReadonlySet<bigint>;
}

export interface HandedOver {
  readonly device: DeviceNumber;
  readonly state: MountState;
}

/** The file has contents of files that only root may read. It is in /run, in memory. */
const fileIn = ({ run }: Pick<NodeLayout, 'run'>): string => join(run, 'mount-handed-over');

export function writeHandedOver(layout: Pick<NodeLayout, 'run'>, mount: HandedOver): void {
  const file = fileIn(layout);
  writeFileSync(`${file}.new`, serialize({ format: FORMAT, mount }), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

/** Null when there is none, or one of another format. */
export function takeHandedOver(layout: Pick<NodeLayout, 'run'>): HandedOver | null {
  try {
    const { format, mount } = deserialize(readFileSync(fileIn(layout))) as { format: number; mount: HandedOver };
    return format === FORMAT ? mount : null;
  } catch {
    return null;
  } finally {
    removeHandedOver(layout);
  }
}

export const removeHandedOver = (layout: Pick<NodeLayout, 'run'>): void => rmSync(fileIn(layout), { force: true });
