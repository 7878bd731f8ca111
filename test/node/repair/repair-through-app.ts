/** Repairs a cluster through the calls of the page. */
import assert from 'node:assert/strict';
import { until } from '../../../agent/os/wait.ts';
import type { CauseKind, OperationView, RepairRequest, ReviewedRepair } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';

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
}
