/** A lab for the tests of high availability: its nodes have a shared storage, and can switch each other off. */
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPulse, tinyDisk, type Pulse } from '../../electron/lab/guests/tiny-guests.ts';
import { switchFiles } from '../../electron/lab/ha/equipment.ts';
import { equipLab } from '../../electron/lab/open.ts';
import { labPaths } from '../../electron/lab/state.ts';
import { GuestNodes, whyNoGuests } from './guest-nodes.ts';
import { whyNoCorosyncLab } from './lab-nodes.ts';

export const whyNoFencedLab =
  whyNoGuests ||
  whyNoCorosyncLab ||
  (!existsSync('/usr/sbin/pacemakerd') && "Debian's packages pacemaker and pacemaker-cli-utils are not installed");

/** The lab's fence device, set so that a fenced node stays off until the test starts it. */
export const FENCE = '--fence fence_lab pcmk_reboot_action=off';

/** Does for a node that runs what its next boot would do, which saves that boot. */
const attachScript = (equipment: string): string => `set -e
mkdir -p /run/base /run/lab
mount --bind / /run/base
mount --bind '/run/base${equipment}' /run/lab
umount /run/base
sh /run/lab/attach.sh
`;

export class FencedNodes extends GuestNodes {
  readonly #paths = labPaths(this.directory);
  #counter: ChildProcess | null = null;

  /** Gives the running nodes the lab's fence device and shared storage. `vmids`: guests whose running copies are counted. */
  async connect(nodes: readonly string[], vmids: readonly number[]): Promise<void> {
    await equipLab(this.#paths);
    for (const node of nodes) this.run(node, attachScript(this.#paths.equipment));
    if (vmids.length > 0)
      this.#counter = spawn(
        process.execPath,
        [join(import.meta.dirname, 'count-copies.ts'), this.#paths.equipment, ...vmids.map(String)],
        { stdio: 'inherit' },
      );
    this.writeConf('storage.cfg', nodes[0] ?? '', ['dir: common', '\tpath /var/lib/shared', '\tshared 1']);
  }

  /** Makes a virtual machine whose disk is on the shared storage. */
  makeSharedVm(node: string, vmid: number): void {
    const folder = join(this.#paths.equipment, 'storage/images', String(vmid));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `vm-${vmid}-disk-0.raw`), tinyDisk());
    this.run(node, `chmod -R a+rwX /var/lib/shared`);
    this.writeConf(`nodes/${node}/qemu-server/${vmid}.conf`, node, [
      `name: kept${vmid}`,
      'memory: 16',
      `scsi0: common:${vmid}/vm-${vmid}-disk-0.raw,size=1M`,
      'onboot: 1',
    ]);
  }

  sharedPulse(vmid: number): Pulse | null {
    const disk = readFileSync(join(this.#paths.equipment, 'storage/images', String(vmid), `vm-${vmid}-disk-0.raw`));
    return readPulse(disk.toString('latin1', 512, 1024));
  }

  /** The largest number of copies of a guest that ran at the same time. */
  mostCopies(vmid: number): number {
    const file = join(this.#paths.equipment, `most-${vmid}`);
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0;
  }

  /** The nodes that were fenced, in order. */
  resets(): string[] {
    return readFileSync(switchFiles(this.#paths).log, 'utf8').match(/(?<=^(?:off|reboot) )\w+$/gm) ?? [];
  }

  override remove(): void {
    this.#counter?.kill();
    super.remove();
  }
}
