/** A lab whose nodes run virtual machines and containers that start in a second, for the tests of guests. */
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import {
  confScript,
  containerScript,
  diskOf,
  readPulse,
  vmScript,
  type Pulse,
} from '../../electron/lab/guests/tiny-guests.ts';
import { GUEST_PROGRAMS } from '../../electron/lab/namespace/requirements.ts';
import { LabNodes, whyNoLab } from './lab-nodes.ts';

const missing = GUEST_PROGRAMS.filter((need) => !existsSync('file' in need ? need.file : `/usr/bin/${need.command}`));

/** The reason to skip the tests when guests cannot run in a lab on this machine; false when they can. */
export const whyNoGuests =
  whyNoLab === false && missing.length > 0
    ? `Debian's packages ${missing.map(({ debianPackage }) => debianPackage).join(', ')} are not installed`
    : whyNoLab;

export class GuestNodes extends LabNodes {
  /**
   * Makes the disk of a virtual machine that counts its boots and beats, and writes its file into the tree. `options`: more lines of
   * the file, such as "onboot: 1".
   */
  makeVm(node: string, vmid: number, ...options: readonly string[]): void {
    this.run(node, vmScript(node, vmid, options));
  }

  /** Makes a container that counts seconds, and writes its file into the tree. Its root is a folder. */
  makeContainer(node: string, vmid: number, ...options: readonly string[]): void {
    this.run(node, containerScript(node, vmid, options));
  }

  /**
   * Reads the counts that the virtual machine has written to its disk on this node. Null before its first boot there, or
   * without a disk.
   */
  pulse(node: string, vmid: number): Pulse | null {
    // The node's /var is a folder of this machine.
    const disk = join(this.directory, 'nodes', node, diskOf(vmid));
    if (!existsSync(disk)) return null;
    const file = openSync(disk, 'r');
    const sector = Buffer.alloc(512);
    readSync(file, sector, 0, 512, 512);
    closeSync(file);
    const pulse = readPulse(sector.toString('latin1'));
    return pulse?.boots === 0 ? null : pulse;
  }

  /** `path`: in the tree. */
  writeConf(path: string, node: string, lines: readonly string[]): void {
    this.run(node, confScript(path, lines));
  }
}
