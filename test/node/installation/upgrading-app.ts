/** The app on the nodes of a lab whose agents are of another release. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterView, OperationView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { until } from '../lab-nodes.ts';

export class UpgradingApp {
  readonly app: HostApp;
  readonly #settingsDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-upgrade-'));

  /** Resolves when the agents of `online` have reported. */
  static async open(lab: LabStatus, bundleDirectory: string, online = lab.nodes.length): Promise<UpgradingApp> {
    const opened = new UpgradingApp(lab, bundleDirectory);
    const { nodes, user, identityFile } = lab;
    for (const { name, address, port } of nodes)
      await opened.app.api.addHost({ name, address, port, user, identityFile });
    const count = (): number =>
      opened.app.snapshot().hosts.filter(({ agent, clusterId }) => agent.kind === 'running' && clusterId !== null)
        .length;
    await until('the reports of the agents', 60_000, () => count() === online).catch((error: unknown) => {
      opened.close();
      throw error;
    });
    return opened;
  }

  private constructor({ knownHostsFile }: LabStatus, bundleDirectory: string) {
    const settingsDirectory = this.#settingsDirectory;
    this.app = new HostApp({ settingsDirectory, knownHostsFile, lab: null, bundleDirectory, shell: 'browser' });
  }

  get cluster(): ClusterView {
    return this.app.snapshot().clusters[0] ?? assert.fail('the app shows no cluster');
  }

  hostId(name: string): string {
    return this.app.snapshot().hosts.find(({ host }) => host.name === name)?.id ?? assert.fail(name);
  }

  async ended(started: Promise<{ operation: string }>): Promise<OperationView> {
    const { operation } = await started;
    return until('the end of the operation', 300_000, () => {
      const found = this.app.snapshot().operations.find(({ id }) => id === operation);
      return found === undefined || found.state === 'running' ? null : found;
    });
  }

  /** Resolves when the upgrade has succeeded. */
  async upgrade(allowsQuorumLoss = false): Promise<OperationView> {
    const ended = await this.ended(this.app.guardedApi().upgradeAgents(this.cluster.id, allowsQuorumLoss));
    assert.equal(ended.state, 'done', `${ended.error}\n${JSON.stringify(ended.steps, null, 1)}`);
    return ended;
  }

  close(): void {
    this.app.close();
    rmSync(this.#settingsDirectory, { recursive: true, force: true });
  }
}
