/**
 * Installs a hook with which libvirt refuses to start a guest by hand without quorum, or on a node that does not have its file
 * (libvirt.org/hooks.html). The hook ignores machines of other people. It also ignores everything except a start: if it failed
 * while the daemon restarts, libvirt would end the running guest.
 */
import { rmSync } from 'node:fs';
import { readScript } from '../../os/read-script.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';

const FILE = '/etc/libvirt/hooks/qemu.d/ringmaster';

const HOOK = readScript('start-hook.sh', import.meta.url);

/** Returns true when the hook was not there before: the daemon must then restart to find it. */
export function installStartHook(): boolean {
  const former = readFileOrNull(FILE)?.toString('utf8');
  if (former !== HOOK) replaceFile(FILE, HOOK, 0o755);
  return former === undefined;
}

export const removeStartHook = (): void => rmSync(FILE, { force: true });
