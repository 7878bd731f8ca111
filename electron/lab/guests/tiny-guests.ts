/** Scripts that make tiny guests on nodes of the lab, with the same files that `qm` and `pct` write. */
import { dirname } from 'node:path';
import { readScript } from '../../../agent/os/read-script.ts';
import { quote, withValues } from '../../../agent/core/shell-word.ts';
import { SHARED_STORAGE } from '../ha/equipment.ts';

// Makes the disk of a virtual machine that is one boot sector long and needs no kernel, so that it starts in a second
// without hardware virtualisation. It counts its boots and, four times a second, its beats. It shows both on its
// screen, on its serial port and in the second sector of its disk: "boot 00000002 beat 00000031". The count of beats
// is only in memory, so it begins anew at each boot. The power button switches the machine off.

/** Machine code of the 8086 at 0x7c00, where a BIOS loads it. */
const CODE: readonly (readonly [code: string, assembly: string])[] = [
  ['31c0 8ed8 8ec0 8ed0', 'xor ax, ax; mov ds, ax; mov es, ax; mov ss, ax'],
  ['bc007c fc', 'mov sp, 0x7c00; cld'],
  ['8816967c', 'mov [drive], dl'],
  // The line with both counts: its digits end at 0x800c and 0x801a.
  ['b442 e86500', 'mov ah, 0x42; call disk    ; read the line to 0x8000'],
  ['bf0c80 e85100', 'mov di, 0x800c; call count ; one more boot'],
  ['bf1380 b90800 b030 f3aa', 'mov di, 0x8013; mov cx, 8; mov al, "0"; rep stosb'],
  // ACPI's registers of QEMU begin at 0x600: status, enable, control.
  ['ba0206 b80001 ef', 'mov dx, 0x602; mov ax, 0x100; out dx, ax ; report the power button'],
  ['bf1a80 e83a00', 'beat: mov di, 0x801a; call count'],
  ['b443 e84300', 'mov ah, 0x43; call disk    ; write the line'],
  ['be0080', 'mov si, 0x8000'],
  ['ac 84c0 740d', 'print: lodsb; test al, al; jz sleep'],
  ['b40e bb0700 cd10', 'mov ah, 0x0e; mov bx, 7; int 0x10 ; to the screen'],
  ['baf803 ee ebee', 'mov dx, 0x3f8; out dx, al; jmp print ; to the serial port'],
  ['8b1e6c04 83c305', 'sleep: mov bx, [0x46c]; add bx, 5 ; the clock of the BIOS ticks 18 times a second'],
  ['f4 ba0006 ed f6c401 7407', 'doze: hlt; mov dx, 0x600; in ax, dx; test ah, 1; jz awake'],
  ['ba0406 b80020 ef', 'mov dx, 0x604; mov ax, 0x2000; out dx, ax ; switch off'],
  ['391e6c04 78e9 ebc0', 'awake: cmp [0x46c], bx; js doze; jmp beat'],
  ['fe05 803d39 7606', 'count: inc byte [di]; cmp byte [di], "9"; jbe counted'],
  ['c60530 4f ebf3 c3', 'mov byte [di], "0"; dec di; jmp count; counted: ret'],
  ['be867c 8a16967c 30c0 cd13 c3', 'disk: mov si, packet; mov dl, [drive]; xor al, al; int 0x13; ret'],
  ['1000 0100 0080 0000 0100000000000000', 'packet: 1 sector, memory at 0x8000, sector 1'],
  ['00', 'drive: the number that the BIOS gave'],
];

const SECTOR = 512;
const SIZE = 1024 * 1024;
const LINE = 'boot 00000000 beat 00000000\r\0';

/** A raw image. */
export function tinyDisk(): Buffer {
  const disk = Buffer.alloc(SIZE);
  Buffer.from(CODE.map(([code]) => code.replaceAll(' ', '')).join(''), 'hex').copy(disk);
  disk.writeUInt16LE(0xaa55, SECTOR - 2);
  disk.write(LINE, SECTOR, 'latin1');
  return disk;
}

export interface Pulse {
  readonly boots: number;
  readonly beats: number;
}

/** `text`: the disk's second sector. Null when it has no such line. */
export function readPulse(text: string): Pulse | null {
  const [, boots, beats] = /^boot (\d{8}) beat (\d{8})/.exec(text) ?? [];
  return boots === undefined ? null : { boots: Number(boots), beats: Number(beats) };
}

/** lxc-stop(1) asks the container to stop by sending SIGPWR to its first process. */
const INIT = readScript('tiny-init.sh', import.meta.url);

/**
 * This script makes, in the folder $1, the root of a container that needs no download: a shell that counts seconds
 * until it is asked to stop.
 */
export const TINY_ROOT = withValues(readScript('tiny-root.sh', import.meta.url), { init_program: INIT });

/** The disk has data only in its first sectors; the rest is zeros. */
const USED = 1024;

const LOCAL_STORAGE = { id: 'local', path: '/var/lib/vz' };

export const diskOf = (vmid: number, { path } = LOCAL_STORAGE): string =>
  `${path}/images/${vmid}/vm-${vmid}-disk-0.raw`;

/** `options`: more lines for the guest's file, such as "onboot: 1". */
export function vmScript(node: string, vmid: number, options: readonly string[], storage = LOCAL_STORAGE): string {
  const disk = tinyDisk();
  const file = diskOf(vmid, storage);
  return `set -eu
mkdir -p "$(dirname ${quote(file)})"
echo ${disk.subarray(0, USED).toString('base64')} | base64 -d > ${quote(file)}
truncate -s ${Buffer.byteLength(disk)} ${quote(file)}
${confScript(`nodes/${node}/qemu-server/${vmid}.conf`, [
  `name: tiny${vmid}`,
  'memory: 16',
  `scsi0: ${storage.id}:${vmid}/vm-${vmid}-disk-0.raw,size=1M`,
  ...options,
])}`;
}

/** Its disk is on the storage that all nodes see, so HA can start it on any of them. */
export const sharedVmScript = (node: string, vmid: number, options: readonly string[]): string =>
  vmScript(node, vmid, options, SHARED_STORAGE);

/** Adds that storage to storage.cfg, unless it is there. */
export const SHARED_STORAGE_SCRIPT = withValues(readScript('add-shared-storage.sh', import.meta.url), {
  id: SHARED_STORAGE.id,
  path: SHARED_STORAGE.path,
});

export function containerScript(node: string, vmid: number, options: readonly string[]): string {
  const volume = `${vmid}/subvol-${vmid}-disk-0.subvol`;
  return `set -- /var/lib/vz/images/${volume}
${TINY_ROOT}
${confScript(`nodes/${node}/lxc/${vmid}.conf`, [
  `hostname: tiny${vmid}`,
  'memory: 64',
  `rootfs: local:${volume},size=0T`,
  ...options,
])}`;
}

/** Writes a file of the tree. */
export const confScript = (path: string, lines: readonly string[]): string => `mkdir -p /etc/pve/${quote(dirname(path))}
cat > /etc/pve/${quote(path)} << 'END'
${lines.join('\n')}
END
`;
