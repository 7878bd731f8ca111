/** The hosts of a `PveCluster` by their names, as the app and corosync.conf know them. Scripts run on the console. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quote } from '../../../agent/core/shell-word.ts';
import type { HostAddress } from '../../../electron/host/api.ts';
import { must, type Ran } from '../../../electron/lab/run.ts';
import type { Host } from '../lab/host.ts';
import { PRIVATE_NETWORKS } from '../lab/rack.ts';
import { PveCluster, type PveOptions } from './pve-cluster.ts';

export const NODES = ['hp1', 'hp2', 'hp3'] as const;
export const CLUSTER_NAME = 'virt';
export const SHARED_CONF = '/etc/pve/corosync.conf';
export const LOCAL_CONF = '/etc/corosync/corosync.conf';

export class PveHosts {
  readonly cluster: PveCluster;
  readonly paths: { readonly knownHosts: string };

  private constructor(cluster: PveCluster) {
    this.cluster = cluster;
    // The app has its own copy, so that the new key of a reinstalled host is unknown to it.
    // The copy is in a temporary folder, because the app locks it with SQLite, which cannot open the lab's paths below /proc/PID/root.
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-known-hosts-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    this.paths = { knownHosts: join(folder, 'known_hosts') };
    copyFileSync(cluster.lab.knownHostsFile, this.paths.knownHosts);
  }

  static async up(options?: PveOptions): Promise<PveHosts> {
    return new PveHosts(await PveCluster.up(options));
  }

  /** The QDevice host is also called "qnetd". */
  get(name: string): Host {
    if (name === 'qnetd') return this.cluster.qnetd;
    return this.cluster.lab.hosts.find((host) => host.name === name) ?? assert.fail(`there is no host ${name}`);
  }

  address(name: string): string {
    return this.get(name).address;
  }

  /** The address on net10, which SSH does not use. */
  secondAddress(name: string): string {
    return `${PRIVATE_NETWORKS.net10}.${this.get(name).number}`;
  }

  /** The input of a user who adds the host in the app. */
  login(name: string): HostAddress {
    return { name, address: this.address(name), port: 22, user: 'root', identityFile: this.cluster.lab.identityFile };
  }

  path(name: string, file: string): string {
    return this.get(name).path(`/${file}`);
  }

  attempt(name: string, script: string): Promise<Ran> {
    return this.get(name).attemptOnConsole(script);
  }

  run(name: string, script: string): Promise<string> {
    return this.get(name).runOnConsole(script);
  }

  /** On the members at the start. */
  runOnAll(script: string): Promise<string[]> {
    return Promise.all(this.cluster.members.map((host) => host.runOnConsole(script)));
  }

  async cutPower(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.get(name).cutPower()));
  }

  async boot(names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.get(name).start()));
  }

  /** `names`: all members that are online. */
  waitUntilWritable(names?: readonly string[]): Promise<void> {
    return this.cluster.waitUntilWritable(names?.map((name) => this.get(name)));
  }

  /** On each of these nodes, /etc/pve authorizes the app's key and root's key of all of them. */
  async assertKeysAuthorized(names: readonly string[]): Promise<void> {
    const keys = await Promise.all([
      must('ssh-keygen', ['-y', '-f', this.cluster.lab.identityFile]),
      ...names.map((name) => this.run(name, 'cat /root/.ssh/id_rsa.pub')),
    ]);
    for (const name of names) {
      const authorized = await this.run(name, 'cat /etc/pve/priv/authorized_keys');
      const missing = keys.filter((key) => !authorized.includes(key.trim().split(' ')[1] ?? assert.fail(key)));
      assert.deepEqual(missing, [], `keys that ${name} does not authorize`);
    }
  }

  /** Replaces /etc/pve/corosync.conf, as the administration guide describes. */
  async writeSharedConf(name: string, text: string): Promise<void> {
    await this.run(name, `printf %s ${quote(text)} > ${SHARED_CONF}.test && mv ${SHARED_CONF}.test ${SHARED_CONF}`);
  }

  /** Each start of the unit fails if this shell command fails. */
  async addStartCheck(name: string, unit: string, command: string): Promise<void> {
    const folder = `/etc/systemd/system/${unit}.service.d`;
    await this.run(
      name,
      String.raw`set -e
echo ${quote(command)} > /root/check-${unit}
mkdir -p ${folder}
printf '[Service]\nExecStartPre=+sh /root/check-${unit}\n' > ${folder}/check.conf
systemctl daemon-reload`,
    );
  }

  /** Boots the members with this file, from any state. Its `config_version` must be the highest so far. */
  async restartWith(conf: string, { hasQDevice = false } = {}): Promise<void> {
    const { members } = this.cluster;
    const script = `printf %s ${quote(conf)} > ${LOCAL_CONF}
SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet --no-reload ${hasQDevice ? 'enable' : 'disable'} corosync-qdevice`;
    await Promise.all(members.map((host) => host.cutPower()));
    await Promise.all(members.map((host) => must('chroot', [host.path('/'), 'sh', '-ec', script])));
    await Promise.all(members.map((host) => host.start()));
    await this.waitUntilWritable();
    await this.writeSharedConf('hp1', conf);
    await this.waitUntilWritable();
  }

  remove(): Promise<void> {
    // A connection that the app is just closing would otherwise keep this process alive until TCP gives up.
    for (const host of this.cluster.lab.hosts) host.isPowerCutSilent = false;
    return this.cluster.down();
  }
}
