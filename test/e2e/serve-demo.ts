/** Serves the real page and the real app on the demo, for the tests that need no real node. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { buildDemo } from '../../build/demo.ts';
import { buildPage } from '../../build/page.ts';
import { project } from '../../build/project.ts';
import type { BackendApi, ClusterView, OperationView } from '../../electron/host/api.ts';
import { HostApp } from '../../electron/host/app.ts';
import { serveBrowser, type BrowserServer } from '../../electron/host/web/server.ts';
import { inRealTime } from './fast-clock.ts';

const PATIENCE_MS = 60_000;
/** The demo's past day and its guests take seven processor seconds, and may get a tenth of a core in a test run. */
const START_MS = 240_000;

export class DemoApp {
  /** The folder of the app's settings. */
  readonly home = mkdtempSync(join(tmpdir(), 'ringmaster-demo-'));
  readonly app: HostApp;
  readonly api: BackendApi;
  #server: BrowserServer | null = null;

  /** An app that offers the demo, and has not started it. */
  static async open(): Promise<DemoApp> {
    return new DemoApp(await buildDemo());
  }

  /** An app whose demo is ready. */
  static async start(): Promise<DemoApp> {
    const demo = await DemoApp.open();
    try {
      await demo.api.startDemo();
      await demo.ready();
      return demo;
    } catch (error) {
      // The caller gets nothing to close, and the demo's thread would keep its process alive.
      await demo.close();
      throw error;
    }
  }

  private constructor(demoDirectory: string) {
    this.app = new HostApp({
      demoDirectory,
      settingsDirectory: this.home,
      knownHostsFile: join(this.home, 'known_hosts'),
      lab: null,
      bundleDirectory: this.home,
      shell: 'browser',
    });
    this.api = this.app.api;
  }

  /** An address of the page, which works once. */
  async address(): Promise<string> {
    this.#server ??= await serveBrowser(this.app, { staticDirectory: await buildPage(project) });
    return this.#server.address();
  }

  cluster(name = 'demo'): ClusterView {
    return this.app.snapshot().clusters.find((one) => one.name === name) ?? assert.fail(`there is no cluster ${name}`);
  }

  hostId(name: string): string {
    return this.app.snapshot().hosts.find(({ host }) => host.name === name)?.id ?? assert.fail(`no host ${name}`);
  }

  /** Waits until the demo has started and has its guests. After a reset, pass the old demo's name as `former`, so that it does not count. */
  async ready(former?: string): Promise<void> {
    const isReady = (): boolean => {
      const { hosts, lab } = this.app.snapshot();
      assert.equal(lab?.demo?.failure ?? null, null);
      const hasAgents = hosts.every(({ agent, simulated }) => !simulated || agent.kind === 'running');
      return lab?.starting === false && lab.demo?.run !== former && hasAgents;
    };
    await this.waitFor('the demo is ready', isReady, START_MS);
    const { id } = this.cluster();
    const isSetUp = async (): Promise<boolean> => {
      const { tasks } = await this.api.tasks({ most: 50 });
      return (
        tasks.filter(({ kind, outcome }) => kind === 'back-up-guest' && outcome === 'done').length === 2 &&
        (await this.api.guests(id)).guests.filter(({ state }) => state === 'running').length === 3
      );
    };
    await this.waitFor('the guests and their backups', isSetUp, START_MS);
  }

  /** Fails with the last events of the nodes. */
  async waitFor(what: string, look: () => boolean | Promise<boolean>, withinMs = PATIENCE_MS): Promise<void> {
    if (await until(look, inRealTime(withinMs), 100)) return;
    const events = (await this.api.eventLog()).slice(-30).map(({ hostName, message }) => `${hostName}: ${message}`);
    assert.fail(`not seen: ${what}\n${events.join('\n')}`);
  }

  /** Waits for the end of the operation that a call has started. */
  async ended(started: Promise<{ operation: string }>): Promise<OperationView> {
    const { operation } = await started;
    const view = (): OperationView =>
      this.app.snapshot().operations.find(({ id }) => id === operation) ?? assert.fail('the operation is gone');
    await this.waitFor(`the end of "${view().title}"`, () => view().state !== 'running');
    return view();
  }

  async done(started: Promise<{ operation: string }>): Promise<void> {
    const { error, state } = await this.ended(started);
    assert.deepEqual({ state, error }, { state: 'done', error: null });
  }

  /** Begins the trial of an edit of corosync.conf, also of one that the network test advises against. */
  async apply(
    edit: (text: string) => string,
    confirmWithinMs = 60_000,
    cluster = 'demo',
  ): Promise<{ operation: string }> {
    const { id } = this.cluster(cluster);
    const { file } = await this.api.openConf(id);
    const { baseDigest, method, text } = await this.api.planConf(id, edit(file.text), file.digest);
    return this.api.applyConf(id, { text, baseDigest, method, confirmWithinMs, allowQuorumLoss: true });
  }

  /** /etc/corosync/corosync.conf of each member that answers, by name. */
  async confsOnDisk(): Promise<Record<string, string>> {
    const { nodes } = await this.api.openConf(this.cluster().id);
    return Object.fromEntries(nodes.flatMap(({ local, nodeName }) => (local === null ? [] : [[nodeName, local.text]])));
  }

  /** A file of /etc/pve, as this node has it. */
  async read(node: string, path: string): Promise<string> {
    return Buffer.from(await this.api.readFile(this.hostId(node), path), 'base64').toString();
  }

  async close(): Promise<void> {
    await this.#server?.close();
    this.app.close();
    rmSync(this.home, { recursive: true, force: true });
  }
}
