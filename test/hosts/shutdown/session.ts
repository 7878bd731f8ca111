/** An app that shuts a cluster of test hosts down, and can be killed and opened again with the same settings. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView, ShutdownAnswer, ShutdownView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { appWith } from '../app-on-host.ts';
import type { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const WAIT_MINUTES = 5;

interface Cluster {
  readonly lab: HostLab;
  readonly nodes: readonly Host[];
  readonly bundleDirectory?: string;
}

export const PRINT_JOB = 'cd "$(ls -d /var/lib/ringmaster-backups/*-shutdown-* | tail -n 1)" && tail -n 25 state log';

export const log = (line: string): void => console.log(`${new Date().toISOString().slice(11, 19)} ${line}`);

export class Session {
  readonly #rig: Cluster;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  #app: HostApp | null = null;
  #activity = '';

  constructor(rig: Cluster) {
    this.#rig = rig;
  }

  get app(): HostApp {
    return (this.#app ??= appWith(this.#rig.lab, this.#settings, this.#rig.bundleDirectory));
  }

  get cluster(): ClusterView | undefined {
    return this.app.snapshot().clusters[0];
  }

  get view(): ShutdownView | undefined {
    return this.app.snapshot().shutdowns?.[0];
  }

  async addHosts(): Promise<void> {
    const { identityFile } = this.#rig.lab;
    for (const { address, name } of this.#rig.nodes)
      await this.app.api.addHost({ name, address, port: 22, user: 'root', identityFile });
  }

  kill(): void {
    this.#app?.close();
    this.#app = null;
  }

  close(): void {
    this.kill();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }

  async waitFor(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    for (let minutes = 0; minutes < WAIT_MINUTES; minutes++) {
      if (await until(holds, 60_000, 500)) return log(what);
      const jobs = await Promise.all(this.#rig.nodes.map((host) => host.attemptOnConsole(PRINT_JOB)));
      const logs = jobs.map(({ stdout, stderr }, index) => `--- hp${index + 1}\n${stdout}${stderr}`);
      log(`waiting for ${what}: ${JSON.stringify(this.#app?.snapshot().shutdowns)}\n${logs.join('\n')}`);
    }
    assert.fail(`waited for ${what}`);
  }

  async waitForView(what: string, holds: (view: ShutdownView) => boolean): Promise<ShutdownView> {
    await this.waitFor(what, () => {
      const { view } = this;
      if (view === undefined) return false;
      const activity = view.nodes.map((node) => node.activity ?? '-').join(' | ');
      const isNew = activity !== this.#activity && view.nodes.some((node) => node.activity !== null);
      if (isNew) log(`  ${view.phase}: ${(this.#activity = activity)}`);
      if (holds(view)) return true;
      if (isNew && process.env['SHUTDOWN_KILLS'] !== undefined) this.kill();
      return false;
    });
    return this.view ?? assert.fail();
  }

  async answer(answer: ShutdownAnswer): Promise<void> {
    const offers = ({ answers }: ShutdownView): boolean => answers.some(({ kind }) => kind === answer);
    await this.app.api.answerShutdown((await this.waitForView(`the answer ${answer}`, offers)).id, answer);
  }

  /** Resolves to the warnings of the plan. */
  async shutDown(killAfterS: number | null): Promise<string> {
    let refusal = '';
    const isPossible = async (): Promise<boolean> => {
      const { id = '', members = [] } = this.cluster ?? {};
      if (
        members.filter(({ state }) => state === 'member').length !== this.#rig.nodes.filter(({ isOn }) => isOn).length
      )
        return false;
      const failed = await this.app.api
        .planShutdown(id, { killAfterS })
        .then(({ checks }) => checks.find(({ state }) => state === 'fail')?.detail ?? null, String);
      if (failed !== null && failed !== refusal) log(`  ${(refusal = failed)}`);
      return failed === null;
    };
    await this.waitFor('a plan', isPossible);
    const { checks } = await this.app.api.planShutdown(this.cluster?.id ?? '', { killAfterS });
    const { operation } = await this.app.api.shutDownCluster(this.cluster?.id ?? '', { killAfterS });
    const find = () => this.app.snapshot().operations.find(({ id }) => id === operation);
    await this.waitFor('the jobs', () => find()?.state !== 'running');
    assert.equal(find()?.error, null);
    return checks.map(({ detail }) => detail).join(' ');
  }

  waitUntilOff(): Promise<void> {
    return this.waitFor('all nodes are off', () => this.#rig.nodes.every(({ isOn }) => !isOn));
  }

  waitUntilAsked(id: string): Promise<ShutdownView> {
    return this.waitForView('the question', ({ detail, needsAttention }) => needsAttention && detail.includes(id));
  }
}
