/**
 * The Proxmox VE cluster "virt" on hosts with systemd, with HA, watchdogs and guests. It is a copy of one that `pvecm` has formed.
 *
 *     const cluster = await PveCluster.up();
 *     const [hp1, hp2] = cluster.nodes;
 *     await cluster.addGuests([{ vmid: 100, node: hp2, isHa: true }]);
 *     await hp2.cutPower();
 *     findDoubleStarts(await cluster.lab.readRuns());
 *     await cluster.down();
 *
 * programs.ts chooses between the real programs and the stand-ins. Root's SSH keys are in /etc/pve, so only `runOnConsole` and the
 * password work while pmxcfs is down. A power cut closes no connection.
 */
import assert from 'node:assert/strict';
import { until } from '../../../agent/os/wait.ts';
import { must } from '../../../electron/lab/run.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { bootCopy, ensureFormedCopy } from './formed-copy.ts';
import { installProxmox } from './installation.ts';
import { readLogs, waitUntilWritable } from './node-state.ts';
import { choosePrograms, type Programs, type Release } from './programs.ts';
import { Watchdogs, type WatchdogReset } from './watchdogs.ts';

/** A new master may have to wait two minutes for the lock of a dead one, and as long again to fence a node. */
const HA_MS = 300_000;

export interface PveOptions {
  /** hp1, hp2 and so on. With 0 there is no cluster. */
  readonly nodeCount?: number;
  /** Standalone Proxmox VE hosts, which follow the nodes. */
  readonly spareCount?: number;
  /** The last host runs corosync-qnetd. The cluster does not use it at first. */
  readonly hasQnetd?: boolean;
  /** Link 0 has the hosts' own addresses, and link 1 is on net10. */
  readonly hasSecondLink?: boolean;
  readonly release?: Release;
  /**
   * The HA stand-ins work every 2 s instead of every 10 s. Locks, fencing and watchdogs keep their times, and the real programs are
   * not affected. Not for a test that measures HA, or that acts while a request is queued.
   */
  readonly hasShortHaRounds?: boolean;
}

export interface Guest {
  readonly vmid: number;
  readonly node: Host;
  /** A guest without HA starts at boot. */
  readonly isHa: boolean;
}

/** The part of /etc/pve/ha/manager_status that tests read. */
export interface ManagerStatus {
  readonly master_node?: string;
  readonly service_status?: Readonly<
    Record<string, { readonly state: string; readonly node: string; readonly running?: 1 }>
  >;
}

export class PveCluster {
  readonly lab: HostLab;
  /** The nodes at the start. */
  readonly members: readonly Host[];
  readonly spares: readonly Host[];
  readonly #programs: Programs;
  readonly #watchdogs: Watchdogs;

  private constructor(lab: HostLab, programs: Programs, nodeCount: number, spareCount: number) {
    this.lab = lab;
    this.members = lab.hosts.slice(0, nodeCount);
    this.spares = lab.hosts.slice(nodeCount, nodeCount + spareCount);
    this.#programs = programs;
    this.#watchdogs = new Watchdogs(lab.hosts);
    for (const host of lab.hosts) host.isPowerCutSilent = true;
  }

  /** Resolves when /etc/pve is writable on all nodes. HA runs, but has no resources, so no watchdog is armed. */
  static async up(options: PveOptions = {}): Promise<PveCluster> {
    const { nodeCount = 3, spareCount = 0, hasQnetd = false, hasSecondLink = false, release = 9 } = options;
    const programs = choosePrograms(release, options.hasShortHaRounds);
    console.log(`Proxmox VE hosts: Debian ${programs.debian}, ${programs.description}`);
    const copy = nodeCount === 0 ? null : await ensureFormedCopy(programs, nodeCount, hasSecondLink);
    const count = nodeCount + spareCount;
    const releases = Array.from({ length: count + Number(hasQnetd) }, () => programs.debian);
    const lab = await HostLab.install(releases, programs.packages, ({ number }) =>
      number <= count ? programs.overlays : [],
    );
    const cluster = new PveCluster(lab, programs, nodeCount, spareCount);
    try {
      await Promise.all([
        copy === null ? null : bootCopy(copy, cluster.members, programs),
        ...cluster.spares.map((host) => installProxmox(host, programs)),
        hasQnetd ? startQnetd(cluster.qnetd) : null,
      ]);
      return cluster;
    } catch (error) {
      await cluster.down();
      throw error;
    }
  }

  get isReal(): boolean {
    return this.#programs.isReal;
  }

  get hasRealManager(): boolean {
    return this.#programs.hasRealManager;
  }

  get nodes(): readonly [Host, Host, Host] {
    const [hp1, hp2, hp3] = this.members;
    assert.ok(hp1 && hp2 && hp3, 'the cluster was started with fewer than three nodes');
    return [hp1, hp2, hp3];
  }

  get spare(): Host {
    assert.ok(this.spares[0], 'the cluster was started without a spare host');
    return this.spares[0];
  }

  get qnetd(): Host {
    const host = this.lab.hosts[this.members.length + this.spares.length];
    assert.ok(host, 'the cluster was started without a qnetd host');
    return host;
  }

  /** Oldest first. A host that was reset boots again by itself. */
  get resets(): readonly WatchdogReset[] {
    return this.#watchdogs.resets;
  }

  /** Makes the host a freshly installed standalone host with new keys, from any state. The cluster is not told. */
  async reinstall(host: Host): Promise<void> {
    await this.#watchdogs.waitForResets();
    await this.lab.reinstall(host);
    await installProxmox(host, this.#programs);
  }

  /** Resolves when all of them run, and HA has taken over its guests. */
  async addGuests(guests: readonly Guest[]): Promise<void> {
    for (const { isHa, node, vmid } of guests)
      await node.runOnConsole(`set -e
printf 'memory: 512\\nname: guest${vmid}\\n${isHa ? '' : 'onboot: 1\\n'}' > /etc/pve/nodes/${node.name}/qemu-server/${vmid}.conf
qm start ${vmid}
${isHa ? `ha-manager add vm:${vmid} --state started` : ''}`);
    if (guests.some(({ isHa }) => isHa)) await this.waitForHa();
  }

  async nodesRunning(vmid: number): Promise<string[]> {
    const runs = await this.lab.readRuns();
    return runs.filter(({ id, endMs }) => id === `${vmid}` && endMs === null).map(({ node }) => node);
  }

  async isWatchdogActive(host: Host): Promise<boolean> {
    return (await host.runOnConsole('[ ! -e /run/watchdog-mux.active ] || echo yes')) !== '';
  }

  /** Drops Corosync's packets on all links of the host, until the next call or boot. */
  async blockCorosync(host: Host, isBlocked: boolean): Promise<void> {
    const chains = ['input', 'output'].map(
      (hook) => `chain ${hook} { type filter hook ${hook} priority 0; udp dport 5405-5412 drop; }`,
    );
    const rules = isBlocked ? `table inet blocked {\n${chains.join('\n')}\n}` : '';
    await host.runOnConsole(`nft -f - <<'END'\ntable inet blocked\ndelete table inet blocked\n${rules}\nEND`);
  }

  async readManagerStatus(host: Host): Promise<ManagerStatus> {
    // pmxcfs reads by path, so a second read, which cat makes, can return the tail of a newer and longer file.
    const { stdout } = await host.attemptOnConsole('timeout 10 dd if=/etc/pve/ha/manager_status bs=128K count=1');
    return JSON.parse(stdout || '{}') as ManagerStatus;
  }

  /** Resolves when root can log in to all hosts that are on. */
  async waitForBoots(): Promise<void> {
    await this.#watchdogs.waitForResets();
    await Promise.all(this.lab.hosts.filter((host) => host.isOn).map((host) => host.start()));
  }

  /** `nodes`: all members that are online. */
  waitUntilWritable(nodes: readonly Host[] = this.members): Promise<void> {
    return waitUntilWritable(nodes);
  }

  /** Resolves when each HA guest is `started` and runs on its node, and the watchdog of that node is armed. */
  async waitForHa(): Promise<void> {
    const node = [...this.members, ...this.spares].find((host) => host.isOn);
    assert.ok(node, 'all nodes are off');
    const isSettled = async (): Promise<boolean> => {
      const resources = await node.attemptOnConsole(`timeout 10 sed -n 's/^vm: //p' /etc/pve/ha/resources.cfg`);
      const services = (await this.readManagerStatus(node)).service_status ?? {};
      for (const vmid of resources.stdout.split('\n').filter(Boolean)) {
        const service = services[`vm:${vmid}`];
        const host = this.lab.hosts.find(({ name }) => name === service?.node);
        if (service?.state !== 'started' || service.running !== 1 || host === undefined) return false;
        if (!(await this.nodesRunning(Number(vmid))).includes(host.name)) return false;
        if ((await host.attemptOnConsole('test -e /run/watchdog-mux.active')).code !== 0) return false;
      }
      return resources.code === 0;
    };
    if (await until(isSettled, HA_MS, 1000)) return;
    const { stdout } = await node.attemptOnConsole('timeout 20 ha-manager status');
    assert.fail(`HA has not started its guests:\n${stdout}${await readLogs(node)}`);
  }

  async down(): Promise<void> {
    await this.#watchdogs.close();
    await this.lab.down();
  }
}

async function startQnetd(host: Host): Promise<void> {
  const unwanted =
    '/etc/corosync/corosync.conf /etc/systemd/system/multi-user.target.wants/corosync{,-qdevice}.service';
  await must('chroot', [host.path('/'), 'bash', '-c', `rm -f ${unwanted}`]);
  await host.start();
}
