/** Runs an unchanged pmxcfs of Proxmox VE beside ours, on the same Corosync and the same disk. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { quote } from '../../agent/core/shell-word.ts';
import { labPaths } from '../../electron/lab/state.ts';
import { until } from '../node/lab-nodes.ts';
import type { BenchLab } from './bench-lab.ts';

/** Proxmox VE's pmxcfs has fixed paths (cfs-utils.h) that our agent uses too. So it runs in a mount namespace with its own folders. */
const START = `set -e
cd /root/bench
rm -rf peer
mkdir -p peer/etc peer/var/lib/pve-cluster peer/run/pve-cluster /var/lib/pve-cluster /run/pve-cluster
cp -r /etc/corosync peer/etc
{ cat /etc/group; echo www-data:x:33:; } > peer/etc/group
for path in /etc/corosync /etc/group /var/lib/pve-cluster /run/pve-cluster; do mount --bind "peer$path" "$path"; done
umount -l /etc/pve
# pmxcfs unmounts /etc/pve once when it starts, so two mounts leave it an empty folder.
mount -t tmpfs lower /etc/pve
mount -t tmpfs upper /etc/pve
echo $$ > peer/pid
exec ./proxmox-pmxcfs -f`;

const PID = '$(cat /root/bench/peer/pid)';
const READY_MS = 120_000;

/** Calls `measure` with the path under which the first node sees that file system. */
export async function withProxmoxPmxcfs(
  lab: BenchLab,
  program: string,
  measure: (root: string) => Promise<void>,
): Promise<void> {
  for (const name of lab.names) {
    copyFileSync(program, join(labPaths(lab.directory).node(name), 'root/bench/proxmox-pmxcfs'));
    await lab.shell(name, `setsid -f unshare --mount sh -c ${quote(START)} < /dev/null > /root/bench/peer.log 2>&1`);
    const write = `cd /proc/${PID}/root/etc/pve && test -e .members && echo x > ${name} && test -e pve1`;
    await until('a write', READY_MS, () => lab.shell(name, write).catch(() => null)).catch(async () => {
      throw new Error(`${program} takes no write on ${name}: ${await lab.shell(name, 'tail /root/bench/peer.log')}`);
    });
  }
  await measure(await lab.shell('pve1', `printf /proc/%s/root/etc/pve ${PID}`));
  for (const name of lab.names) await lab.shell(name, `kill -KILL ${PID}`);
}
