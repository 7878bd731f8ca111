/** Calls libvirt through virsh(1). */
import type { VmNeeds } from '../../core/tool-output/vm-support.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { domainName } from './domain-xml.ts';
import { ensureLibvirt } from './libvirt-daemon.ts';

export const VIRSH_OPTIONS = ['-c', 'qemu:///system', '-q'] as const;

export async function virsh(...args: string[]): Promise<string> {
  await ensureLibvirt();
  return runProgram('virsh', [...VIRSH_OPTIONS, ...args]);
}

/** QEMU shows no progress while it starts, and a busy server has needed more than a minute. Pacemaker waits 180 s (pacemaker/written.ts). */
const START_MS = 170_000;

export async function startDomain(vmid: number): Promise<void> {
  await ensureLibvirt();
  await runProgram('virsh', [...VIRSH_OPTIONS, 'start', domainName(vmid)], { timeoutMs: START_MS });
}

/** For calls whose time grows with the memory or the disks of a machine. */
export async function longVirsh(...args: string[]): Promise<string> {
  await ensureLibvirt();
  return runProgram('virsh', [...VIRSH_OPTIONS, ...args], { timeoutMs: DISK_JOB_MS, detached: true });
}

/** Reads from libvirt what a machine runs with, or has last run with, whatever its file says by now. */
export async function needsOfDomain(vmid: number): Promise<VmNeeds & { readonly machine: string }> {
  const xml = await virsh('dumpxml', domainName(vmid));
  return {
    machine: /<type [^>]*machine='([^']+)'/.exec(xml)?.[1] ?? 'pc',
    model: /<cpu [^>]*>\s*<model[^>]*>([^<]+)</.exec(xml)?.[1] ?? null,
    hasSmallFirmware: /\/OVMF_CODE(?:\.secboot)?\.fd<\/loader>/.test(xml),
  };
}

/** The id by which libvirt tells this node from others. */
export const hostId = async (): Promise<string> => /<uuid>([^<]+)</.exec(await virsh('capabilities'))?.[1] ?? '';

export interface AttachedDisk {
  /** The name by which libvirt knows it: vda. */
  readonly target: string;
  /** Null for a drive without a disc. */
  readonly path: string | null;
}

/** The disks and discs that a running machine has, whatever its file says by now. */
export const attachedDisks = async (domain: string): Promise<AttachedDisk[]> =>
  (await virsh('domblklist', domain, '--details')).split('\n').flatMap((line) => {
    const [, target, source = '-'] = /^\S+\s+\S+\s+(\S+)\s+(.*)$/.exec(line.trim()) ?? [];
    return target === undefined ? [] : [{ target, path: source === '-' ? null : source }];
  });
