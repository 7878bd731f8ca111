/**
 * A Debian host with systemd as its first process (systemd-nspawn), reached over SSH. Its other interfaces are in the
 * networks 10.10.10.0/24 and 10.10.20.0/24, which only hosts reach.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { SYSTEM_PATH } from '../../../agent/os/run-program.ts';
import { until } from '../../../agent/os/wait.ts';
import { newKeyPair } from '../../../electron/lab/keys.ts';
import { run, type Ran } from '../../../electron/lab/run.ts';
import type { Debian } from './base-root.ts';
import { endsWithUs, IN_OWN_NAMESPACES } from './ends-with-us.ts';
import { PRIVATE_NETWORKS, SHARED_DIRECTORY, type Rack } from './rack.ts';

/** From power on until SSH answers, on a busy machine. */
const BOOT_MS = 60_000;
/** The exit code of systemd-nspawn when the host reboots (`--keep-unit`). */
const REBOOT = 133;
const AUTHORIZED_KEYS = '/root/.ssh/authorized_keys';

/** The switch of each NIC. */
const SWITCHES = { host0: 'switch', net10: 'net10', net20: 'net20' } as const;

/** Moves itself into the host's control groups, then runs the host. Killing this script is a power cut. */
const BOOT = `
name=$1 disk=/run/hosts/$1; shift
for cgroup; do
  mkdir -p "$cgroup/$name"
  for set in cpus mems; do
    [ ! -f "$cgroup/cpuset.$set" ] || for at in "$cgroup" "$cgroup/$name"; do cat "$at/../cpuset.$set" > "$at/cpuset.$set"; done
  done
  echo 0 > "$cgroup/$name/cgroup.procs"
done
extra=
for pair in ${Object.entries(SWITCHES)
  .map((pair) => pair.join(':'))
  .join(' ')}; do
  nic=\${pair%:*}
  # The kernel removes the network interfaces of the former host with a delay.
  ip link delete "$nic-$name" 2>/dev/null
  extra="$extra --network-veth-extra=$nic-$name:$nic"
  plug="master \${pair#*:}"
  [ ! -e "$disk/unplugged-$nic" ] || plug=nomaster
  # systemd-nspawn creates the interface.
  (for try in $(seq 300); do ip link set "$nic-$name" $plug up 2>/dev/null && exit; sleep 0.1; done) &
done
systemd-nspawn --quiet --directory="$disk/root" --machine="$name" --boot --register=no --keep-unit $extra \\
  --bind=/dev/fuse --bind=${SHARED_DIRECTORY.inRack}:${SHARED_DIRECTORY.onHosts} --capability=all --resolv-conf=off --timezone=off --link-journal=no \\
  --console=read-only >> "$disk/console" 2>&1 < /dev/null
exit $?
`;

/** Disables units without updating their SysV links, which systemd ignores. That update reloads systemd twice for each unit. */
export const DISABLE = 'SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet disable';

/** Returns the host's init, which descends from this process; null before it has started and after it has ended. */
function findInit(pid: string): string | null {
  try {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8') === 'systemd\n') return pid;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    return children.map(findInit).find((init) => init !== null) ?? null;
  } catch {
    return null;
  }
}

export interface HostAccess {
  readonly identityFile: string;
  readonly publicKey: string;
  readonly knownHostsFile: string;
}

export class Host {
  readonly name: string;
  readonly address: string;
  /** The last part of its address in every network. */
  readonly number: number;
  readonly debian: Debian;
  /** If set, a power cut closes no TCP connection, as on a real server. Otherwise the peers learn of it at once. */
  isPowerCutSilent = false;
  readonly #rack: Rack;
  readonly #access: HostAccess;
  readonly #powerOffListeners: (() => void)[] = [];
  #machine: ChildProcess | null = null;

  constructor(rack: Rack, number: number, debian: Debian, access: HostAccess) {
    this.number = number;
    this.debian = debian;
    this.name = `hp${number}`;
    this.address = `${rack.network}.${number}`;
    this.#rack = rack;
    this.#access = access;
  }

  /** Gives the host a disk with a fresh Debian, of these layers, the uppermost first. Resolves to the public key of its SSH server. */
  async install(layers: readonly string[], etcHosts: string): Promise<string> {
    const disk = `/run/hosts/${this.name}`;
    await this.#rack.run(`
      [ ! -d ${disk}/root ] || { umount --lazy ${disk}/root; rm -rf ${disk}/upper ${disk}/work; }
      mkdir -p ${disk}/upper ${disk}/work ${disk}/root
      mount -t overlay overlay -o lowerdir=${layers.join(':')},upperdir=${disk}/upper,workdir=${disk}/work ${disk}/root
      od -An -N16 -tx1 /dev/urandom | tr -d ' \\n' > ${disk}/root/etc/machine-id
      echo >> ${disk}/root/etc/machine-id`);
    const root = this.path('');
    const key = newKeyPair(this.name);
    const network = `[Match]\nName=host0\n\n[Network]\nAddress=${this.address}/24\nGateway=${this.#rack.network}.254\n`;
    await writeFile(join(root, 'etc/hostname'), `${this.name}\n`);
    await writeFile(join(root, 'etc/hosts'), etcHosts);
    // debootstrap copies this machine's name server, which hosts cannot reach. Each lookup would wait 10 s for it.
    await writeFile(join(root, 'etc/resolv.conf'), '');
    await writeFile(join(root, 'etc/systemd/network/10-host0.network'), network);
    for (const [name, numbers] of Object.entries(PRIVATE_NETWORKS)) {
      const settings = `[Match]\nName=${name}\n\n[Network]\nAddress=${numbers}.${this.number}/24\n`;
      await writeFile(join(root, `etc/systemd/network/20-${name}.network`), settings);
    }
    await writeFile(join(root, 'etc/ssh/ssh_host_ed25519_key'), key.private, { mode: 0o600 });
    await writeFile(join(root, 'etc/ssh/ssh_host_ed25519_key.pub'), `${key.public.trim()}\n`);
    await mkdir(join(root, 'root/.ssh'), { recursive: true, mode: 0o700 });
    await writeFile(join(root, AUTHORIZED_KEYS), `${this.#access.publicKey}\n`, { mode: 0o600 });
    return key.public;
  }

  /** Gives a directory a small disk of its own, which a test may fill. It keeps its files across boots. The host must be off. */
  async addDisk(directory: string, megabytes: number): Promise<void> {
    const path = `/run/hosts/${this.name}/root${directory}`;
    await this.#rack.run(`mkdir -p ${path}; mount -t tmpfs -o mode=755,size=${megabytes}m small-disk ${path}`);
  }

  /** The path by which this process reaches a file on the host's disk, also while the host is off. */
  path(file: string): string {
    return this.#rack.path(`/run/hosts/${this.name}/root${file}`);
  }

  get isOn(): boolean {
    return this.#machine !== null;
  }

  /** Calls the listener at each power cut, shutdown and reboot, before the next boot. */
  onPowerOff(listener: () => void): void {
    this.#powerOffListeners.push(listener);
  }

  /** Switches the host on. Resolves when root can log in over SSH. */
  async start(): Promise<void> {
    this.powerOn();
    // On Proxmox VE the keys appear with /etc/pve, and sshd would ban this machine for the logins that fail until then.
    const hasKeys = async (): Promise<boolean> =>
      lstatSync(this.path(AUTHORIZED_KEYS), { throwIfNoEntry: false })?.isSymbolicLink() !== true ||
      (await this.attemptOnConsole(`test -e ${AUTHORIZED_KEYS}`)).code === 0;
    const isUp = async (): Promise<boolean> => (await hasKeys()) && (await this.attempt('true')).code === 0;
    const up = await until(async () => this.#machine === null || isUp(), BOOT_MS, 200);
    if (up && this.#machine !== null) return;
    const console = await readFile(this.#rack.path(`/run/hosts/${this.name}/console`), 'utf8').catch(() => '');
    throw new Error(`${this.name} did not start. Its console: ${console.slice(-2000)}`);
  }

  /** Switches the host on, and does not wait for it. */
  powerOn(): void {
    if (this.#machine !== null) return;
    const [program, ...args] = endsWithUs(
      this.#rack.inside([
        // All processes of the host are in one namespace, so that they end at the same moment, as in a power cut.
        ...IN_OWN_NAMESPACES,
        // Its uptime begins now (time_namespaces(7)).
        '--time',
        `--boottime=-${Math.floor(uptime())}`,
        `--monotonic=-${process.hrtime()[0]}`,
        'sh',
        '-c',
        BOOT,
        'sh',
        this.name,
        ...this.#rack.cgroups,
      ]),
    );
    // systemd 258 and later need cgroups version 2, also where this machine has version 1.
    const hierarchy = this.debian === 'testing' && { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' };
    const machine = spawn(program, args, { stdio: 'ignore', env: { PATH: SYSTEM_PATH, ...hierarchy } });
    // Lets the test process end without switching the host off.
    machine.unref();
    this.#machine = machine;
    machine.once('exit', (code) => {
      this.#machine = null;
      for (const listener of this.#powerOffListeners) listener();
      if (code === REBOOT) this.powerOn();
    });
  }

  /** Ends all processes of the host at once. */
  async cutPower(): Promise<void> {
    if (this.#machine !== null && this.isPowerCutSilent) {
      const unplug = Object.keys(SWITCHES).map((nic) => `ip link set ${nic}-${this.name} nomaster || :`);
      await this.#rack.run(unplug.join('\n'));
    }
    if (this.#machine === null) return;
    const off = this.#off(this.#machine);
    this.#machine.kill('SIGKILL');
    await off;
  }

  /** Reboots by systemd. Resolves when the host is up again. */
  async reboot(): Promise<void> {
    if (this.#machine === null) throw new Error(`${this.name} is off`);
    const off = this.#off(this.#machine);
    await this.attempt('systemctl reboot');
    await off;
    await this.start();
  }

  async #off(machine: ChildProcess): Promise<void> {
    machine.ref();
    await once(machine, 'exit');
  }

  /** Connects a NIC to its switch, or disconnects it. The NIC keeps its carrier, and the setting lasts across boots. */
  async setLink(nic: keyof typeof SWITCHES, isConnected: boolean): Promise<void> {
    const marker = `/run/hosts/${this.name}/unplugged-${nic}`;
    await this.#rack.run(isConnected ? `rm -f ${marker}` : `touch ${marker}`);
    if (this.isOn)
      await this.#rack.run(`ip link set ${nic}-${this.name} ${isConnected ? `master ${SWITCHES[nic]}` : 'nomaster'}`);
  }

  /** The command line that runs a shell script on the host as root. */
  command(script: string): [string, ...string[]] {
    const { identityFile, knownHostsFile } = this.#access;
    const options = [
      // The usual key exchange, sntrup761, takes 0.1 s of processor time for each command.
      'KexAlgorithms=curve25519-sha256',
      'IdentitiesOnly=yes',
      'BatchMode=yes',
      'LogLevel=ERROR',
      'ConnectTimeout=5',
      'ServerAliveInterval=5',
      'GlobalKnownHostsFile=/dev/null',
      `UserKnownHostsFile=${knownHostsFile}`,
    ];
    return [
      ...(['ssh', '-F', 'none', '-i', identityFile] as const),
      ...options.flatMap((one) => ['-o', one]),
      `root@${this.address}`,
      script,
    ];
  }

  /** Runs a shell script as root. The code is 255 when SSH itself fails. */
  attempt(script: string): Promise<Ran> {
    const [program, ...args] = this.command(script);
    return run(program, args);
  }

  /** Runs a shell script that must succeed, and resolves to its output. */
  async run(script: string): Promise<string> {
    return this.#outputOf(script, await this.attempt(script));
  }

  /** Like `attempt`, but needs neither the network nor a login, and costs less. The code is 255 when the host is off. */
  async attemptOnConsole(script: string): Promise<Ran> {
    const init = this.#machine === null ? null : findInit(`${this.#machine.pid}`);
    if (init === null) return { code: 255, stdout: '', stderr: 'the host is not running' };
    const shell = ['env', '-i', '--chdir=/root', 'HOME=/root', `PATH=${SYSTEM_PATH}`, 'bash', '-c', script];
    return run('nsenter', [`--target=${init}`, '--all', ...shell]);
  }

  async runOnConsole(script: string): Promise<string> {
    return this.#outputOf(script, await this.attemptOnConsole(script));
  }

  #outputOf(script: string, { code, stdout, stderr }: Ran): string {
    if (code !== 0) throw new Error(`${this.name}: "${script}" ended with ${code}: ${stdout}${stderr}`);
    return stdout;
  }
}
