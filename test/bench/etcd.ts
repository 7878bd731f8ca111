/**
 * Runs three etcd members on the nodes of a bench lab. etcd makes the same promise as we do: an answer means that a majority
 * has the change on disk. So both are measured in turn on the same disk, network and cores.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { enterNode } from '../../electron/lab/open.ts';
import { labPaths } from '../../electron/lab/state.ts';
import type { BenchLab } from './bench-lab.ts';
import type { EtcdWork } from './etcd-work.ts';
import type { Rates } from './rates.ts';

/** The folder into which etcd is installed, because Debian 12 has no current version. */
const INSTALLED = '/var/cache/ringmaster/etcd';
const INSTALL = `micromamba create -y -p ${INSTALLED} -c conda-forge etcd`;

const isProgram = (path: string): boolean => spawnSync(path, ['--version'], { stdio: 'ignore' }).status === 0;

/** The program, or the sentence that says how to get it. */
export function findEtcd(): { readonly program: string } | { readonly missing: string } {
  const installed = `${INSTALLED}/bin/etcd`;
  const program = [process.env['ETCD'], 'etcd', installed].find((path) => path !== undefined && isProgram(path));
  if (program !== undefined) {
    const path = program.includes('/') ? program : spawnSync('which', [program], { encoding: 'utf8' }).stdout.trim();
    return { program: path };
  }
  if (!isProgram('micromamba')) return { missing: 'etcd is not installed. Set ETCD to the path of the program.' };
  console.log(`installing etcd: ${INSTALL}`);
  const [command = '', ...args] = INSTALL.split(' ');
  const made = spawnSync(command, args, { encoding: 'utf8' });
  return made.status === 0 && existsSync(installed)
    ? { program: installed }
    : { missing: `etcd could not be installed: ${made.stderr.trim().split('\n').at(-1) ?? ''}` };
}

const CLIENTS = 2379;
const MEMBERS = 2380;

export class EtcdPeer {
  readonly #lab: BenchLab;
  readonly #members: ChildProcess[] = [];

  constructor(lab: BenchLab) {
    this.#lab = lab;
  }

  async up(program: string): Promise<void> {
    const addresses = await Promise.all(
      this.#lab.names.map(async (name) => {
        const shown = await this.#lab.shell(name, 'ip -o -4 address show dev eth0');
        return /inet ([\d.]+)/.exec(shown)?.[1] ?? '';
      }),
    );
    const peers = addresses.map((address, index) => `m${index}=http://${address}:${MEMBERS}`).join(',');
    for (const [index, name] of this.#lab.names.entries()) {
      const home = join(labPaths(this.#lab.directory).node(name), 'root/bench');
      mkdirSync(home, { recursive: true });
      copyFileSync(program, join(home, 'etcd'));
      const url = (port: number): string => `http://${addresses[index] ?? ''}:${port}`;
      const options = {
        name: `m${index}`,
        'data-dir': '/var/lib/etcd',
        'log-level': 'error',
        'initial-cluster': peers,
        'listen-peer-urls': url(MEMBERS),
        'initial-advertise-peer-urls': url(MEMBERS),
        'listen-client-urls': url(CLIENTS),
        'advertise-client-urls': url(CLIENTS),
      };
      const words = Object.entries(options).flatMap(([option, value]) => [`--${option}`, value]);
      const { args, cwd, env, program: enter } = enterNode(this.#lab.directory, name, ['/root/bench/etcd', ...words]);
      this.#members.push(spawn(enter, args, { env, cwd, stdio: 'ignore' }));
    }
    await this.work({ kind: 'overwrite', writers: 1, size: 200, warmMs: 1_000, forMs: 500 });
  }

  /** Runs etcd-work.ts on the first node, which has a member of its own, as it has a mount of its own. */
  work(work: EtcdWork): Promise<Rates> {
    return this.#lab.run<Rates>(this.#lab.names[0] ?? '', 'etcd-work', JSON.stringify(work));
  }

  async down(): Promise<void> {
    for (const name of this.#lab.names) {
      await this.#lab.shell(name, 'pkill -x etcd; true').catch(() => undefined);
      rmSync(join(labPaths(this.#lab.directory).node(name), 'root/bench/etcd'), { force: true });
    }
    for (const member of this.#members) member.kill();
  }
}
