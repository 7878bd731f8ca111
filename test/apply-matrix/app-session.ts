/** The app's back end on a target, called as the page calls it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView, ConfPlan, OperationView } from '../../electron/host/api.ts';
import { HostApp } from '../../electron/host/app.ts';
import type { Target } from './target.ts';

export class AppSession {
  readonly #target: Target;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  #app: HostApp;
  #clusterId = '';

  constructor(target: Target) {
    this.#target = target;
    this.#app = this.#start();
  }

  #start(): HostApp {
    return new HostApp({
      settingsDirectory: this.#settings,
      knownHostsFile: this.#target.knownHostsFile,
      bundleDirectory: this.#target.bundleDirectory ?? join(this.#settings, 'no-bundle'),
      lab: null,
      shell: 'browser',
    });
  }

  /** Adds the hosts, and resolves when the app shows their cluster. */
  async connect(): Promise<void> {
    for (const { login } of this.#target.nodes) await this.#app.api.addHost(login);
    const find = (): ClusterView | undefined =>
      this.#app.snapshot().clusters.find(({ members, quorum }) => {
        const known = members.filter(({ hostId, state }) => hostId !== null && state === 'member');
        return quorum.quorate && known.length === 3;
      });
    const hasAgents = (): boolean =>
      this.#target.bundleDirectory === null ||
      this.#app.snapshot().hosts.every(({ agent }) => agent.kind === 'running');
    const isFound = await until(() => hasAgents() && find() !== undefined, 90_000, 100);
    assert.ok(isFound, `the app does not show the cluster: ${JSON.stringify(this.#app.snapshot().hosts)}`);
    this.#clusterId = find()?.id ?? '';
  }

  /** `text` replaces the whole file in the editor. */
  async plan(text: string): Promise<ConfPlan> {
    const { file } = await this.#app.api.openConf(this.#clusterId);
    return this.#app.api.planConf(this.#clusterId, text, file.digest);
  }

  /** Starts the apply with the defaults of the dialog, and resolves to the id of its operation. */
  async apply({ baseDigest, method, text, version }: ConfPlan, confirmWithinMs: number): Promise<string> {
    const request = { text, baseDigest, method, version, confirmWithinMs, disarmHa: true };
    return (await this.#app.api.applyConf(this.#clusterId, request)).operation;
  }

  /** Null while the operation runs. */
  findEnded(operation: string): OperationView | null {
    return this.#app.snapshot().operations.find(({ id, state }) => id === operation && state !== 'running') ?? null;
  }

  /** Resolves to null when the operation still runs after this time. */
  async waitForEnd(operation: string, timeoutMs: number): Promise<OperationView | null> {
    await until(() => this.findEnded(operation) !== null, timeoutMs, 100);
    return this.findEnded(operation);
  }

  keep(): Promise<string> {
    return this.#app.api.confirmConf(this.#clusterId);
  }

  rollBack(): Promise<string> {
    return this.#app.api.revertConf(this.#clusterId);
  }

  /** Drops all connections at once, in the middle of whatever runs. */
  kill(): void {
    this.#app.close();
  }

  /** Starts a killed app again with its settings. */
  restart(): void {
    this.#app = this.#start();
  }

  close(): void {
    this.#app.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}
