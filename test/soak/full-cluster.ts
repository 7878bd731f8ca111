/**
 * A lab with everything switched on: two links, HA with fencing, the firewall, metrics, running guests of each kind, a backup job,
 * and a program that writes to /etc/pve. Hosts keep the names that the lab gave them; their nodes may get others.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineStatus } from '../../agent/core/engine/engine.ts';
import type { Checkup } from '../../agent/core/health/full-check/checkup.ts';
import type { HaState } from '../../agent/core/pacemaker/ha-state.ts';
import { nodeNamespace, switchNamespace } from '../../electron/lab/namespace/network.ts';
import { labPaths, needState } from '../../electron/lab/state.ts';
import type { LabStatus } from '../../electron/lab/lab.ts';
import { FENCE, FencedNodes } from '../node/fenced-nodes.ts';
import { until, type Outcome } from '../node/lab-nodes.ts';

/** HA manages the first. The others are on `HOME`, and start with it. */
export const HA_VM = 7400;
const LOCAL_VM = 7401;
const CONTAINER = 7402;
const TEMPLATE = 7403;
const CLONE = 7404;
/** The host that never leaves the cluster. */
export const HOME = 'pve1';
export const HOSTS = [HOME, 'pve2', 'pve3', 'spare1'] as const;
export const QDEVICE = 'spare2';
/** Each host has an address in each of these networks on eth1. Link 1 uses the first network until a change moves it. */
export const NETWORKS = ['10.77.1', '10.77.2', '10.77.3'] as const;

const SETTLE_MS = 120_000;
/** Lines of the tiny machine's disk hold its counts, so the pattern of the template lies behind them. */
const PATTERN = '-P 0x5a 64k 64k';

/** It notes a number only after its write has returned, and starts again with its host. */
const WRITER = `n=$(tail -n 1 /var/log/acknowledged 2> /dev/null || echo 0)
while sleep 0.5; do
  n=$((n + 1))
  if (echo $n > /etc/pve/written/$n && sync /etc/pve/written/$n) 2> /dev/null; then echo $n >> /var/log/acknowledged; fi
done`;

export interface Before {
  /** The process of each guest, by its number: its host and its id. */
  readonly processes: Readonly<Record<number, string>>;
  readonly pulses: Readonly<Record<number, { readonly boots: number; readonly beats: number }>>;
  readonly warnings: readonly string[];
}

export class FullCluster extends FencedNodes {
  readonly #say: (line: string) => void;
  #status: LabStatus | null = null;
  /** The writes up to this number were checked, and removed. */
  #checked = 0;
  isLink0Down = false;

  constructor(say: (line: string) => void) {
    super();
    this.#say = say;
  }

  get labStatus(): LabStatus {
    return this.#status ?? assert.fail('the cluster is not built');
  }

  /** `bundle`: the agent with which it begins; the present one unless given. */
  async build(bundle?: string): Promise<void> {
    this.#status = await this.formed({ engine: 'corosync', free: 2, ...(bundle !== undefined && { bundle }) });
    await this.connect([...HOSTS], [HA_VM]);
    this.#plugSecondCards();
    await this.must(HOME, `pvecm link add 1 ${this.addressesIn(NETWORKS[0])}`);
    this.#makeGuests();
    this.writeConf('jobs.cfg', HOME, [
      'vzdump: minutely',
      '\tschedule *:*',
      `\tnode ${HOME}`,
      `\tvmid ${TEMPLATE}`,
      '\tstorage home',
      '\tprune-backups keep-last=2',
    ]);
    await this.must(HOME, `qm start ${LOCAL_VM} && pct start ${CONTAINER} && qm start ${CLONE}`);
    await this.must(HOME, `pvecm ha add ${HA_VM} ${FENCE}`);
    await this.must(
      HOME,
      `printf '[OPTIONS]\\nenable: 1\\n' > /root/cluster.fw && pvecm firewall apply /root/cluster.fw &&
      pvecm firewall confirm && pvecm metrics enable --address ${this.addressOf(HOME, NETWORKS[0])}`,
    );
    this.run(HOME, `mkdir /etc/pve/written && cat > /root/write <<'END'\n${WRITER}\nEND`);
    this.run(HOME, `printf '#!/bin/sh\\nsetsid sh /root/write > /dev/null 2>&1 < /dev/null &\\n' > /etc/rc.local`);
    this.run(HOME, 'chmod +x /etc/rc.local && /etc/rc.local');
    assert.match(this.run(HOME, 'nft list tables'), /ringmaster/, 'the firewall is on');
    await this.settle();
  }

  #plugSecondCards(): void {
    const { id } = needState(labPaths(this.directory));
    const ip = (space: string, lines: readonly string[]): void =>
      void execFileSync('ip', ['-n', space, '-batch', '-'], { input: `${lines.join('\n')}\n` });
    ip(switchNamespace(id), ['link add name second up type bridge stp_state 0 forward_delay 0']);
    for (const host of [...HOSTS, QDEVICE]) {
      const space = nodeNamespace(id, host);
      ip(switchNamespace(id), [
        `link add ${host}b type veth peer name eth1 netns ${space}`,
        `link set ${host}b master second up`,
      ]);
      ip(space, [
        ...NETWORKS.map((network) => `address add ${this.addressOf(host, network)}/24 dev eth1`),
        'link set eth1 up',
      ]);
      // The lab's known_hosts has the addresses of the first card only.
      const others = NETWORKS.map((network) => `${network}.*`).join(' ');
      this.run(host, `printf 'Host ${others}\\n  StrictHostKeyChecking accept-new\\n' > /root/.ssh/config`);
    }
  }

  #makeGuests(): void {
    this.run(
      HOME,
      `printf '\\ndir: home\\n\\tpath /var/lib/vz/home\\n\\tcontent backup\\n\\tnodes ${HOME}\\n' >> /etc/pve/storage.cfg`,
    );
    this.makeSharedVm(HOME, HA_VM);
    this.makeVm(HOME, LOCAL_VM, 'onboot: 1');
    this.makeContainer(HOME, CONTAINER, 'onboot: 1');
    this.run(
      HOME,
      `set -e
      cp /var/lib/vz/images/${LOCAL_VM}/*.raw /root/base.raw && qemu-io -f raw -c 'write ${PATTERN}' /root/base.raw
      qm create ${TEMPLATE} --memory 16 --scsi0 common:0,import-from=/root/base.raw,format=qcow2
      qm template ${TEMPLATE} && qm clone ${TEMPLATE} ${CLONE} && qm set ${CLONE} --onboot 1
      grep -q base-${TEMPLATE} /etc/pve/qemu-server/${CLONE}.conf`,
    );
  }

  addressOf(host: string, network: string): string {
    return `${network}.${[...HOSTS, QDEVICE].indexOf(host) + 1}`;
  }

  /** NODE=ADDRESS for every member. */
  addressesIn(network: string): string {
    return this.members()
      .map((host) => `${this.nameOf(host)}=${this.addressOf(host, network)}`)
      .join(' ');
  }

  nameOf(host: string): string {
    return readFileSync(join(this.directory, 'nodes', host, 'etc/hostname'), 'utf8').trim();
  }

  /** The status of `HOME`. */
  ring(): EngineStatus {
    return this.status(HOME) ?? assert.fail(`the engine of ${HOME} does not answer`);
  }

  /** The hosts whose nodes are in corosync.conf. */
  members(): string[] {
    const conf = readFileSync(join(this.directory, 'nodes', HOME, 'etc/corosync/corosync.conf'), 'utf8');
    return HOSTS.filter((host) => new RegExp(`^\\s+name: ${this.nameOf(host)}$`, 'm').test(conf));
  }

  /** The network of each link, such as 10.77.1. */
  links(): Map<number, string> {
    const own = this.ring().members.find(({ local }) => local)?.addresses ?? [];
    return new Map(own.map(({ address, link }) => [link, address.replace(/\.\d+$/, '')]));
  }

  async attempt(host: string, script: string): Promise<Outcome> {
    const outcome = await this.begin(host, `timeout 400 sh -c '${script.replaceAll("'", "'\\''")}' < /dev/null`).ended;
    const last = `${outcome.out}${outcome.err}`.trimEnd().split('\n').at(-1);
    this.#say(`  ${host}: ${script.split('\n')[0]}${outcome.code === 0 ? '' : `\n    exit ${outcome.code}: ${last}`}`);
    return outcome;
  }

  async must(host: string, script: string): Promise<string> {
    const { code, err, out } = await this.attempt(host, script);
    assert.equal(code, 0, `${script} on ${host}: ${out}${err}`);
    return out;
  }

  /** The switch drops all frames between the first cards, so that no node sees its carrier go. */
  async setLink0(isDown: boolean): Promise<void> {
    if (isDown === this.isLink0Down) return;
    const ports = `{ ${[...HOSTS, QDEVICE].map((host) => `"${host}"`).join(', ')} }`;
    const rule = `{ chain forward { type filter hook forward priority 1; iifname ${ports} oifname ${ports} drop; }; }`;
    const input = isDown ? `table bridge link0 ${rule}\n` : 'delete table bridge link0\n';
    const space = switchNamespace(needState(labPaths(this.directory)).id);
    execFileSync('ip', ['netns', 'exec', space, 'nft', '-f', '-'], { input });
    this.isLink0Down = isDown;
    this.#say(`  link 0 is ${isDown ? 'down' : 'up'}`);
    await this.settle();
  }

  ha(host: string = HOME): HaState | null {
    const { code, out } = this.on(host, 'pvecm ha status --json');
    return code === 0 ? (JSON.parse(out) as HaState) : null;
  }

  /** The host and the id of a guest's process; null when it does not run. */
  processOf(vmid: number, hosts: readonly string[] = this.members()): string | null {
    const script =
      vmid === CONTAINER ? `lxc-info -P /run/ringmaster/containers -n ${vmid} -p -H` : `pgrep -f '[g]uest=vm-${vmid},'`;
    const found = hosts.flatMap((host) =>
      (this.on(host, script).out.match(/^\d+$/gm) ?? []).map((pid) => `${host} ${pid}`),
    );
    return found.length === 0 ? null : found.join(', ');
  }

  hostOfHaGuest(): string {
    return this.processOf(HA_VM)?.split(' ')[0] ?? assert.fail('the guest of HA does not run');
  }

  /** Waits until all members are in the ring on all links that work, HA is ready, and all guests run. */
  async settle(): Promise<void> {
    let lacking = '';
    const look = (): string => {
      const members = this.members();
      for (const host of members) {
        const status = this.status(host);
        if (status?.quorum.quorate !== true || status.members.some(({ state }) => state !== 'member'))
          return `${host} is in no whole ring`;
        const wrong = status.links.find(({ link, state }) => (state === 'up') === (link === 0 && this.isLink0Down));
        if (wrong !== undefined) return `link ${wrong.link} of ${host} is ${wrong.state}`;
      }
      const off = [LOCAL_VM, CONTAINER, CLONE].find((vmid) => this.processOf(vmid, [HOME]) === null);
      if (off !== undefined) return `guest ${off} does not run`;
      const ha = this.ha();
      const isReady =
        ha?.isPaused === false &&
        ha.checks.every(({ state }) => state === 'pass') &&
        ha.nodes
          .map(({ name, state }) => `${name} ${state}`)
          .sort()
          .join() ===
          members
            .map((host) => `${this.nameOf(host)} online`)
            .sort()
            .join() &&
        ha.fencing.devices.length === members.length &&
        ha.fencing.devices.every(({ runsOn }) => runsOn !== null) &&
        ha.resources[0]?.state === 'running';
      return isReady ? '' : `HA is not ready:\n${this.on(HOME, 'pvecm ha status').out}`;
    };
    await until(
      'a whole cluster',
      SETTLE_MS,
      () => (lacking = look()) === '',
      () => lacking,
    );
  }

  warnings(): Checkup['findings'] {
    const { findings, silent } = JSON.parse(this.on(HOME, 'pvecm doctor --json').out) as Checkup;
    assert.deepEqual(silent, [], 'the check-up reaches every node');
    return findings.filter(({ severity }) => severity !== 'info');
  }

  #pulses(): Before['pulses'] {
    const silent = (): never => assert.fail('a machine has not written to its disk');
    return { [HA_VM]: this.sharedPulse(HA_VM) ?? silent(), [LOCAL_VM]: this.pulse(HOME, LOCAL_VM) ?? silent() };
  }

  guests(): Omit<Before, 'warnings'> {
    const processes = [HA_VM, LOCAL_VM, CONTAINER, CLONE].map((vmid) => [vmid, this.processOf(vmid)]);
    return { processes: Object.fromEntries(processes), pulses: this.#pulses() };
  }

  /** `mayMigrate`: HA may have migrated its guest, which is then another process with the same memory. */
  async expectUnharmed(before: Before, mayMigrate: boolean): Promise<void> {
    await this.settle();
    await sleep(1_000);
    for (const [vmid, process] of Object.entries(before.processes))
      if (!mayMigrate || Number(vmid) !== HA_VM)
        assert.equal(this.processOf(Number(vmid)), process, `the process of guest ${vmid}`);
    for (const [vmid, { beats, boots }] of Object.entries(this.#pulses())) {
      const was = before.pulses[Number(vmid)];
      assert.ok(boots === was?.boots && beats > was.beats, `machine ${vmid} goes on: boot ${boots}, beat ${beats}`);
    }
    await this.expectData();
    await this.expectNoNewWarning(before.warnings);
  }

  async expectNoNewWarning(known: readonly string[]): Promise<void> {
    let added: Checkup['findings'] = [];
    const isClean = (): boolean => (added = this.warnings().filter(({ id }) => !known.includes(id))).length === 0;
    await until('a check-up without a new warning', 45_000, isClean, () => JSON.stringify(added, null, 1));
  }

  /** Every member has each write that was acknowledged, and the clone has the data of its base. */
  async expectData(): Promise<void> {
    const log = join(this.directory, 'nodes', HOME, 'var/log/acknowledged');
    const acknowledged = (): number[] => (readFileSync(log, 'utf8').match(/^\d+$/gm) ?? []).map(Number);
    const last = acknowledged().at(-1) ?? 0;
    await until('a new acknowledged write', 30_000, () => (acknowledged().at(-1) ?? 0) > last);
    const wanted = acknowledged().filter((one) => one > this.#checked);
    for (const host of this.members()) {
      const present = new Set(this.run(host, 'sync /etc/pve/.version; cat /etc/pve/written/*').split('\n').map(Number));
      assert.deepEqual(
        wanted.filter((one) => !present.has(one)),
        [],
        `acknowledged writes that ${host} lacks`,
      );
    }
    this.#checked = wanted.at(-1) ?? this.#checked;
    this.run(HOME, `qemu-io -r -U -c 'read ${PATTERN}' /var/lib/shared/images/${CLONE}/*.qcow2`);
    assert.equal(this.mostCopies(HA_VM), 1, 'copies of the guest of HA that ran at once');
  }

  /** Waits until the job has made a backup after this time. */
  async expectBackup(sinceMs: number): Promise<void> {
    const folder = join(this.directory, 'nodes', HOME, 'var/lib/vz/home/dump');
    const isNew = (name: string): boolean =>
      /\.vma(\.\w+)?$/.test(name) && (statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0) > sinceMs;
    await until(
      'a backup of the job',
      150_000,
      () => existsSync(folder) && readdirSync(folder).some(isNew),
      () => this.on(HOME, 'pvecm log').out,
    );
  }

  async moveHaGuestTo(host: string): Promise<void> {
    const from = this.hostOfHaGuest();
    if (from !== host) await this.must(from, `qm migrate ${HA_VM} ${this.nameOf(host)} --online`);
    assert.equal(this.hostOfHaGuest(), host);
  }

  /** Kills a host while it runs the guest of HA, and waits until it is fenced and the guest has booted elsewhere. */
  async expectFailover(host: string): Promise<void> {
    await this.moveHaGuestTo(host);
    const { boots } = this.sharedPulse(HA_VM) ?? assert.fail('it has no pulse');
    const resets = this.resets();
    this.#say(`  ${host} is killed`);
    this.good('kill', host);
    const [other = ''] = this.members().filter((one) => one !== host);
    const state = (): string => this.on(other, 'pvecm ha status').out;
    await until('the guest on another node', SETTLE_MS, () => (this.sharedPulse(HA_VM)?.boots ?? 0) > boots, state);
    assert.deepEqual(this.resets(), [...resets, host], 'the fenced hosts');
  }

  async boot(host: string): Promise<void> {
    this.good('start', host);
    await this.settle();
    await until('the local machine', 30_000, () => (this.pulse(HOME, LOCAL_VM)?.beats ?? 0) > 0);
  }
}
