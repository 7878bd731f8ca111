/** Does what a button or a manual task of the page leads to. The administrator confirms only what is true at the site. */
import assert from 'node:assert/strict';
import type { ManualTask } from '../../agent/core/health/finding.ts';
import { until } from '../../agent/os/wait.ts';
import type { PlanAnswers, ProcedurePlan, RepairRequest } from '../../electron/host/api.ts';
import type { RemedyButton } from '../../renderer/features/health/remedy-buttons.ts';
import { readCluster, type Desk } from './site.ts';

export interface Move {
  readonly name: string;
  run(): Promise<unknown>;
}

export const FIX_NETWORK = 'fix the network';

const OPERATION_MS = 20 * 60_000;

async function finish({ app, log }: Desk, started: Promise<{ operation: string }>): Promise<void> {
  const { operation } = await started;
  const read = () => app.snapshot().operations.find(({ id }) => id === operation) ?? assert.fail('It has vanished.');
  await until(() => read().state !== 'running', OPERATION_MS, 5000);
  const { error, result, state, steps, title } = read();
  assert.notEqual(
    state,
    'running',
    `"${title}" does not end: ${JSON.stringify(steps.find((step) => step.state === 'running'))}`,
  );
  assert.equal(state, 'done', `"${title}" was offered, and has failed: ${error}`);
  log(`  ${result}`);
}

function approve(plan: ProcedurePlan | undefined): PlanAnswers {
  const { checks = [], confirmations = [] } = plan ?? {};
  const refusals = checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : []));
  assert.deepEqual(refusals, [], `The dialog of an offered button refuses: ${refusals.join(' ')}`);
  return { confirmed: confirmations.map(({ id }) => id), passwords: {} };
}

async function repair(desk: Desk, first: RepairRequest): Promise<void> {
  const { api, chance, site } = desk;
  const { id } = readCluster(desk);
  const { missingNodes } = await api.planRepair(id, first);
  const areLost = missingNodes?.names.every((name) => site.stateOf(name) === 'lost') === true;
  const choice = areLost && chance.happens(0.5) ? 'permanent' : 'temporary';
  const areOff = missingNodes?.names.every((name) => site.stateOf(name) !== 'running') === true;
  const request: RepairRequest = areOff ? { ...first, missingNodes: choice } : first;
  const { blockers, confirmations, id: planId, steps } = await api.planRepair(id, request);
  assert.ok(steps.length > 0, `The offered repair has no steps. ${blockers.join(' ')}`);
  desk.log(`  ${JSON.stringify(request)}: ${[...new Set(steps.map(({ action }) => action.kind))].join(', ')}`);
  await finish(desk, api.repair(id, request, { planId, confirmed: confirmations.map((asked) => asked.id) }));
}

async function remove(desk: Desk, nodeIds: readonly number[]): Promise<void> {
  const { id } = readCluster(desk);
  const plan = await desk.api.planRemoval(id, nodeIds);
  await finish(desk, desk.api.removeNodes(id, nodeIds, true, approve(plan?.procedure)));
}

/** Empty where the button does not fit the site, or only leads to another page. */
export function pressButton(desk: Desk, { does, text }: Pick<RemedyButton, 'does' | 'text'>): Move[] {
  const { api, site } = desk;
  const { id } = readCluster(desk);
  const move = (run: Move['run'], fits = true): Move[] => (fits ? [{ name: text, run }] : []);
  switch (does.kind) {
    case 'repair':
      return move(() => repair(desk, does.offer.request));
    case 'rejoin':
      return move(() => repair(desk, does.request));
    case 'remove-nodes':
      return move(
        () =>
          remove(
            desk,
            does.nodes.map(({ nodeId }) => nodeId),
          ),
        does.nodes.every(({ name }) => site.stateOf(name) === 'lost'),
      );
    case 'recover-guests':
      return move(() => finish(desk, api.recoverGuests(id, does.nodeId, true)), site.stateOf(does.name) !== 'running');
    case 'separate-node':
      return move(async () =>
        finish(desk, api.separateNode(id, does.nodeId, approve(await api.planSeparation(id, does.nodeId)))),
      );
    case 'acknowledge':
      return move(() => api.acknowledge(id, does.events));
    default:
      return [];
  }
}

export function doTask({ site }: Desk, task: ManualTask): Move[] {
  if (task.kind === 'fix-network')
    return site.isNetworkCut() ? [{ name: FIX_NETWORK, run: () => site.fixNetwork() }] : [];
  if (task.kind === 'power-off')
    return task.nodes
      .filter((node) => site.stateOf(node) === 'running')
      .map((node) => ({ name: `power off ${node}`, run: () => site.powerOff(node) }));
  return task.nodes
    .filter((node) => site.stateOf(node) === 'off')
    .map((node) => ({ name: `power on ${node}`, run: () => site.powerOn(node) }));
}

/** The button "Add a node", once all nodes are online. */
export function addSpareNode(desk: Desk): Move[] {
  const { api, app, site } = desk;
  const { id, members } = readCluster(desk);
  const spare = app
    .snapshot()
    .hosts.find(({ clusterId, connection }) => clusterId === null && connection.kind === 'connected');
  if (spare === undefined || members.some(({ state }) => state !== 'member')) return [];
  const run = async (): Promise<void> => {
    // The last node of a cluster shows no sign of a cut cable. Whoever adds a node connects it to that one.
    if (site.isNetworkCut()) await site.fixNetwork();
    await finish(desk, api.join(id, [spare.id], approve((await api.preflightJoin(id, [spare.id])).procedure)));
  };
  return [{ name: `join ${spare.host.name}`, run }];
}
