/** Describes a simulated machine to the modules and programs that run on it. */
import type { Cabling, Station } from '../cabling.ts';
import type { Endpoint } from '../packet-filter.ts';
import type { Disk } from './disk.ts';
import type { SimulatedProcess } from './process.ts';

export const CORES = 8;
export const MEMORY = 32 * 1024 ** 3;

export interface ProcessContext {
  readonly process: SimulatedProcess;
  readonly computer: Computer;
}

export interface StartOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly parent?: SimulatedProcess;
  /** Sets the date of an agent's process back by this many milliseconds. */
  readonly agoMs?: number;
}

/** A socket as ss(8) lists it. One without a peer listens, and one without a process is the kernel's. */
export interface ListedSocket {
  readonly protocol: 'tcp' | 'udp';
  readonly here: Endpoint;
  readonly there?: Endpoint;
  readonly process?: SimulatedProcess;
}

export interface Computer extends Station {
  readonly cabling: Cabling;
  readonly disk: Disk;
  /** Each process, with the uptime at which it began. */
  readonly processes: ReadonlyMap<SimulatedProcess, number>;
  readonly sockets: ReadonlySet<ListedSocket>;
  /** The Unix sockets that ssh forwards, each with the address of the other machine. */
  readonly forwards: Map<string, string>;
  /** Seconds since the machine has booted. */
  uptime(): number;
  /** The memory of all processes in bytes, and their processor time since the boot. */
  usage(): { readonly memory: number; readonly busyMs: number };
  /** Returns null while the machine is off, and when it has no such program. */
  start(command: readonly string[], options?: StartOptions): SimulatedProcess | null;
  /** Starts a process that runs no code. It stays until the caller or a signal ends it. */
  fork(argv: readonly string[], options?: StartOptions): SimulatedProcess;
  /** Runs a command as sshd does after a login from `client` at `address`. Returns null while the machine is off. */
  logIn(client: Endpoint, address: string, command: string): SimulatedProcess | null;
  /** Ends the agent's services in order, and then has the power cut and restored. */
  reboot(): void;
  /** Lists the socket until the returned function is called, or its process ends. */
  noteSocket(socket: ListedSocket): () => void;
}
