/** The app's back end on the Proxmox VE test cluster. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterView, OperationView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { until } from '../../node/lab-nodes.ts';
import { appOn, appWith } from '../app-on-host.ts';
import type { PveCluster } from './pve-cluster.ts';

export class AppOnPve {
  app: HostApp;
  readonly #pve: PveCluster;
  readonly #settings: string;

  private constructor(pve: PveCluster, settings: string, app: HostApp) {
    this.#pve = pve;
    this.#settings = settings;
    this.app = app;
  }

  /** Resolves when the app has inspected every host. */
  static async connect(pve: PveCluster): Promise<AppOnPve> {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const session = new AppOnPve(pve, settings, await appOn(pve.lab, settings));
    await session.#waitForHosts();
    return session;
  }

  async #waitForHosts(): Promise<void> {
    await until('the hosts', 120_000, () => {
      const { clusters, hosts } = this.app.snapshot();
      return (
        clusters.length > 0 && hosts.every(({ adopted, connection }) => adopted && connection.kind === 'connected')
      );
    });
  }

  get cluster(): ClusterView {
    return this.app.snapshot().clusters[0] ?? assert.fail('the app shows no cluster');
  }

  operation(id: string): OperationView {
    return this.app.snapshot().operations.find((operation) => operation.id === id) ?? assert.fail();
  }

  async waitForEnd({ operation }: { readonly operation: string }, timeoutMs = 600_000): Promise<OperationView> {
    await until('the operation', timeoutMs, () => this.operation(operation).state !== 'running');
    return this.operation(operation);
  }

  /** Starts the app again after `app.close()`. */
  async reopen(): Promise<void> {
    this.app = appWith(this.#pve.lab, this.#settings);
    await this.#waitForHosts();
  }

  close(): void {
    this.app.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}
