/** The steps that the tests of all cluster types share: the app on three hosts, of which hp3 is switched off on purpose. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setValue } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterMember, ClusterView, ConfPlan, OperationView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { appOn, appWith } from '../app-on-host.ts';
import type { HostLab } from '../lab/host-lab.ts';

const WAIT_MS = 150_000;

export const withToken = (ms: number) => (text: string) => setValue(text, 'totem', 'token', String(ms));

export class OffSession {
  app: HostApp;
  readonly #reopen: () => HostApp;
  readonly #settings: string;

  private constructor(app: HostApp, settings: string, reopen: () => HostApp) {
    this.app = app;
    this.#settings = settings;
    this.#reopen = reopen;
  }

  static async open(lab: HostLab, bundle?: string): Promise<OffSession> {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const session = new OffSession(await appOn(lab, settings, bundle), settings, () => appWith(lab, settings, bundle));
    await session.waitUntilWhole();
    return session;
  }

  #find(): ClusterView | undefined {
    return this.app.snapshot().clusters.find(({ members }) => members.length === 3);
  }

  get cluster(): ClusterView {
    return this.#find() ?? assert.fail('the app shows no cluster');
  }

  get hp3(): ClusterMember {
    return this.cluster.members[2] ?? assert.fail();
  }

  describe(): string {
    const { findings = [], health, members = [] } = this.#find() ?? {};
    return [
      `${health?.level}: ${health?.headline}`,
      ...findings.map(({ fault, message, severity }) => `${severity} ${fault}: ${message}`),
      JSON.stringify(members.map(({ offMark, runningVersion, status }) => ({ status, offMark, runningVersion }))),
      ...this.app
        .snapshot()
        .operations.map(({ error, result, state, title }) => `${title}: ${state}: ${error ?? result}`),
    ].join('\n');
  }

  async waitFor(what: string, holds: (cluster: ClusterView) => boolean): Promise<void> {
    const isThere = await until(() => this.#find() !== undefined && holds(this.cluster), WAIT_MS, 300);
    assert.ok(isThere, `waited for ${what}:\n${this.describe()}`);
    console.log(`${new Date().toISOString().slice(11, 19)} ${what}: ${this.cluster.health.headline}`);
  }

  waitUntilWhole(): Promise<void> {
    return this.waitFor(
      'a whole cluster without a mark',
      ({ configVersion, health, members }) =>
        health.isSound && members.every((node) => node.runningVersion === configVersion && node.offMark === undefined),
    );
  }

  mark(): Promise<void> {
    return this.app.api.markOff(this.cluster.id, this.hp3.nodeId, true);
  }

  /** The banner of the page appears unless the cluster is sound. */
  async waitUntilCalm(): Promise<void> {
    await this.waitFor(
      'no alarm',
      ({ health, members }) =>
        health.isSound &&
        this.hp3.offMark?.isOff === true &&
        members.slice(0, 2).every((node) => node.diskVersion !== null || node.runningVersion !== null),
    );
    assert.equal(this.cluster.health.survives, 0);
    assert.match(this.cluster.health.headline, /^1 node is off on purpose, and the others are online/);
  }

  waitForAlarm(objection: RegExp): Promise<void> {
    return this.waitFor(
      'an alarm',
      ({ health }) => !health.isSound && objection.test(this.hp3.offMark?.objection ?? ''),
    );
  }

  async plan(change: (text: string) => string): Promise<ConfPlan> {
    const { file } = await this.app.api.openConf(this.cluster.id);
    return this.app.api.planConf(this.cluster.id, change(file.text), file.digest);
  }

  async applyAndKeep(change: (text: string) => string): Promise<ConfPlan> {
    const plan = await this.plan(change);
    const { baseDigest, method, text } = plan;
    const request = { text, baseDigest, method, confirmWithinMs: 120_000, disarmHa: plan.ha?.needsDisarm ?? false };
    const { operation } = await this.app.api.applyConf(this.cluster.id, request);
    await this.succeeded(({ id }) => id === operation);
    await this.app.api.confirmConf(this.cluster.id);
    await this.waitFor('the end of the trial', ({ apply, trial }) => apply === null && trial === undefined);
    return plan;
  }

  async succeeded(isWanted: (operation: OperationView) => boolean): Promise<OperationView> {
    const find = () => this.app.snapshot().operations.findLast(isWanted);
    await until(() => (find()?.state ?? 'running') !== 'running', 2 * WAIT_MS, 300);
    assert.equal(find()?.state, 'done', this.describe());
    return find() ?? assert.fail();
  }

  restart(): void {
    this.app.close();
    this.app = this.#reopen();
  }

  close(): void {
    this.app.close();
    rmSync(this.#settings, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Prints the token timeout and the config_version that Corosync runs, and its number of members. */
export const RUNNING = `echo $( { corosync-cmapctl -g totem.token; corosync-cmapctl -g totem.config_version; } | sed 's/.*= //') $(corosync-quorumtool -s | sed -n 's/^Nodes: *//p')`;
