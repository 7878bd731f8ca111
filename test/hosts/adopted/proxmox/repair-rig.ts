/** A Proxmox VE cluster that a test breaks by hand, repairs by clicks in the page, and then reboots. */
import assert from 'node:assert/strict';
import { configVersionOf, raiseConfigVersion, setConfigVersion } from '../../../../agent/core/conf/index.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import { RepairThroughApp } from '../../../node/repair/repair-through-app.ts';
import type { PveOptions } from '../../proxmox/pve-cluster.ts';
import { CLUSTER_NAME, LOCAL_CONF, NODES, PveHosts, SHARED_CONF } from '../../proxmox/pve-hosts.ts';

export const WAIT_MS = 90_000;

export const raise = (text: string): string => raiseConfigVersion(text, configVersionOf(text) ?? 0).text;

export class RepairRig {
  readonly hosts: PveHosts;
  readonly on: AppOnCluster;
  readonly app: RepairThroughApp;
  #firstConf = '';

  private constructor(hosts: PveHosts) {
    this.hosts = hosts;
    this.on = new AppOnCluster(hosts, CLUSTER_NAME);
    this.app = new RepairThroughApp(this.on.app, CLUSTER_NAME);
  }

  static async up(options?: PveOptions): Promise<RepairRig> {
    return new RepairRig(await PveHosts.up(options));
  }

  /** Corosync gets the second network, so that its addresses can change while SSH stays. */
  async prepare(): Promise<void> {
    const { hosts } = this;
    const moved = NODES.reduce(
      (text, name) => text.replace(`${hosts.address(name)}\n`, `${hosts.secondAddress(name)}\n`),
      await this.readConf(),
    );
    this.#firstConf = raise(moved);
    await hosts.runOnAll('cp /etc/corosync/authkey /root/authkey');
    await hosts.restartWith(this.#firstConf);
  }

  /** Gives the next test a working cluster. */
  async resetIfFailed(context: object): Promise<void> {
    if (!('passed' in context) || context.passed) return;
    await this.reboot();
    for (const name of NODES) await this.moveTo(name, this.hosts.secondAddress(name));
    await this.hosts.runOnAll('cp /root/authkey /etc/corosync/authkey');
    this.#firstConf = setConfigVersion(this.#firstConf, (configVersionOf(this.#firstConf) ?? 0) + 50);
    await this.restartWith(this.#firstConf);
  }

  run(name: string, script: string): Promise<string> {
    return this.hosts.run(name, script);
  }

  readConf(): Promise<string> {
    return this.run('hp1', `cat ${SHARED_CONF}`);
  }

  async waitFor(name: string, script: string): Promise<void> {
    await until(`${script} on ${name}`, WAIT_MS, async () => (await this.hosts.attempt(name, script)).code === 0);
  }

  async moveTo(name: string, address: string): Promise<void> {
    await this.run(
      name,
      `sed -i 's|^Address=.*|Address=${address}/24|' /etc/systemd/network/20-net10.network && networkctl reload &&
timeout 30 sh -c 'until ip address show net10 | grep -qF ${address}/; do sleep 0.2; done'`,
    );
  }

  async connect(): Promise<void> {
    if (this.on.app.snapshot().hosts.length > 0) return;
    for (const name of NODES) await this.on.app.api.addHost(this.hosts.login(name));
  }

  async reboot(names: readonly string[] = NODES): Promise<void> {
    await this.hosts.cutPower(names);
    await this.hosts.boot(names);
    await this.reconnect();
  }

  async restartWith(conf: string, options?: { hasQDevice: boolean }): Promise<void> {
    await this.hosts.restartWith(conf, options);
    await this.reconnect();
  }

  /** sshd starts before pmxcfs, which has root's keys. After a refused login the app waits for minutes, or for this click. */
  async reconnect(): Promise<void> {
    const { app } = this.on;
    for (const { id } of app.snapshot().hosts) await app.api.reconnect(id);
  }

  async checkAfterReboot(text: string, names: readonly string[] = NODES): Promise<void> {
    await this.reboot(names);
    await this.hosts.waitUntilWritable(names);
    for (const name of names) {
      assert.equal(await this.run(name, `cat ${LOCAL_CONF} ${SHARED_CONF}`), text + text);
      assert.match(
        await this.run(name, 'corosync-quorumtool -s -i'),
        new RegExp(`^Nodes: +${names.length}$.*^Quorate: +Yes`, 'ms'),
      );
      assert.match(
        await this.run(name, 'corosync-cmapctl -g totem.config_version'),
        new RegExp(`= ${configVersionOf(text)}$`, 'm'),
      );
    }
  }

  async close(): Promise<void> {
    await this.app.close();
    await this.on.remove();
  }
}
