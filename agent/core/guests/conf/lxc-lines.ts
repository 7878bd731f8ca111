/** Judges the lines of a container's file that go to lxc unchanged, by lxc.container.conf(5). Pure. */
import type { GuestConf } from './guest-conf.ts';

/** These keys name nothing of the node. */
const PORTABLE =
  /^lxc\.(cap\.(drop|keep)|environment|init\.\w+|signal\.\w+|prlimit\.\w+|mount\.auto|autodev|tty\.max|pty\.max|proc\.\w+|no_new_privs|apparmor\.(raw|allow_\w+)|cgroup2?\.(memory|pids)\.[\w.]+)$/;

const isPortable = ([key, value]: GuestConf['raw'][number]): boolean =>
  PORTABLE.test(key) || (key === 'lxc.apparmor.profile' && /^(unconfined|generated)$/.test(value));

/** The keys of the lines that are not known to work on another node. */
export const uncheckedLxcLines = (raw: GuestConf['raw']): string[] => [
  ...new Set(raw.filter((line) => !isPortable(line)).map(([key]) => key)),
];

/** The files of the node without which lxc does not start the container. */
export const pathsOfLxcLines = (raw: GuestConf['raw']): { slot: string; path: string }[] =>
  raw.flatMap(([slot, value]) => {
    const [first = '', , , options = ''] = value.split(/\s+/);
    const isNeeded =
      slot === 'lxc.mount.entry'
        ? !options.split(',').includes('optional')
        : /^lxc\.(include|seccomp\.profile|mount\.fstab|hook\.(pre-start|pre-mount|mount|autodev|start-host))$/.test(
            slot,
          );
    // A space in a path of fstab(5) is written as \040.
    return isNeeded && first.startsWith('/') ? [{ slot, path: first.replaceAll('\\040', ' ') }] : [];
  });
