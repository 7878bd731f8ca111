/**
 * Real Debian hosts on this machine, for tests: systemd, sshd, and an apt that works.
 *
 *     const lab = await HostLab.up(3);           // seconds; the first time on a machine some minutes
 *     const [hp1, hp2, hp3] = lab.hosts;
 *     await hp1.run('systemctl is-active ssh');
 *     await hp2.cutPower(); await hp2.start(); await hp3.reboot();
 *     await lab.down();                          // happens by itself when the process ends
 *
 * Several labs can run at the same time without seeing each other. Needs root on Debian.
 */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { ensureKey, knownHostsLine } from '../../../electron/lab/keys.ts';
import { parseRuns, type Run } from '../run-log.ts';
import { baseRoot, debianOfRun, type Debian } from './base-root.ts';
import { MIRROR_PORT, serveMirror, type DebianMirror } from './debian-mirror.ts';
import { Host, type HostAccess } from './host.ts';
import { packageLayer } from './package-layer.ts';
import { Rack, SHARED_DIRECTORY } from './rack.ts';

/** False, or why this machine cannot have such hosts: the reason of a skip. */
export const whyNoHosts = (): string | false => {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'real hosts need root on Linux';
  return existsSync('/etc/debian_version') && existsSync('/usr/bin/apt-get') ? false : 'real hosts need Debian';
};

/** On every host. Guests and resources append their starts and stops to it, in the format of run-log.ts. */
export const RUN_LOG = `${SHARED_DIRECTORY.onHosts}/runs.log`;

const NEEDS = [
  { command: 'debootstrap', debianPackage: 'debootstrap' },
  { command: 'systemd-nspawn', debianPackage: 'systemd-container' },
  { command: 'ip', debianPackage: 'iproute2' },
  { command: 'ssh', debianPackage: 'openssh-client' },
] as const;

export class HostLab {
  readonly hosts: readonly Host[];
  /** Logs in as root on all hosts. */
  readonly identityFile: string;
  readonly knownHostsFile: string;
  readonly #rack: Rack;
  readonly #mirror: DebianMirror;
  readonly #layersOf: (host: Host) => readonly string[];
  readonly #runLog: string;

  private constructor(
    hosts: readonly Host[],
    access: HostAccess,
    rack: Rack,
    mirror: DebianMirror,
    layersOf: (host: Host) => readonly string[],
  ) {
    this.hosts = hosts;
    this.identityFile = access.identityFile;
    this.knownHostsFile = access.knownHostsFile;
    this.#rack = rack;
    this.#mirror = mirror;
    this.#layersOf = layersOf;
    this.#runLog = rack.path(RUN_LOG.replace(SHARED_DIRECTORY.onHosts, SHARED_DIRECTORY.inRack));
    writeFileSync(this.#runLog, '');
    for (const host of hosts) host.onPowerOff(() => appendFileSync(this.#runLog, `${Date.now()} off - ${host.name}\n`));
  }

  /** Builds the base system of all hosts unless it exists, and resolves to its directory. */
  static async prepare(say: (line: string) => void, debian = debianOfRun()): Promise<string> {
    const missing = await ensurePackages('real hosts', NEEDS, say);
    if (missing.length > 0) throw new Error(`real hosts need the packages ${missing.join(', ')}`);
    return baseRoot(debian, say);
  }

  /**
   * Boots hosts hp1, hp2 and so on: a number of them with the Debian of this run, or one for each release that is listed. They
   * resolve each other's names, and have these Debian packages beside the usual ones.
   */
  static async up(wanted: number | readonly Debian[], packages: readonly string[] = []): Promise<HostLab> {
    const lab = await HostLab.install(wanted, packages);
    try {
      await Promise.all(lab.hosts.map((host) => host.start()));
      return lab;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** Like `up`, but the hosts stay off. `overlaysOf` gives the directories that lie over a host's Debian, the uppermost first. */
  static async install(
    wanted: number | readonly Debian[],
    packages: readonly string[],
    overlaysOf: (host: Host) => readonly string[] = () => [],
  ): Promise<HostLab> {
    const say = console.log;
    const releases = typeof wanted === 'number' ? Array.from({ length: wanted }, debianOfRun) : wanted;
    const debianLayers = new Map<Debian, readonly string[]>();
    for (const debian of new Set(releases)) {
      const base = await HostLab.prepare(say, debian);
      debianLayers.set(debian, packages.length === 0 ? [base] : [await packageLayer(base, packages, say), base]);
    }
    const rack = await Rack.open();
    const identityFile = rack.path('/run/keys/id');
    const publicKey = await ensureKey(identityFile, 'hosts');
    const access = { identityFile, publicKey, knownHostsFile: rack.path('/run/keys/known_hosts') };
    const hosts = releases.map((debian, index) => new Host(rack, index + 1, debian, access));
    const mirror = await serveMirror(`${rack.network}.254`, MIRROR_PORT);
    const layersOf = (host: Host): string[] => [...overlaysOf(host), ...(debianLayers.get(host.debian) ?? [])];
    const lab = new HostLab(hosts, access, rack, mirror, layersOf);
    try {
      await writeFile(access.knownHostsFile, '');
      await Promise.all(hosts.map((host) => lab.reinstall(host)));
      return lab;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** Gives the host a fresh disk and a new host key, and leaves it off. `knownHostsFile` gets that key if `isHostKeyKnown`. */
  async reinstall(host: Host, { isHostKeyKnown = true } = {}): Promise<void> {
    await host.cutPower();
    const key = await this.#install(host);
    if (!isHostKeyKnown) return;
    const lines = readFileSync(this.knownHostsFile, 'utf8').split(/(?<=\n)/);
    const others = lines.filter((line) => !line.startsWith(`${host.name},`));
    writeFileSync(this.knownHostsFile, [...others, knownHostsLine([host.name, host.address], 22, key)].join(''));
  }

  #install(host: Host): Promise<string> {
    const names = this.hosts.map(({ name, address }) => `${address} ${name}.example.com ${name}`);
    const etcHosts = ['127.0.0.1 localhost', `${this.#rack.network}.254 mirror`, ...names, '::1 localhost', ''];
    return host.install(this.#layersOf(host), etcHosts.join('\n'));
  }

  /** When and where guests and resources ran, from their lines in `RUN_LOG`. A run also ends when its host goes off. */
  async readRuns(): Promise<Run[]> {
    return parseRuns(await readFile(this.#runLog, 'utf8'));
  }

  /** The command line that runs a program on the side of the switches, where the port of a NIC is named like net10-hp1. */
  onSwitches(line: readonly string[]): [string, ...string[]] {
    return this.#rack.inside(line);
  }

  /** Lets root of `from` log in to `to` by key, without questions. */
  async allowLogin(from: Host, to: Host): Promise<void> {
    const key = await from.run(
      'mkdir -p ~/.ssh; [ -f ~/.ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub',
    );
    await to.run(`echo '${key.trim()}' >> ~/.ssh/authorized_keys`);
    await from.run(`echo '${await readFile(this.knownHostsFile, 'utf8')}' > ~/.ssh/known_hosts`);
  }

  async down(): Promise<void> {
    // A connection that is never closed would keep the test's process alive.
    for (const host of this.hosts) host.isPowerCutSilent = false;
    await Promise.all(this.hosts.map((host) => host.cutPower()));
    this.#mirror.close();
    await this.#rack.close();
  }
}
