/** Repairs a cluster through the calls of the page, or by clicks in the page itself. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { buildPage } from '../../../build/page.ts';
import type { CauseKind, OperationView, RepairRequest, ReviewedRepair } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { fragmentOf } from '../../../renderer/shared/routing/address.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { repairByClicks } from '../../e2e/repair/repair-by-clicks.ts';
import { findContradiction } from './status-agrees.ts';

const POLL_MS = 250;
const PLAN_MS = 60_000;
const REPAIR_MS = 400_000;

const describePlan = ({ blockers, causes, nodes, steps, warnings }: ReviewedRepair): string =>
  JSON.stringify(
    {
      causes,
      blockers,
      warnings,
      steps: steps.map(({ title, where }) => `${where}: ${title}`),
      facts: nodes.map(({ facts }) => facts.map(({ value }) => value).join('; ')),
    },
    null,
    1,
  );

const describeSteps = ({ steps }: OperationView): string =>
  steps.map(({ output, state, title, where }) => `${state} ${where}: ${title} ${output.join(' | ')}`).join('\n');

export class RepairThroughApp {
  readonly #app: HostApp;
  readonly #name: string;
  #server: Awaited<ReturnType<typeof serveBrowser>> | undefined;
  #view: OpenPage | undefined;

  constructor(app: HostApp, clusterName: string) {
    this.#app = app;
    this.#name = clusterName;
  }

  get #clusterId(): string {
    const found = this.#app.snapshot().clusters.filter(({ name }) => name === this.#name);
    assert.equal(found.length, 1, `the app shows ${found.length} clusters named ${this.#name}`);
    return found[0]?.id ?? '';
  }

  /** Plans until exactly these causes are found: the nodes take some seconds to notice a fault, and the app to connect again. */
  async plan(
    causes: readonly CauseKind[],
    request: RepairRequest = {},
    isReady = ({ blockers }: ReviewedRepair) => blockers.length === 0,
  ): Promise<ReviewedRepair> {
    const last: { plan?: ReviewedRepair; error?: unknown } = {};
    const isFound = async (): Promise<boolean> => {
      try {
        last.plan = await this.#app.api.planRepair(this.#clusterId, request);
      } catch (error) {
        last.error = error;
        return false;
      }
      const kinds = new Set(last.plan.causes.map(({ kind }) => kind));
      return kinds.size === causes.length && causes.every((kind) => kinds.has(kind)) && isReady(last.plan);
    };
    const isDone = await until(isFound, PLAN_MS, 1000);
    assert.ok(last.plan, String(last.error));
    assert.ok(isDone, `expected the causes ${causes.join()}: ${describePlan(last.plan)}`);
    assert.equal(await findContradiction(this.#app, this.#clusterId, last.plan), null);
    return last.plan;
  }

  /** `onProgress` sees the operation ten times a second. */
  async attempt(
    plan: ReviewedRepair,
    request: RepairRequest = {},
    confirmed = plan.confirmations.map(({ id }) => id),
    onProgress: (view: OperationView) => unknown = () => undefined,
  ): Promise<OperationView> {
    const { operation } = await this.#app.api.repair(this.#clusterId, request, { planId: plan.id, confirmed });
    return this.#follow(operation, onProgress);
  }

  async #follow(operation: string, onProgress: (view: OperationView) => unknown): Promise<OperationView> {
    const view = (): OperationView =>
      this.#app.snapshot().operations.find(({ id }) => id === operation) ?? assert.fail();
    const hasEnded = async (): Promise<boolean> => {
      await onProgress(view());
      return view().state !== 'running';
    };
    await until(hasEnded, REPAIR_MS, 100);
    return view();
  }

  async run(plan: ReviewedRepair, request: RepairRequest = {}): Promise<OperationView> {
    const view = await this.attempt(plan, request);
    assert.equal(view.state, 'done', `${view.error}\n${describeSteps(view)}\n${describePlan(plan)}`);
    return view;
  }

  async repair(causes: readonly CauseKind[], request: RepairRequest = {}): Promise<ReviewedRepair> {
    const plan = await this.plan(causes, request);
    await this.run(plan, request);
    return plan;
  }

  /** Returns the plan that the page has run, and prints the clicks and the seconds since the first one. Call `close` in the end. */
  async repairInPage(causes: readonly CauseKind[], request: RepairRequest = {}): Promise<ReviewedRepair> {
    this.#server ??= await serveBrowser(this.#app, { staticDirectory: await buildPage(project) });
    this.#view ??= await openPage('about:blank');
    const { complaints, page } = this.#view;
    const expected = await this.plan(causes, request);
    const planning = mock.method(this.#app.api, 'planRepair');
    let lastFaultMs = 0;
    /** The title of the running step, at each poll. */
    const polls: string[] = [];
    const watching = setInterval(() => {
      const { clusters, operations } = this.#app.snapshot();
      polls.push(
        ...operations.flatMap(({ steps }) => steps.flatMap(({ state, title }) => (state === 'running' ? title : []))),
      );
      const cluster = clusters.find(({ name }) => name === this.#name);
      const online = cluster?.members.filter(({ state }) => state === 'member').length ?? 0;
      const wanted = expected.nodes.filter(({ hostId }) => hostId !== null).length;
      if (cluster?.quorum.quorate !== true || online < wanted) lastFaultMs = Date.now();
    }, POLL_MS);
    try {
      await page.goto(this.#server.address());
      const fragment = fragmentOf({ screen: 'topology', rest: '', cluster: this.#clusterId, query: {} });
      await page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
      const { clicks, startedMs } = await repairByClicks(this.#view, causes, request);
      const since = (ms: number): number => Math.max(0, Math.round((ms - startedMs) / 1000));
      const slowest = [...Map.groupBy(polls, String)]
        .sort(([, a], [, b]) => b.length - a.length)
        .slice(0, 3)
        .map(([title, { length }]) => `${title}: ${Math.round((length * POLL_MS) / 1000)} s`);
      console.log(
        `Repaired ${causes.join(' and ')}: ${clicks} clicks, quorate with all nodes after ${since(lastFaultMs)} s, done after ${since(Date.now())} s (${slowest.join('; ')})`,
      );
      assert.deepEqual(complaints, []);
      return (await planning.mock.calls.at(-1)?.result) ?? assert.fail('the page has asked for no plan');
    } catch (error) {
      const operation = this.#app.snapshot().operations.toSorted((a, b) => b.startedMs - a.startedMs)[0];
      console.log(`${describePlan(expected)}\n${operation === undefined ? '' : describeSteps(operation)}`);
      throw error;
    } finally {
      clearInterval(watching);
      planning.mock.restore();
      // An open page would use processor time while the nodes reboot.
      await page.goto('about:blank');
    }
  }

  async close(): Promise<void> {
    await this.#view?.close();
    await this.#server?.close();
  }
}
