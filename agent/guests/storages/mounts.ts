/** Reads the mounts of this node, and the loop devices behind them. */
import { readFileOrNull } from '../../os/durable-file.ts';

export interface Mount {
  readonly at: string;
  /** /dev/loop3, server:/export */
  readonly source: string;
  /** ext4, nfs4, fuse.glusterfs */
  readonly type: string;
}

/** proc_pid_mountinfo(5) writes spaces and the like in octal. */
const unescaped = (field = ''): string =>
  field.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

/** In the order in which they were made. */
export const mounts = (): Mount[] =>
  (readFileOrNull('/proc/self/mountinfo')?.toString('utf8') ?? '')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [type = '', source] = line.split(' - ')[1]?.split(' ') ?? [];
      return { at: unescaped(line.split(' ')[4]), source: unescaped(source), type };
    });

export const isMounted = (path: string): boolean => mounts().some(({ at }) => at === path);

export const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);

/** The file behind /dev/loop3; null for a free loop device, and for any other source. */
export function backingFile(source: string): string | null {
  const [, name] = /^\/dev\/(loop[0-9]+)$/.exec(source) ?? [];
  try {
    return name === undefined
      ? null
      : (readFileOrNull(`/sys/block/${name}/loop/backing_file`)?.toString('utf8').trimEnd() ?? null);
  } catch {
    // The kernel has freed the device during the read.
    return null;
  }
}
