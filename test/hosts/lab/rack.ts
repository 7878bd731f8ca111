/**
 * The disks and the network switches of one lab's hosts, in a mount namespace and a network namespace. Both belong to a
 * small process, the keeper, which ends when the test ends in any way; the kernel then removes them.
 *
 *   this machine                    rack
 *   rmh<id> (.254) ---------------- uplink | switch | host0-hp1 -- host0 of hp1 (.1)
 *                                            net10  | net10-hp1 -- net10 of hp1 (10.10.10.1)
 *                                            net20  | net20-hp1 -- net20 of hp1 (10.10.20.1)
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { SYSTEM_PATH } from '../../../agent/os/run-program.ts';
import { withLock } from '../../../electron/lab/lock.ts';
import { freeSubnet } from '../../../electron/lab/namespace/network.ts';
import { must } from '../../../electron/lab/run.ts';

/**
 * The networks that only hosts reach, by the names of their switches and interfaces. They have the same addresses in every
 * lab, those of the Proxmox VE manual.
 */
export const PRIVATE_NETWORKS = { net10: '10.10.10', net20: '10.10.20' } as const;

/** A directory that all hosts of a lab have in common, and that outlasts their power cuts. */
export const SHARED_DIRECTORY = { inRack: '/run/shared', onHosts: '/var/log/shared' } as const;

/**
 * The keeper's script. /run is in memory and private to the lab: it has the disks, and the locks of systemd-nspawn, so that
 * two labs can have hosts of the same names. `cat` returns when the test has ended. The loop then removes the control
 * groups, which outlive the namespaces; it repeats because hosts take a moment to end.
 */
const SCRIPT = `
mount -t tmpfs -o mode=755,size=75% rack /run && mkdir ${SHARED_DIRECTORY.inRack} &&
ip link add switch type bridge stp_state 0 forward_delay 0 mcast_snooping 0 &&
ip link set lo up && ip link set switch up &&
for network in ${Object.keys(PRIVATE_NETWORKS).join(' ')}; do
  ip link add $network type bridge stp_state 0 forward_delay 0 mcast_snooping 0 && ip link set $network up || exit 1
done && echo ready || exit 1
cat
for second in $(seq 60); do
  left=
  for cgroup; do
    find "$cgroup" -depth -type d -exec rmdir {} \\; 2>/dev/null
    [ -d "$cgroup" ] && left=yes
  done
  [ -n "$left" ] || exit 0
  sleep 0.5
done
`;

export class Rack {
  /** The first three numbers of the hosts' addresses. */
  readonly network: string;
  /** The lab's directory in each hierarchy of control groups. */
  readonly cgroups: readonly string[];
  readonly #keeper: ChildProcess;

  private constructor(keeper: ChildProcess, network: string, cgroups: readonly string[]) {
    this.#keeper = keeper;
    this.network = network;
    this.cgroups = cgroups;
  }

  static async open(): Promise<Rack> {
    const id = randomBytes(3).toString('hex');
    const cgroups = (await cgroupRoots()).map((root) => `${root}/ringmaster-hosts-${id}`);
    // In its own process group, so that it can still clean up when the test's group is killed.
    const keeper = spawn(
      'unshare',
      ['--mount', '--net', '--propagation', 'slave', 'sh', '-c', SCRIPT, 'sh', ...cgroups],
      {
        detached: true,
        stdio: ['pipe', 'pipe', 'pipe'],
        env: { PATH: SYSTEM_PATH },
      },
    );
    let said = '';
    keeper.stderr.setEncoding('utf8').on('data', (text: string) => (said += text));
    const begun = await Promise.race([once(keeper.stdout, 'data'), once(keeper, 'close')]);
    if (!String(begun[0]).startsWith('ready')) throw new Error(`no namespaces for hosts on this machine: ${said}`);
    // Lets the test process end without close().
    keeper.unref();
    for (const stream of [keeper.stdin, keeper.stdout, keeper.stderr]) if (stream instanceof Socket) stream.unref();
    // The lock keeps two labs from choosing the same free network.
    const network = await withLock(
      'hosts-network',
      'takes a network',
      () => undefined,
      async () => {
        const free = await freeSubnet(id);
        await must('ip', [
          'link',
          'add',
          `rmh${id}`,
          'type',
          'veth',
          'peer',
          'name',
          'uplink',
          'netns',
          `${keeper.pid}`,
        ]);
        await must('ip', ['address', 'add', `${free}.254/24`, 'dev', `rmh${id}`]);
        return free;
      },
    );
    const rack = new Rack(keeper, network, cgroups);
    await must('ip', ['link', 'set', `rmh${id}`, 'up']);
    await rack.run('ip link set uplink master switch up');
    return rack;
  }

  /** The command line that runs a program in the rack's namespaces. */
  inside(line: readonly string[]): [string, ...string[]] {
    return ['nsenter', `--target=${this.#keeper.pid}`, '--mount', '--net', '--', ...line];
  }

  /** Runs a shell script in the rack's namespaces. It must succeed. */
  run(script: string): Promise<string> {
    const [program, ...args] = this.inside(['sh', '-ec', script]);
    return must(program, args);
  }

  /** The path by which this process reaches a directory of the rack. */
  path(directory: string): string {
    return `/proc/${this.#keeper.pid}/root${directory}`;
  }

  /** Removes everything. The hosts must have ended. */
  async close(): Promise<void> {
    if (this.#keeper.exitCode !== null) return;
    this.#keeper.ref();
    const ended = once(this.#keeper, 'exit');
    this.#keeper.stdin?.end();
    await ended;
  }
}

/** The mount points of control groups: one place in version 2, one for each controller in version 1 (cgroups(7)). */
async function cgroupRoots(): Promise<string[]> {
  const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n').map((line) => line.split(' '));
  return mounts.flatMap(([, at = '', type]) => (type === 'cgroup' || type === 'cgroup2' ? [at] : []));
}
