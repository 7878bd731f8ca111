/**
 * The Proxmox VE cluster of the proofs, with HA armed. The HA guests 101 and 102 run on hp1 and hp2, so their watchdogs are open.
 * hp3 has no HA guest and is not the manager, so a fault can last there for longer than a minute.
 */
import assert from 'node:assert/strict';
import type { CheckId, Finding } from '../../agent/core/health/finding.ts';
import { until } from '../../agent/os/wait.ts';
import { isPresentFault } from '../called-healthy.ts';
import { ProceduresOnPve } from '../hosts/adopted/proxmox/procedures-on-pve.ts';
import { NODES } from '../hosts/proxmox/pve-hosts.ts';

/** The database gets a disk of its own, which a proof may fill. It is a tmpfs, so the node starts with the older database after a reboot. */
const USE_SMALL_DISK = `set -e
systemctl stop pve-cluster
cp -a /var/lib/pve-cluster /root/database
mount -t tmpfs -o size=32m small-disk /var/lib/pve-cluster
cp -a /root/database/. /var/lib/pve-cluster
systemctl start pve-cluster`;

/** A stopped guest on hp1, which the proofs migrate. */
const SPARE_GUEST = '/etc/pve/nodes/hp1/qemu-server/103.conf';

export class ProxmoxRig {
  readonly on: ProceduresOnPve;

  private constructor(on: ProceduresOnPve) {
    this.on = on;
  }

  static async up(): Promise<ProxmoxRig> {
    return new ProxmoxRig(await ProceduresOnPve.up({ spareCount: 1, hasShortHaRounds: true }));
  }

  async prepare(): Promise<void> {
    const { on, pve } = this;
    // hp1 becomes the manager.
    await Promise.all([
      on.run('hp2', 'systemctl stop pve-ha-crm'),
      on.run('hp3', `systemctl stop pve-ha-crm\n${USE_SMALL_DISK}`),
    ]);
    await pve.waitUntilWritable();
    await on.run('hp1', `echo 'name: spare' > ${SPARE_GUEST}`);
    await pve.addGuests([
      { vmid: 101, node: on.hosts.get('hp1'), isHa: true },
      { vmid: 102, node: on.hosts.get('hp2'), isHa: true },
    ]);
    await Promise.all(['hp2', 'hp3'].map((name) => on.run(name, 'systemctl start pve-ha-crm')));
    await on.addHosts(NODES);
  }

  get app(): ProceduresOnPve['app'] {
    return this.on.app;
  }

  get pve(): ProceduresOnPve['hosts']['cluster'] {
    return this.on.hosts.cluster;
  }

  /** The commands run on the console, because root's SSH keys are in /etc/pve. */
  get nodes() {
    return NODES.map((name) => ({ name, attempt: (script: string) => this.on.hosts.attempt(name, script) }));
  }

  run(name: string, script: string): Promise<string> {
    return this.on.run(name, script);
  }

  async waitOn(name: string, condition: string): Promise<void> {
    const holds = async (): Promise<boolean> => (await this.on.hosts.attempt(name, condition)).code === 0;
    assert.ok(await until(holds, 150_000, 1500), `${name}: ${condition}`);
  }

  /** `line`: a pattern for a line of "ha-manager status". */
  waitForHaStatus(line: string): Promise<void> {
    return this.waitOn('hp1', `ha-manager status | grep -E '${line}'`);
  }

  async assertHaStatus(...lines: readonly RegExp[]): Promise<void> {
    const status = await this.run('hp1', 'ha-manager status');
    for (const line of lines) assert.match(status, line);
  }

  /** Another node must see the write. */
  async assertReplicates(name: string): Promise<void> {
    const word = `${Date.now()}`;
    // A file in the empty mount point would keep pmxcfs from starting.
    await this.run(name, "grep -q ' /etc/pve ' /proc/mounts");
    // A request that a hung pmxcfs has accepted ignores all signals, so the writer must not hold the console.
    await this.run(name, `(echo ${word} > /etc/pve/probe) <&- >/dev/null 2>&1 &`);
    await this.run(
      name === 'hp1' ? 'hp2' : 'hp1',
      `timeout 4 sh -c 'until grep -sx ${word} /etc/pve/probe; do sleep 0.2; done'`,
    );
  }

  async assertMigratesTo(name: string): Promise<void> {
    await this.run('hp1', `qm migrate 103 ${name} && mv /etc/pve/nodes/${name}/qemu-server/103.conf ${SPARE_GUEST}`);
  }

  /** Boots all nodes again, and asks only the cluster's own tools. */
  async assertHealthyAfterReboot(): Promise<void> {
    const { hosts } = this.on;
    // A shutdown releases the locks of HA, which would otherwise take two minutes to expire.
    await hosts.runOnAll('systemctl stop pve-ha-lrm');
    await hosts.runOnAll('systemctl stop pve-ha-crm');
    await hosts.cutPower(NODES);
    await hosts.boot(NODES);
    await this.pve.waitUntilWritable();
    await this.pve.waitForHa();
    await this.on.assertCluster(NODES);
    for (const name of NODES) {
      const units = 'corosync pve-cluster pve-ha-crm pve-ha-lrm watchdog-mux pvedaemon pveproxy pvestatd ssh';
      assert.match(
        await this.run(name, `uname -n; systemctl is-active ${units}; :`),
        new RegExp(`^${name}(\\nactive)+$`),
      );
      await this.waitForHaStatus(`^lrm ${name} .(idle|active)`);
    }
    await this.waitForHaStatus('^master hp. .active');
    for (const name of ['hp2', 'hp3']) await this.assertMigratesTo(name);
  }

  async runSteps({ remedy }: Finding): Promise<void> {
    for (const { command, node } of remedy?.steps ?? assert.fail(remedy?.text)) await this.run(node, command);
  }

  answerOf(id: CheckId): string | undefined {
    return this.on.cluster.health.checks.find((check) => check.id === id)?.answer;
  }

  listFaults(): Finding[] {
    return this.on.cluster.findings.filter(isPresentFault);
  }

  async waitForStatus(holds: () => boolean, withinMs: number): Promise<void> {
    if (await until(() => this.on.found() !== null && holds(), withinMs, 200)) return;
    const { checks, headline } = this.on.cluster.health;
    const open = checks.flatMap(({ results }) => results.filter(({ answer }) => answer === 'unknown'));
    assert.fail(JSON.stringify([headline, this.listFaults(), open], null, 1));
  }

  /** A reset comes after a minute, which leaves no time for the runner's complete reading of the nodes. */
  waitForResetAlarm(): Promise<void> {
    return this.waitForStatus(() => this.on.cluster.health.reset !== null, 30_000);
  }
}
