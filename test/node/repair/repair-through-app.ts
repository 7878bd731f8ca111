/** Repairs a cluster through the calls of the page, or by clicks in the page itself. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { buildPage } from '../../../build/page.ts';
import type {
  CauseKind,
  MissingNodesChoice,
  OperationView,
  RepairRequest,
  ReviewedRepair,
} from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { fragmentOf } from '../../../renderer/routing/address.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { repairByClicks } from '../../e2e/repair/repair-by-clicks.ts';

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

export class RepairThroughApp {
  readonly #app: HostApp;
  readonly #name: string;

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
    const steps = view.steps.map(
      ({ output, state, title, where }) => `${state} ${where}: ${title} ${output.join(' | ')}`,
    );
    assert.equal(view.state, 'done', `${view.error}\n${steps.join('\n')}\n${describePlan(plan)}`);
    return view;
  }

  async repair(causes: readonly CauseKind[], request: RepairRequest = {}): Promise<ReviewedRepair> {
    const plan = await this.plan(causes, request);
    await this.run(plan, request);
    return plan;
  }

  /** Returns the plan that the page has run. The browser is open only for this repair. */
  async repairInPage(causes: readonly CauseKind[], missingNodes?: MissingNodesChoice): Promise<ReviewedRepair> {
    const staticDirectory = await buildPage(project);
    await this.plan(causes, { missingNodes });
    const planning = mock.method(this.#app.api, 'planRepair');
    const server = await serveBrowser(this.#app, { staticDirectory });
    let view: OpenPage | undefined;
    try {
      view = await openPage(server.address());
      const fragment = fragmentOf({ screen: 'topology', rest: '', cluster: this.#clusterId, query: {} });
      await view.page.evaluate(`location.hash = ${JSON.stringify(fragment)}`);
      await repairByClicks(view, causes, missingNodes);
      assert.deepEqual(view.complaints, []);
      return (await planning.mock.calls.at(-1)?.result) ?? assert.fail('the page has asked for no plan');
    } finally {
      planning.mock.restore();
      await view?.close();
      await server.close();
    }
  }
}
