/**
 * Hosts without our agent: namespaces with a real sshd and a real Corosync, which starts as Debian starts it without
 * systemd. The tests of adopted clusters use them.
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { newConf, setValue } from '../../agent/core/conf/index.ts';
import type { HostAddress } from '../../electron/host/api.ts';
import { namespaceLab } from '../../electron/lab/namespace/namespace-lab.ts';
import { freeSubnet, processesIn, removeNetwork, nodeNamespace } from '../../electron/lab/namespace/network.ts';
import { must, run, type Ran } from '../../electron/lab/run.ts';
import { claimDirectory, type LabPaths, type LabState, type NodeState } from '../../electron/lab/state.ts';

export class CorosyncHosts {
  readonly paths: LabPaths;
  readonly #directory: string;
  #state: LabState;

  private constructor(directory: string, paths: LabPaths, state: LabState) {
    this.#directory = directory;
    this.paths = paths;
    this.#state = state;
  }

  /** Boots hosts of these names, each with sshd and nothing else. */
  static async make(names: readonly string[]): Promise<CorosyncHosts> {
    const directory = mkdtempSync(join(tmpdir(), 'ringmaster-adopt-'));
    const paths = await claimDirectory(directory);
    const network = await freeSubnet(paths.id);
    const nodes = names.map((name, index) => ({ name, free: false, address: `${network}.${index + 1}`, group: 0 }));
    const state: LabState = {
      version: 1,
      id: paths.id,
      kind: 'namespaces',
      engine: 'corosync',
      network,
      port: 22,
      daemon: [],
      nodes,
    };
    const made = new CorosyncHosts(directory, paths, state);
    try {
      await namespaceLab.prepare(paths, state);
      for (const node of nodes) {
        const etc = join(paths.node(node.name), 'etc');
        mkdirSync(join(etc, 'init.d'), { recursive: true });
        copyFileSync('/etc/init.d/corosync', join(etc, 'init.d/corosync'));
        chmodSync(join(etc, 'init.d/corosync'), 0o755);
        mkdirSync(join(etc, 'rc2.d'));
        symlinkSync('../init.d/corosync', join(etc, 'rc2.d/S02corosync'));
        mkdirSync(join(paths.node(node.name), 'var/log/corosync'), { recursive: true });
        await namespaceLab.boot(paths, state, node);
      }
      return made;
    } catch (error) {
      await made.remove();
      throw error;
    }
  }

  node(name: string): NodeState {
    const found = this.#state.nodes.find((node) => node.name === name);
    if (found === undefined) throw new RangeError(`there is no host ${name}`);
    return found;
  }

  address(name: string): string {
    return this.node(name).address;
  }

  /** The input of a user who adds the host in the app. */
  host(name: string): HostAddress {
    return { name, address: this.address(name), port: 22, user: 'root', identityFile: this.paths.clientKey };
  }

  /**
   * Returns the path of a host's file on this machine. Works for /etc, /var, /root and /usr/local, which each host has to
   * itself.
   */
  path(name: string, file: string): string {
    return join(this.paths.node(name), file);
  }

  async on(name: string, script: string): Promise<Ran> {
    const { program, args } = namespaceLab.enter(this.paths, this.#state, this.node(name), ['sh', '-c', script]);
    return run(program, args);
  }

  /** Rejects when the script fails. */
  async run(name: string, script: string): Promise<string> {
    const { program, args } = namespaceLab.enter(this.paths, this.#state, this.node(name), ['sh', '-c', script]);
    return must(program, args);
  }

  /** A corosync.conf for these hosts. `more` are nodes that do not exist: addresses by name. */
  conf(
    clusterName: string,
    names: readonly string[],
    token: number,
    more: Readonly<Record<string, string>> = {},
  ): string {
    const addresses = [...names.map((name) => [name, this.address(name)] as const), ...Object.entries(more)];
    const nodes = addresses.map(([name, address], index) => {
      return { name, nodeId: index + 1, votes: 1, addresses: [{ link: 0, address }] };
    });
    return setValue(newConf({ clusterName, transport: 'knet', nodes, secauth: 'on' }), 'totem', 'token', String(token));
  }

  /** Starts Corosync with this file and a new key. */
  async startCorosync(names: readonly string[], conf: string): Promise<void> {
    const authkey = randomBytes(256);
    for (const name of names) {
      mkdirSync(this.path(name, 'etc/corosync'), { recursive: true });
      writeFileSync(this.path(name, 'etc/corosync/corosync.conf'), conf);
      writeFileSync(this.path(name, 'etc/corosync/authkey'), authkey, { mode: 0o400 });
    }
    await Promise.all(names.map((name) => this.run(name, 'service corosync start')));
  }

  /** Cuts these hosts off from the others, not from each other. This machine still reaches all of them. */
  async cut(names: readonly string[]): Promise<void> {
    const nodes = this.#state.nodes.map((node) => ({ ...node, group: names.includes(node.name) ? 1 : 0 }));
    this.#state = { ...this.#state, nodes };
    await namespaceLab.partition?.(this.#state);
  }

  /** Ends all processes of these hosts at once. */
  async cutPower(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => namespaceLab.end(this.paths, this.node(name))));
  }

  /** Boots them again, and runs the start scripts in /etc/rc2.d, as Debian does without systemd. */
  async boot(names: readonly string[]): Promise<void> {
    await Promise.all(
      names.map(async (name) => {
        await namespaceLab.boot(this.paths, this.#state, this.node(name));
        await this.run(name, 'for one in /etc/rc2.d/S*; do "$one" start >/dev/null 2>&1 </dev/null; done');
      }),
    );
  }

  async remove(): Promise<void> {
    for (const node of this.#state.nodes) {
      await namespaceLab.end(this.paths, node).catch(() => undefined);
      for (const pid of await processesIn(nodeNamespace(this.#state.id, node.name))) {
        try {
          process.kill(pid, 'SIGKILL');
        } catch {
          // It has ended meanwhile.
        }
      }
    }
    await removeNetwork(this.#state.id);
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
