/** The programs that run guests on this node, behind one interface: libvirt for virtual machines, lxc for containers. */
import type { GuestFile, GuestKind } from '../core/guests/conf/guest-file.ts';

export interface LocalGuest {
  readonly vmid: number;
  /** `off`: the guest is defined here, and nothing on this node holds its disks: no process, no mount, no loop device. */
  readonly state: 'running' | 'paused' | 'off';
  /** Process id of the machine, or of the container's first process; null while it does not run. */
  readonly pid: number | null;
  /** Why the disks of a guest that has ended are still held. It counts as running until they are free. */
  readonly heldBy?: string;
}

export interface GuestUsage {
  readonly vmid: number;
  /** Processor time since it started, in nanoseconds. */
  readonly cpuTime: number;
  /** Bytes that it takes of the node's memory. */
  readonly memory: number;
}

export interface RunOptions {
  /** No person waits for this start, so an error in a firewall file or in the data for cloud-init does not stop it. */
  readonly isUnattended?: boolean;
  /** The path of saved memory, from which a virtual machine goes on. */
  readonly memory?: string | undefined;
}

/** Failed calls reject with a sentence for a person. */
export interface GuestRunner {
  /** Why guests of this kind cannot run here and what to do, or null. */
  whyNot(): string | null;
  /** All guests of ours that are defined here. */
  list(): Promise<readonly LocalGuest[]>;
  usage(): Promise<readonly GuestUsage[]>;
  /** Resolves when it runs, to sentences about settings that have no effect here. */
  start(guest: GuestFile, options?: RunOptions): Promise<readonly string[]>;
  /** Rejects as `start` would, and changes nothing. The guest may run. */
  checkStart(guest: GuestFile): Promise<void>;
  /** The text of the file with which a running guest was started; null when that is not known. */
  startedFile(vmid: number): Promise<string | null>;
  /** Asks the guest to shut down, and does not wait for that. */
  shutdown(vmid: number): Promise<void>;
  /** Ends it at once, as if its power were cut. Does nothing when it does not run. */
  stop(vmid: number): Promise<void>;
  pause(vmid: number): Promise<void>;
  resume(vmid: number): Promise<void>;
  /** Removes its definition from this node. Its disks stay. */
  forget(vmid: number): Promise<void>;
}

export const withoutEffect = (ignored: string): string => `${ignored} has no effect here, but is kept in the file`;

type Runners = { readonly runners: Readonly<Record<GuestKind, GuestRunner>> };

export async function stateOf(
  { runners }: Runners,
  guest: Pick<GuestFile, 'kind' | 'vmid'>,
): Promise<LocalGuest['state']> {
  const runner = runners[guest.kind];
  return (runner.whyNot() === null ? await runner.list() : []).find(({ vmid }) => vmid === guest.vmid)?.state ?? 'off';
}

/** A paused guest counts too. */
export const runs = async (ports: Runners, guest: Pick<GuestFile, 'kind' | 'vmid'>): Promise<boolean> =>
  (await stateOf(ports, guest)) !== 'off';
