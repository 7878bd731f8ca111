/** The app on hosts that are in no cluster yet, with what the tests of a build share. */
import assert from 'node:assert/strict';
import { setValue } from '../../../agent/core/conf/index.ts';
import { withQDevice } from '../../../agent/core/conf/qdevice-edits.ts';
import { nodeSetting, withSetting } from '../../../agent/core/conf/setting-edits.ts';
import { until as poll } from '../../../agent/os/wait.ts';
import type { BuildRequest, OperationView } from '../../../electron/host/api.ts';
import { AppOnCluster } from '../../node/app-on-cluster.ts';
import { until } from '../../node/lab-nodes.ts';
import { agreeTo, listFailures } from '../adopted/proxmox/procedures-on-pve.ts';
import type { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

export const NAME = 'fresh';
export const BUILD_MS = 1_800_000;

/** Adds to a draft what neither pcs nor pvecm would create by itself. */
export const toDesign =
  (qnetd: Host) =>
  (text: string): string => {
    const facts = { dialect: 'corosync3', hasTree: false, running: null } as const;
    const added = withQDevice(text, { host: qnetd.address, algorithm: 'ffsplit' }, facts);
    assert.ok(added.ok);
    return setValue(withSetting(added.value, nodeSetting(1, 'nodeid'), '7'), 'totem', 'token', '5000');
  };

export async function assertRunsDesign(nodes: readonly Host[]): Promise<void> {
  for (const host of nodes) {
    const keys = await host.runOnConsole('corosync-cmapctl');
    assert.match(keys, /^totem\.token \S+ = 5000$/m);
    assert.match(keys, /^runtime\.members\.7\.ip .*r\(1\)/m);
    assert.match(await host.runOnConsole('corosync-quorumtool -s'), /Total votes: +3\n[^]*Qdevice/);
  }
}

export class AppThatBuilds extends AppOnCluster {
  readonly #lab: HostLab;
  readonly #killed = new Set<string>();

  constructor(lab: HostLab, remove = () => lab.down(), bundle?: string) {
    const path = (name: string, file: string): string => lab.hosts.find((host) => host.name === name)?.path(file) ?? '';
    super({ path, remove, paths: { knownHosts: lab.knownHostsFile, bundle } }, NAME);
    this.#lab = lab;
  }

  /** Resolves to their IDs. */
  async addHosts(hosts: readonly Host[]): Promise<string[]> {
    const { identityFile } = this.#lab;
    for (const { address, name } of hosts)
      await this.app.api.addHost({ name, address, port: 22, user: 'root', identityFile });
    await this.#waitForHosts();
    return hosts.map(({ name }) => this.app.snapshot().hosts.find(({ host }) => host.name === name)?.id ?? '');
  }

  async #waitForHosts(): Promise<void> {
    await until('the hosts', 180_000, () =>
      this.app
        .snapshot()
        .hosts.every(({ agent, connection }) => connection.kind === 'connected' && agent.kind !== 'unknown'),
    );
  }

  get lastBuild(): OperationView {
    // An app that was only closed still stores the end of its build, which a killed one would not.
    const builds = this.app.snapshot().operations.filter(({ id, kind }) => kind === 'create' && !this.#killed.has(id));
    return builds.at(-1) ?? assert.fail('there is no build');
  }

  async assertBuilt(): Promise<void> {
    const { error, steps } = await this.ended(this.lastBuild.id, BUILD_MS);
    assert.equal(
      error,
      null,
      JSON.stringify(
        steps.map((step) => ({ ...step, output: step.output.slice(-8) })),
        null,
        1,
      ),
    );
  }

  async start(hostIds: readonly string[], request: BuildRequest): Promise<string> {
    const api = this.app.guardedApi();
    // After a kill, the hosts may still be carrying out the last command.
    let failures = '';
    const plan = await until('a plan without failures', 300_000, async () => {
      const made = await api.planBuild(hostIds, request);
      if (listFailures(made) !== failures) console.log(`# ${(failures = listFailures(made))}`);
      return failures === '' && made;
    });
    return (await api.buildCluster(hostIds, request, agreeTo(plan))).operation;
  }

  /**
   * Kills the app after each step whose ID matches `INTERRUPTIONS`, or else after `usualStep`. The app then starts again, and builds
   * again on what the last attempt has left.
   */
  async buildWithKills(hostIds: readonly string[], request: BuildRequest, usualStep: string): Promise<void> {
    const pattern = new RegExp(process.env['INTERRUPTIONS'] ?? `^${usualStep}$`);
    const killed = new Set<string>();
    for (;;) {
      await this.start(hostIds, request);
      const findStep = () =>
        this.lastBuild.steps.find(({ id, state }) => state === 'done' && pattern.test(id) && !killed.has(id));
      assert.ok(await poll(() => this.lastBuild.state !== 'running' || findStep() !== undefined, BUILD_MS, 50));
      if (this.lastBuild.state !== 'running') break;
      const { id } = findStep() ?? assert.fail();
      const operation = this.lastBuild.id;
      this.app.close();
      killed.add(id);
      this.#killed.add(operation);
      console.log(`# killed after ${id}`);
      this.reopen();
      await this.#waitForHosts();
      const { error } = await this.ended(operation);
      assert.match(error ?? '', /"Build cluster…" again/);
    }
    await this.assertBuilt();
    assert.notEqual(killed.size, 0);
  }
}
