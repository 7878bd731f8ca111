/** A simulated machine that runs the agent's own program: it has a disk, a power switch, a firewall and processes. */
import { Console } from 'node:console';
import { randomUUID } from 'node:crypto';
import { posix } from 'node:path';
import { LEVELS } from '../../../agent/core/tool-output/vm-support.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { REBOOT_PROGRAM } from '../../../agent/os/reboot-program.ts';
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import { keyOf, MTU, PREFIX, type Accept, type Cabling, type Receive, type Station } from '../cabling.ts';
import { dateClassAt, type Clock } from '../clock.ts';
import { PacketFilter, type Endpoint } from '../packet-filter.ts';
import { Pipe, type Call } from '../programs/call.ts';
import { PROGRAMS, runCommand } from '../programs/list.ts';
import { newSshKey, NFS_PORT, SSH_PORT } from '../programs/network-tools.ts';
import { Connection } from './connection.ts';
import { Disk, imageBytes, newFileSystem } from './disk.ts';
import { moduleOf } from './modules.ts';
import type { Computer, ListedSocket, StartOptions } from './place.ts';
import { SimulatedProcess } from './process.ts';

/** The agent as build/demo.ts has bundled it. Each call is a new process, with variables of its own. */
export type AgentProgram = (
  globals: SimulatedProcess['timers'] & {
    readonly nodeModule: (name: string) => object;
    readonly process: SimulatedProcess;
    readonly console: Console;
    readonly Date: DateConstructor;
    readonly AbortSignal: SimulatedProcess['abortSignals'];
    readonly performance: Pick<Clock, 'now' | 'timeOrigin'>;
  },
) => Promise<void>;

/** The paths of the agent's files on every simulated machine. */
export const pathOf = (name: 'corosyncConf' | 'authkey' | 'fileSystemSocket'): string =>
  nodeLayout({})[name].replaceAll('\\', '/');

type Wiring = Pick<Station, 'id' | 'hostname' | 'addresses' | 'cards'>;

export interface MachinePlan extends Wiring {
  readonly agent: AgentProgram;
  readonly agentVersion: string;
  /** More files on its disk, by path. */
  readonly files: Readonly<Record<string, string | Buffer>>;
  /** Switches the machine off and on, at the end of a shutdown. */
  readonly powerCycle?: () => void;
}

/** The system itself uses so much of a machine. */
const SYSTEM_LOAD = { memory: 1024 ** 3, cores: 0.1 };

export class Machine implements Computer {
  readonly id: NodeId;
  readonly hostname: string;
  readonly addresses: readonly string[];
  readonly cards: readonly string[];
  readonly cabling: Cabling;
  readonly disk = new Disk();
  readonly filter = new PacketFilter();
  readonly receivers = new Map<string, Receive>();
  readonly servers = new Map<string, Accept>();
  readonly watchers: Station['watchers'] = new Set();
  readonly processes = new Map<SimulatedProcess, number>();
  readonly sockets = new Set<ListedSocket>();
  readonly forwards = new Map<string, string>();
  readonly #agent: AgentProgram;
  readonly #powerCycle: MachinePlan['powerCycle'];
  #supervisor: SimulatedProcess | null = null;
  #bootMs: number | null = null;
  #busy = { ms: 0, untilS: 0 };
  #lastPid = 100;

  constructor(cabling: Cabling, plan: MachinePlan) {
    [this.id, this.hostname, this.addresses, this.cards] = [plan.id, plan.hostname, plan.addresses, plan.cards];
    [this.#agent, this.cabling, this.#powerCycle] = [plan.agent, cabling, plan.powerCycle];
    this.disk.put({ ...systemFiles(plan), ...plan.files });
    for (const path of [...PROGRAMS.keys()].map((name) => `/usr/${name === 'libvirtd' ? 'sbin' : 'bin'}/${name}`)) {
      this.disk.put({ [path]: '' });
      this.disk.files.chmodSync(path, 0o755);
    }
    cabling.stations.push(this);
  }

  get isOn(): boolean {
    return this.#bootMs !== null;
  }

  uptime(): number {
    const { clock } = this.cabling;
    return (clock.now() + clock.skippedMs - (this.#bootMs ?? 0)) / 1000;
  }

  usage(): { readonly memory: number; readonly busyMs: number } {
    const loads = [SYSTEM_LOAD, ...[...this.processes.keys()].map(({ load }) => load)];
    const sum = (part: 'memory' | 'cores'): number => loads.reduce((all, load) => all + load[part], 0);
    const untilS = this.uptime();
    this.#busy = { ms: this.#busy.ms + (untilS - this.#busy.untilS) * 1000 * sum('cores'), untilS };
    return { memory: sum('memory'), busyMs: this.#busy.ms };
  }

  /** Starts sshd and the agent's supervisor, which starts the rest. */
  boot(): void {
    if (this.isOn) return;
    const { clock } = this.cabling;
    this.#bootMs = clock.now() + clock.skippedMs;
    this.#busy = { ms: 0, untilS: 0 };
    this.disk.boot();
    this.disk.put({
      '/proc/cpuinfo': `flags : ${LEVELS.get('x86-64-v3')?.join(' ')}\n`,
      '/proc/1/stat': `1 (init) S ${'0 '.repeat(19)}\n`,
      '/proc/sys/kernel/random/boot_id': `${randomUUID()}\n`,
    });
    const process = this.fork(['sshd']);
    this.noteSocket({ protocol: 'tcp', here: { address: '0.0.0.0', port: SSH_PORT }, process });
    for (const address of this.addresses) this.servers.set(keyOf({ address, port: SSH_PORT }), hangsUp(process));
    this.#supervisor = this.start([AGENT_PROGRAM, 'supervise']);
    this.#supervisor?.stderr.resume();
  }

  reboot(): void {
    this.#supervisor?.signal('SIGTERM');
    void this.#supervisor?.ended.then(() => this.isOn && this.#powerCycle?.());
  }

  /** All processes end at once, without a word to the other machines. The disk stays. */
  powerOff(): void {
    this.#bootMs = null;
    for (const process of this.processes.keys()) process.signal('SIGKILL');
    for (const kept of [this.servers, this.sockets, this.forwards]) kept.clear();
    this.filter.forget();
  }

  fork(argv: readonly string[], { env = {}, parent }: StartOptions = {}): SimulatedProcess {
    this.#lastPid += 1;
    const process = new SimulatedProcess(this.cabling.clock, this.#lastPid, argv, env);
    const folder = `/proc/${process.pid}`;
    const name = posix.basename(argv[0] ?? '');
    const ppid = parent?.pid ?? 1;
    this.disk.put({
      // Field 22 of proc_pid_stat(5) is the time of the start, in hundredths of a second.
      [`${folder}/stat`]: `${process.pid} (${name}) S ${ppid} ${'0 '.repeat(17)}${Math.floor(this.uptime() * 100)}\n`,
      [`${folder}/status`]: `PPid:\t${ppid}\nUid:\t0\n`,
      [`${folder}/comm`]: `${name}\n`,
      [`${folder}/cmdline`]: argv.join('\0'),
      [`${folder}/environ`]: Object.entries(env)
        .map(([key, value]) => `${key}=${value}\0`)
        .join(''),
    });
    this.processes.set(process, this.uptime());
    process.hold(() => {
      this.processes.delete(process);
      this.disk.files.rmSync(folder, { recursive: true, force: true });
    });
    return process;
  }

  start([name = '', ...args]: readonly string[], options: StartOptions = {}): SimulatedProcess | null {
    if (!this.isOn) return null;
    if (name !== AGENT_PROGRAM)
      return PROGRAMS.has(posix.basename(name)) ? this.#run([name, ...args], [name, ...args], options) : null;
    const process = this.fork(['node', name, ...args], options);
    const globals = {
      ...process.timers,
      process,
      nodeModule: (module: string): object => moduleOf({ process, computer: this }, module),
      console: new Console(process.stdout, process.stderr),
      Date: dateClassAt(() => Date.now() - (options.agoMs ?? 0)),
      performance: this.cabling.clock,
      AbortSignal: process.abortSignals,
    };
    process.timers.setImmediate(() => this.#agent(globals).catch((error: unknown) => process.crash(error)));
    return process;
  }

  logIn(client: Endpoint, address: string, command: string): SimulatedProcess | null {
    if (!this.isOn) return null;
    const env = { HOME: '/root', SSH_CONNECTION: `${client.address} ${client.port} ${address} ${SSH_PORT}` };
    const process = this.#run(['sshd'], ['sh', '-c', command], { env });
    this.noteSocket({ protocol: 'tcp', here: { address, port: SSH_PORT }, there: client, process });
    return process;
  }

  /** Connects to a Unix socket of this machine from outside. Returns null while nothing listens there. */
  connect(path: string): Connection | null {
    const served = this.servers.get(path)?.(null) ?? null;
    if (served === null) return null;
    const socket = new Connection(new SimulatedProcess(this.cabling.clock, 0, [], {}));
    socket.joinWith(served);
    return socket;
  }

  noteSocket(socket: ListedSocket): () => void {
    const list = (): void => {
      if (socket.protocol === 'tcp') this.disk.put({ '/proc/net/tcp': tcpTable(this.sockets) });
    };
    const unlist = (): void => {
      forget?.();
      this.sockets.delete(socket);
      list();
    };
    const forget = socket.process?.hold(unlist);
    this.sockets.add(socket);
    list();
    return unlist;
  }

  #run(argv: readonly string[], command: readonly string[], options: StartOptions): SimulatedProcess {
    const process = this.fork(argv, options);
    const stdin = new Pipe();
    process.stdin.on('data', stdin.write).once('end', stdin.end);
    const call: Call = {
      args: command,
      stdin,
      stdout: (data) => void process.stdout.write(data),
      stderr: (data) => void process.stderr.write(data),
      env: process.env,
      cwd: options.cwd ?? '/',
      umask: 0o022,
      computer: this,
      process,
      run: runCommand,
    };
    process.timers.setImmediate(() => runCommand(call).then(process.exit));
    return process;
  }
}

/** A port that only shows that it is open. Logins and mounts take other ways. */
const hangsUp =
  (process: SimulatedProcess): Accept =>
  () =>
    new Connection(process).resume();

/** Adds an NFS server that is always on. Returns the files of each of its exports. */
export function addFileServer(
  cabling: Cabling,
  wiring: Wiring,
  folders: readonly string[],
): Required<Station>['exports'] {
  const exports = new Map(folders.map((folder) => [folder, newFileSystem()]));
  const accept = hangsUp(new SimulatedProcess(cabling.clock, 1, [], {}));
  const servers = new Map(wiring.addresses.map((address) => [keyOf({ address, port: NFS_PORT }), accept]));
  const filter = new PacketFilter();
  cabling.stations.push({ ...wiring, isOn: true, receivers: new Map(), watchers: new Set(), servers, filter, exports });
  return exports;
}

/** The open connections as /proc/net/tcp has them (the kernel's Documentation/networking/proc_net_tcp.rst). */
function tcpTable(sockets: ReadonlySet<ListedSocket>): string {
  const hex = ({ address, port }: Endpoint): string =>
    `${Buffer.from(address.split('.').map(Number)).reverse().toString('hex')}:${port.toString(16).padStart(4, '0')}`;
  return [...sockets]
    .map(({ here, there }, index) => (there ? `${index}: ${hex(here)} ${hex(there)} 01\n`.toUpperCase() : ''))
    .join('');
}

/** The size of the variables of UEFI in Debian's ovmf. */
const FIRMWARE_BYTES = 540_672;

/** The files by which the agent learns what its machine has. A card whose name begins with "vmbr" is a bridge for guests. */
function systemFiles({ addresses, agentVersion, cards, hostname }: MachinePlan): MachinePlan['files'] {
  const ofCards = cards.flatMap((card): [string, string][] => [
    [`/sys/class/net/${card}/mtu`, `${MTU}\n`],
    [`/sys/class/net/${card}/${card.startsWith('vmbr') ? 'bridge/vlan_filtering' : 'device/enable'}`, '1\n'],
  ]);
  const firmware = ['CODE_4M', 'CODE_4M.secboot', 'VARS_4M', 'VARS_4M.ms'].map((name): [string, Buffer] => [
    `/usr/share/OVMF/OVMF_${name}.fd`,
    imageBytes({ format: 'raw', size: FIRMWARE_BYTES, allocated: FIRMWARE_BYTES }),
  ]);
  return {
    ...Object.fromEntries(ofCards),
    ...Object.fromEntries(firmware),
    [AGENT_PROGRAM]: '',
    [`${posix.dirname(AGENT_PROGRAM)}/manifest.json`]: JSON.stringify({ version: agentVersion }),
    [REBOOT_PROGRAM]: '',
    '/dev/fuse': '',
    '/dev/kvm': '',
    '/etc/hostname': `${hostname}\n`,
    '/etc/os-release': 'PRETTY_NAME="Simulated machine"\nID=simulated\nVERSION_ID=1\n',
    '/etc/passwd': 'root:x:0:0:root:/root:/bin/sh\n',
    '/etc/network/interfaces': cards
      .map((card, index) => `auto ${card}\niface ${card} inet static\n\taddress ${addresses[index]}/${PREFIX}\n`)
      .join('\n'),
    '/etc/ssh/ssh_host_ed25519_key.pub': newSshKey(),
    '/sys/fs/cgroup/cgroup.controllers': 'cpu memory\n',
    '/usr/bin/lxcfs': '',
    '/usr/sbin/mount.nfs': '',
    '/var/lib/lxcfs/proc/meminfo': '',
  };
}
