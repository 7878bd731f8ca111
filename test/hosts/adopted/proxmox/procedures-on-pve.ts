/** The app on Proxmox VE test hosts, with the calls and assertions that the tests of its procedures share. */
import assert from 'node:assert/strict';
import { deviceOf, model, parse } from '../../../../agent/core/conf/index.ts';
import type { HostView, OperationView, PlanAnswers, ProcedurePlan } from '../../../../electron/host/api.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import type { PveOptions } from '../../proxmox/pve-cluster.ts';
import { CLUSTER_NAME, LOCAL_CONF, PveHosts, SHARED_CONF } from '../../proxmox/pve-hosts.ts';

export const WAIT_MS = 90_000;
const OPERATION_MS = 400_000;

type Plan = ProcedurePlan | null | undefined;

/** This command fails once after a test has created the marker file. */
export const failOnce = (marker: string): string => `! rm "/run/fail-${marker}" 2>/dev/null`;

export const agreeTo = (plan: Plan): PlanAnswers => ({
  confirmed: plan?.confirmations.map(({ id }) => id) ?? [],
  passwords: {},
});
export const listFailures = (plan: Plan): string =>
  (plan ?? assert.fail('there is no plan')).checks
    .flatMap(({ detail, state }) => (state === 'fail' ? detail : []))
    .join(' ');
export const listCommands = (plan: Plan): string[] =>
  plan?.steps.flatMap(({ command }) => (/^pvecm (?!status|nodes)/.test(command ?? '') ? (command ?? []) : [])) ?? [];
/** Without addresses and options. */
export const listSubcommands = (plan: Plan): string[] =>
  listCommands(plan).flatMap((command) => /^pvecm (add|delnode \S+|expected \d|qdevice \w+)/.exec(command)?.[1] ?? []);

export class ProceduresOnPve extends AppOnCluster {
  readonly hosts: PveHosts;

  private constructor(hosts: PveHosts) {
    super(hosts, CLUSTER_NAME);
    this.hosts = hosts;
  }

  /** The app has no hosts yet. */
  static async up(options: PveOptions): Promise<ProceduresOnPve> {
    return new ProceduresOnPve(await PveHosts.up(options));
  }

  async addHosts(names: readonly string[]): Promise<void> {
    for (const name of names) await this.app.api.addHost(this.hosts.login(name));
    await until('the hosts', WAIT_MS, () => names.every((name) => this.hostOf(name).adopted !== null));
  }

  async run(name: string, script: string): Promise<string> {
    return (await this.hosts.run(name, script)).trim();
  }

  hostOf(name: string): HostView {
    const found = this.app.snapshot().hosts.find(({ host }) => host.address === this.hosts.address(name));
    return found ?? assert.fail(`the app has no host ${name}`);
  }

  nodeIdOf(name: string): number {
    return this.cluster.members.find((member) => member.name === name)?.nodeId ?? assert.fail(`${name} is no member`);
  }

  readConf(): Promise<string> {
    return this.hosts.run('hp1', `cat ${SHARED_CONF}`);
  }

  async finish(started: Promise<{ readonly operation: string }>, state: 'done' | 'failed'): Promise<OperationView> {
    const operation = await this.ended((await started).operation, OPERATION_MS);
    assert.deepEqual(structuredClone(operation), operation);
    assert.equal(operation.state, state, JSON.stringify(operation, null, 1));
    return operation;
  }

  async planJoin(names: readonly string[]): Promise<Plan> {
    const ids = names.map((name) => this.hostOf(name).id);
    return (await this.app.api.preflightJoin(this.cluster.id, ids)).procedure;
  }

  join(names: readonly string[], state: 'done' | 'failed' = 'done'): Promise<OperationView> {
    const ids = names.map((name) => this.hostOf(name).id);
    return this.finish(this.app.api.join(this.cluster.id, ids), state);
  }

  async planQDevice(name = 'qnetd'): Promise<Plan> {
    return (await this.app.api.planQDevice(this.cluster.id, { hostId: this.hostOf(name).id })).procedure;
  }

  /** Without the app, as the administration guide describes it. `votes`: the total afterwards. */
  async setUpQDevice(votes: number): Promise<void> {
    const address = this.hosts.address('qnetd');
    await this.run(
      'qnetd',
      `echo '${await this.run('hp1', 'cat /root/.ssh/id_rsa.pub')}' >> /root/.ssh/authorized_keys`,
    );
    await this.run('hp1', `ssh-keyscan -t ed25519 ${address} >> /root/.ssh/known_hosts`);
    await this.run('hp1', `pvecm qdevice setup ${address} 2>&1`);
    await until('the vote of the QDevice', WAIT_MS, () => this.quorate(votes));
  }

  countQuorumLosses(): Promise<string> {
    return this.run('hp1', "journalctl --unit=corosync | grep -c 'non-primary component'; :");
  }

  async assertVotes(names: readonly string[], votes: number): Promise<void> {
    for (const name of names) {
      const status = await this.run(name, 'pvecm status');
      assert.match(status, new RegExp(`Expected votes: +${votes}\\n.*\\nTotal votes: +${votes}\\n`), name);
      assert.match(status, /Quorate: +Yes/, name);
    }
  }

  /** `nodeNames`: those in corosync.conf, if a host has been renamed. */
  async assertCluster(names: readonly string[], { hasQDevice = false, nodeNames = names } = {}): Promise<void> {
    const conf = await this.readConf();
    assert.deepEqual(
      model(parse(conf)).nodelist.map(({ name }) => name),
      nodeNames,
    );
    assert.equal(deviceOf(conf) !== null, hasQDevice);
    await this.assertVotes(names, names.length + Number(hasQDevice));
    // Each node writes its own file, because another node's deletion may arrive between the lookup and the write.
    for (const name of names)
      await this.run(
        name,
        `cmp ${SHARED_CONF} ${LOCAL_CONF} && cd /etc/pve && echo > probe-${name} && rm probe-${name}`,
      );
    await this.hosts.assertKeysAuthorized(names);
  }

  async assertNoQDevice(names: readonly string[]): Promise<void> {
    await this.assertCluster(names);
    const traces = `pidof corosync-qdevice; systemctl is-failed corosync-qdevice | grep -x failed; ls -d /etc/corosync/qdevice/net/nssdb /etc/pve/q*.* /etc/systemd/system/*.wants/corosync-qdevice.service 2>/dev/null; :`;
    for (const name of names) assert.equal(await this.run(name, traces), '', name);
  }

  async assertStandalone(name: string): Promise<void> {
    const traces = `pidof corosync; find /etc/corosync /var/lib/corosync -name qnetd -prune -o -type f -print; ls ${SHARED_CONF} 2>/dev/null; :`;
    assert.equal(await this.run(name, traces), '');
    await this.run(name, 'echo > /etc/pve/probe && rm /etc/pve/probe');
    await until(`${name} as a free host`, WAIT_MS, () => {
      const { adopted, clusterId } = this.hostOf(name);
      return adopted !== null && clusterId === null;
    });
  }

  /** Guest 100 has run on hp1 since its first start, and no watchdog has fired. */
  async assertGuestUndisturbed(): Promise<void> {
    const { lab, resets } = this.hosts.cluster;
    const runs = await lab.readRuns();
    assert.deepEqual([runs.map(({ endMs, id, node }) => [id, node, endMs]), resets], [[['100', 'hp1', null]], []]);
  }
}
