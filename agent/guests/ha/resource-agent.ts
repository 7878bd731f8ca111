/**
 * Installs the resource agent (OCF 1.1) through which Pacemaker runs guests. Pacemaker asks all the time whether a guest runs,
 * so the agent answers that without a process of ours.
 */
import { existsSync, rmdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { readScript } from '../../os/read-script.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';

const FILE = '/usr/lib/ocf/resource.d/ringmaster/guest';

const SCRIPT = readScript('resource-agent.sh', import.meta.url);

const UNIT_PART = '/etc/systemd/system/pacemaker.service.d/ringmaster.conf';

/** Units stop in the reverse order: while Pacemaker stops its guests, they need the tree and libvirt. */
const UNIT_TEXT = `# Installed by Ringmaster.
[Unit]
After=ringmaster-pmxcfs.service libvirtd.service libvirtd.socket virtlogd.socket
`;

/** Returns whether systemd has to read its units again. */
export function installResourceAgent(hasSystemd: boolean): boolean {
  if (!isThere(FILE, SCRIPT)) replaceFile(FILE, SCRIPT, 0o755);
  if (!hasSystemd || isThere(UNIT_PART, UNIT_TEXT)) return false;
  replaceFile(UNIT_PART, UNIT_TEXT);
  return true;
}

const isThere = (file: string, text: string): boolean => readFileOrNull(file)?.toString('utf8') === text;

export function removeResourceAgent(): void {
  for (const file of [FILE, UNIT_PART]) {
    if (!existsSync(file)) continue;
    rmSync(file);
    try {
      rmdirSync(dirname(file));
    } catch {
      // The folder has files of other people, so it stays.
    }
  }
}
