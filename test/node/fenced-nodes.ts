/** A lab for the tests of high availability: its nodes have a shared storage, and can switch each other off. */
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tinyDisk } from '../../electron/lab/guests/tiny-vm.ts';
import { readPulse, type Pulse } from '../../electron/lab/guests/tiny-vm.ts';
import { GuestNodes, whyNoGuests } from './guest-nodes.ts';
import { whyNoCorosyncLab } from './lab-nodes.ts';

export const whyNoFencedLab =
  whyNoGuests ||
  whyNoCorosyncLab ||
  (!existsSync('/usr/sbin/pacemakerd') && "Debian's packages pacemaker and pacemaker-cli-utils are not installed");

/** A fence agent (Fence Agent API). `plug`: the node that it switches. */
const AGENT = `#!/bin/sh
action=reboot plug=
while IFS== read -r name value; do
  case $name in action) action=$value ;; plug) plug=$value ;; esac
done
ask() {
  request=/run/fencer/$(uname -n)-$$-$1
  echo "$1 \${2:-$plug}" > "$request.new" && mv "$request.new" "$request.request"
  for _ in $(seq 300); do
    if [ -e "$request.answer" ]; then cat "$request.answer"; rm -f "$request.answer"; return; fi
    sleep 0.1
  done
  echo silent
}
case $action in
  metadata) cat << 'END'
<?xml version="1.0" ?>
<resource-agent name="fence_lab" shortdesc="Nodes of a lab">
<longdesc>Ends the first process of a node.</longdesc>
<parameters>
  <parameter name="action" unique="0" required="1"><content type="string" default="reboot"/><shortdesc lang="en">Action</shortdesc></parameter>
  <parameter name="plug" unique="0" required="1"><content type="string"/><shortdesc lang="en">Node</shortdesc></parameter>
</parameters>
<actions><action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/><action name="list"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
END
    ;;
  monitor) [ -d /run/fencer ] ;;
  list) for one in pve1 pve2 pve3; do echo "$one,"; done ;;
  status) case $(ask status) in on) ;; off) exit 2 ;; *) echo "there is no $plug" >&2; exit 1 ;; esac ;;
  off | reboot) [ "$(ask off)" = off ] ;;
  *) exit 0 ;;
esac
`;

/**
 * This script runs when a node boots. It mounts the folders that the node shares with this machine, and adds the fence agent to
 * those of Debian.
 */
const bootScript = (directory: string): string => `#!/bin/sh
mkdir -p /run/base /run/fencer /run/agents /var/lib/shared
mount --bind / /run/base
mount --bind '/run/base${directory}/fencer' /run/fencer
mount --bind '/run/base${directory}/shared' /var/lib/shared
umount /run/base
cp /root/fence_lab /run/agents/
mount -t overlay overlay -o lowerdir=/run/agents:/usr/sbin /usr/sbin
`;

export class FencedNodes extends GuestNodes {
  #fencer: ChildProcess | null = null;

  /**
   * Connects the nodes with the power switch. Called when they run. `vmids`: guests whose running copies are counted.
   */
  connect(nodes: readonly string[], vmids: readonly number[]): void {
    for (const folder of ['fencer', 'shared/images']) mkdirSync(join(this.directory, folder), { recursive: true });
    for (const node of nodes) {
      const home = join(this.directory, 'nodes', node);
      writeFileSync(join(home, 'root/fence_lab'), AGENT, { mode: 0o755 });
      writeFileSync(join(home, 'etc/rc.local'), bootScript(this.directory), { mode: 0o755 });
      this.run(node, '/etc/rc.local');
    }
    this.#fencer = spawn(
      process.execPath,
      [join(import.meta.dirname, 'fencer.ts'), this.directory, ...vmids.map(String)],
      { stdio: 'inherit' },
    );
    this.writeConf('storage.cfg', nodes[0] ?? '', ['dir: common', '\tpath /var/lib/shared', '\tshared 1']);
  }

  /** Makes a virtual machine whose disk is on the shared storage. */
  makeSharedVm(node: string, vmid: number): void {
    const folder = join(this.directory, 'shared/images', String(vmid));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `vm-${vmid}-disk-0.raw`), tinyDisk());
    this.run(node, `chmod -R a+rwX /var/lib/shared`);
    this.writeConf(`nodes/${node}/qemu-server/${vmid}.conf`, node, [
      ...[`name: kept${vmid}`, 'memory: 16', `scsi0: common:${vmid}/vm-${vmid}-disk-0.raw,size=1M`, 'onboot: 1'],
    ]);
  }

  sharedPulse(vmid: number): Pulse | null {
    const disk = readFileSync(join(this.directory, 'shared/images', String(vmid), `vm-${vmid}-disk-0.raw`));
    return readPulse(disk.toString('latin1', 512, 1024));
  }

  /** The largest number of copies of a guest that ran at the same time. */
  mostCopies(vmid: number): number {
    const file = join(this.directory, 'fencer', `most-${vmid}`);
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0;
  }

  /** The nodes that were fenced, in order. */
  resets(): string[] {
    const file = join(this.directory, 'fencer/log');
    return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  }

  override remove(): void {
    this.#fencer?.kill();
    super.remove();
  }
}
