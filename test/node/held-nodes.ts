/** A lab with HA and one virtual machine on shared storage, in which a test can hold an operation midway. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPulse, tinyDisk } from '../../electron/lab/guests/tiny-guests.ts';
import { labPaths } from '../../electron/lab/state.ts';
import { FENCE, FencedNodes } from './fenced-nodes.ts';
import { until, type Outcome } from './lab-nodes.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;
export const GUEST = 7400;
export const CLONE = 7401;
/** The guest's data. */
export const MARK = 'the-data-of-the-guest';
const MARK_AT = 512 * 1024;
const SHARED = '/var/lib/shared';
export const OUTPUTS = `${SHARED}/outputs`;

/** Takes the place of a program. It waits before the first call that has the words in /run/hold/armed, once the guest is locked. */
const HOLDING = `#!/bin/sh
if [ -e /run/hold/armed ] && echo "$*" | grep -qf /run/hold/armed && grep -qs ^lock: /etc/pve/qemu-server/${GUEST}.conf &&
  mv /run/hold/armed /run/hold/held 2> /dev/null; then
  while [ -e /run/hold/held ]; do sleep 0.2; done
fi
exec "/run/hold/real/\${0##*/}" "$@"
`;

const INSTALL_HOLDING = `[ -e /run/hold/script ] || {
mkdir -p /run/hold/real && echo ${Buffer.from(HOLDING).toString('base64')} | base64 -d > /run/hold/script && chmod +x /run/hold/script
for name in virsh qemu-img; do cp /usr/bin/$name /run/hold/real/ && mount --bind /run/hold/script /usr/bin/$name || exit; done
}`;

export class HeldNodes extends FencedNodes {
  readonly #storage = join(labPaths(this.directory).equipment, 'storage');
  readonly #off = new Set<string>();
  #hasHa = false;
  /** The guest's volume and the number of its migrations to each node, when the case began. */
  #before = { volume: '', arrivals: new Map<string, number>() };
  firstBackup = '';

  async build(): Promise<void> {
    await this.formed({ engine: 'corosync' });
    await this.connect(NODES, [GUEST]);
    const disk = tinyDisk();
    disk.write(MARK, MARK_AT);
    writeFileSync(join(this.#storage, 'first.raw'), disk);
    this.run('pve1', `mkdir -p ${SHARED}/first ${OUTPUTS} && pvesm set common --content images`);
    this.#makeGuest('pve1');
    this.run('pve1', `vzdump ${GUEST} --dumpdir ${SHARED}/first --compress 0 && pvecm ha add ${FENCE}`);
    this.firstBackup = this.run('pve1', `ls ${SHARED}/first/*.vma`).trim();
  }

  #makeGuest(node: string): void {
    const name = `${GUEST}/vm-${GUEST}-disk-0.qcow2`;
    const convert = `qemu-img convert -O qcow2 ${SHARED}/first.raw ${SHARED}/images/${name}`;
    this.run(node, `mkdir -p ${SHARED}/images/${GUEST} && ${convert} && chmod -R a+rwX ${SHARED}`);
    const lines = ['memory: 16', 'onboot: 1', `scsi0: common:${name},size=1M`];
    this.writeConf(`nodes/${node}/qemu-server/${GUEST}.conf`, node, lines);
  }

  anyNode(): string {
    return NODES.find((node) => !this.#off.has(node)) ?? assert.fail('all nodes are off');
  }

  /** Takes back what the last case has left, also one that has failed. Resolves to the node on which the guest then runs. */
  async reset(hasHa: boolean): Promise<string> {
    for (const node of [...this.#off]) await this.switchOn(node);
    for (const node of NODES) this.letGo(node);
    const orders = this.ordersInForce();
    for (const node of NODES)
      if (orders.includes(`standby ${node}`)) this.run('pve1', `pvecm ha standby ${node} --end`);
    if (orders.includes('prefer')) this.run('pve1', `pvecm ha prefer ${GUEST} pve1 --remove`);
    await this.untilAtRest('the last case', false);
    if (this.fileOf(GUEST) === null) this.#makeGuest('pve1');
    const clone = this.fileOf(CLONE);
    const guest = this.fileOf(GUEST) ?? assert.fail('the guest has no file');
    if (clone !== null) this.run(clone.node, `qm stop ${CLONE} && qm destroy ${CLONE}`);
    if (guest.text.includes('[met]')) this.run(guest.node, `qm delsnapshot ${GUEST} met`);
    this.run(guest.node, `rm -rf ${OUTPUTS}/* && chmod -R a+rwX ${SHARED}`);
    const boots = this.runsOn().length === 0 ? (this.diskOf(GUEST)?.boots ?? 0) : -1;
    if (boots >= 0) {
      // A node that the last case has rebooted starts the guest by itself (onboot), and may be first.
      const { code, err, out } = this.on(guest.node, `qm start ${GUEST}`);
      assert.ok(code === 0 || err.includes('already running'), out + err);
    }
    await until('the boot of the guest', 60_000, () => (this.diskOf(GUEST)?.boots ?? 0) > Math.max(0, boots));
    if (hasHa && !this.#hasHa) this.run('pve1', `pvecm ha add ${GUEST}`);
    this.#hasHa = hasHa;
    this.run('pve1', 'crm_resource --wait --timeout 60s');
    const [source = ''] = this.runsOn();
    this.#before = {
      volume: this.#volumeOf(GUEST) ?? '',
      arrivals: new Map(NODES.map((node) => [node, this.#arrivals(node)])),
    };
    return source;
  }

  /** Begins a command, and resolves when it is held. */
  async holdMidway(node: string, command: string, words: string): Promise<{ readonly ended: Promise<Outcome> }> {
    this.run(node, `${INSTALL_HOLDING}; echo ${words} > /run/hold/armed`);
    const { ended } = this.begin(node, command);
    let outcome: Outcome | null = null;
    void ended.then((one) => (outcome = one));
    await until(
      `the middle of ${command}`,
      90_000,
      () => outcome !== null || this.on(node, 'test -e /run/hold/held').code === 0,
    );
    assert.equal(outcome, null, `${command} was never held`);
    return { ended };
  }

  letGo(node: string): void {
    this.run(node, 'rm -f /run/hold/armed /run/hold/held');
  }

  async switchOff(node: string, how: 'at once' | 'in order'): Promise<void> {
    if (how === 'in order') {
      this.run(node, 'kill -TERM $(cat /run/ringmaster/supervisor.pid)');
      await until(
        'the end of the agent',
        90_000,
        () => this.on(node, 'test -e /run/ringmaster/supervisor.sock').code !== 0,
      );
    }
    this.good('kill', node);
    this.#off.add(node);
  }

  async switchOn(node: string): Promise<void> {
    // A node that boots before it is fenced would be switched off again.
    const has = (pattern: string): boolean =>
      new RegExp(pattern).test(this.on(this.anyNode(), 'crm_mon -1 --output-as=xml').out);
    await until(`Pacemaker's farewell to ${node}`, 90_000, () =>
      has(`<node name="${node}"[^>]* online="false"[^>]* unclean="false"`),
    );
    this.good('start', node);
    await until(`${node} in Pacemaker`, 120_000, () =>
      has(`<node name="${node}"[^>]* online="true"[^>]* pending="false"`),
    );
    await until(
      `the tree of ${node}`,
      60_000,
      () => this.on(node, 'touch /etc/pve/back && rm /etc/pve/back').code === 0,
    );
    this.#off.delete(node);
  }

  /** Waits until no lock, hold or migration is left. */
  async untilAtRest(story: string, mustRun: boolean): Promise<void> {
    const left = (): string[] =>
      [
        ...this.on('pve1', 'grep -Hs ^lock: /etc/pve/nodes/*/qemu-server/*.conf').out.split('\n'),
        ...(this.run('pve1', 'cibadmin --query --scope resources').match(/ringmaster-hold[\w-]*/g) ?? []),
        ...globSync('nodes/*/var/lib/ringmaster/moves/*.json', { cwd: this.directory }),
        mustRun && this.runsOn().length !== 1 ? 'the guest does not run' : '',
      ].filter((one) => one !== '');
    await until(
      `rest after ${story}`,
      90_000,
      () => left().length === 0,
      () => left().join('\n'),
    );
    this.run('pve1', 'crm_resource --wait --timeout 60s');
  }

  /** The standbys and preferences that Pacemaker has. */
  ordersInForce(): string[] {
    const status = this.run('pve1', 'crm_mon -1 --output-as=xml');
    return [
      ...[...status.matchAll(/<node name="(\w+)"[^>]* standby="true"/g)].map(([, node]) => `standby ${node}`),
      ...(this.run('pve1', 'cibadmin --query --scope constraints').includes('prefer-') ? ['prefer'] : []),
    ];
  }

  /** Returns the nodes on which the guest runs. The paused target of a migration does not count. */
  runsOn(): string[] {
    const runs = (node: string): boolean =>
      this.on(node, `test -e /run/libvirt/qemu/vm-${GUEST}.pid && virsh -q domstate vm-${GUEST}`).out.trim() ===
      'running';
    return NODES.filter((node) => !this.#off.has(node) && runs(node));
  }

  fileOf(vmid: number): { readonly node: string; readonly text: string } | null {
    const script = `for file in /etc/pve/nodes/*/qemu-server/${vmid}.conf; do echo $file && cat $file; done`;
    const { code, out } = this.on(this.anyNode(), script);
    return code === 0 ? { node: out.split('/')[4] ?? '', text: out } : null;
  }

  #volumeOf(vmid: number): string | null {
    const [, name] = /^scsi0: common:([^,\n]+)/m.exec(this.fileOf(vmid)?.text ?? '') ?? [];
    return name === undefined ? null : join(this.#storage, 'images', name);
  }

  diskOf(vmid: number): { readonly boots: number; readonly hasMark: boolean } | null {
    const path = this.#volumeOf(vmid);
    const copy = join(this.directory, 'copy.raw');
    if (path === null || spawnSync('qemu-img', ['convert', '-U', '-O', 'raw', path, copy]).status !== 0) return null;
    const disk = readFileSync(copy, 'latin1');
    return { boots: readPulse(disk.slice(512, 1024))?.boots ?? 0, hasMark: disk.startsWith(MARK, MARK_AT) };
  }

  snapshotsOnDisk(): string {
    return spawnSync('qemu-img', ['snapshot', '-U', '-l', this.#volumeOf(GUEST) ?? ''], { encoding: 'utf8' }).stdout;
  }

  disksLeft(): string[] {
    return globSync(`images/${GUEST}/*`, { cwd: this.#storage });
  }

  hasNewDisk(): boolean {
    return this.#volumeOf(GUEST) !== this.#before.volume;
  }

  hasMigratedTo(node: string): boolean {
    return this.#arrivals(node) > (this.#before.arrivals.get(node) ?? 0);
  }

  #arrivals(node: string): number {
    const log = join(this.directory, 'nodes', node, 'var/log/ringmaster/events.jsonl');
    return existsSync(log) ? readFileSync(log, 'utf8').split(`VM ${GUEST} has migrated here`).length - 1 : 0;
  }
}
