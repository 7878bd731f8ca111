/** Runs a shell command of the user on this computer. The command ends with this process, also when that is killed. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { endProcessTree } from '../../agent/os/run-program.ts';

interface UserCommand {
  readonly child: ChildProcessWithoutNullStreams;
  /** Ends the command and all that it has started. */
  end(): void;
}

/** Descriptor 3 is a pipe from this process. The kernel closes it when the process dies, and the background job then ends the group. */
const GUARDED = `{ trap '' HUP; read -r _ <&3; kill -HUP 0; sleep 1; kill -KILL 0; } > /dev/null 2>&1 &
"$0" -c "$1" 3<&-
code=$?
{ kill -KILL $!; wait; } 2> /dev/null
exit $code`;

/** `shell` runs the command, except on Windows. */
export function startUserCommand(shell: string, command: string, variables: NodeJS.ProcessEnv = {}): UserCommand {
  const env = { ...process.env, ...variables };
  if (process.platform === 'win32') {
    // libuv ends the children of a process with it. The number of a process that has ended may be another's by now.
    const child = spawn(command, { env, shell: true, windowsHide: true });
    return { child, end: () => void (child.pid !== undefined && child.exitCode === null && endProcessTree(child.pid)) };
  }
  // A process group of its own, so that all parts of a pipeline end together.
  const options = { env, detached: true, stdio: Array.from({ length: 4 }, () => 'pipe' as const) };
  const child = spawn('/bin/sh', ['-c', GUARDED, shell, command], options);
  const end = (): void => {
    child.stdio[3]?.destroy();
    try {
      // Signal the whole group even when its first process has ended, because others may be left.
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGHUP');
    } catch {
      // The group has ended already.
    }
  };
  return { child, end };
}
