/** Builds a cluster from a drawn corosync.conf: its driver creates it, and the usual procedures complete it. */
import { listed } from '../../../agent/core/conf/named-node.ts';
import { fullSentence } from '../../../agent/core/procedure.ts';
import type { BuildRequest, PlanAnswers, ProcedurePlan } from '../api.ts';
import { author } from '../author.ts';
import { runReading } from '../command-scope.ts';
import { findRefusal, NO_ANSWERS, prepareProcedure } from '../drivers/adopted/membership/procedure.ts';
import type { PreparedProcedure } from '../drivers/adopted/membership/procedure.ts';
import { requireFeature } from '../drivers/capabilities.ts';
import type { Design } from '../drivers/creation/design.ts';
import type { DriverContext } from '../drivers/driver.ts';
import { driverOfTarget } from '../drivers/pick-driver.ts';
import { stillRunning, type Running } from '../operations.ts';
import { HOW_TO_CONTINUE } from '../operations/kinds.ts';
import { NewCluster } from './cluster-steps.ts';
import { listUnfinishedBuilds, nameBuild, readDesign, testDrawnLinks } from './design.ts';
import { planDrawnQDevice } from './qdevice.ts';

interface PreparedBuild extends PreparedProcedure {
  /** Missing when a check has failed before the steps could be planned. */
  readonly design?: Design;
  readonly firstHostId?: string;
}

async function prepareBuild(
  context: DriverContext,
  hostIds: readonly string[],
  request: BuildRequest,
  running: Design['running'],
): Promise<PreparedBuild> {
  const read = await readDesign(context, hostIds, request);
  if (read.design === null) return prepareProcedure({ tool: null, checks: read.checks, steps: [] });
  const design = { ...read.design, running };
  const { clusterName, nodes, target } = design;
  const driver = driverOfTarget(target, nodes[0].link.simulated);
  const planCreation = requireFeature(driver, 'creation', () => clusterName);
  const [creation, ofLinks] = await Promise.all([planCreation(context, design), testDrawnLinks(design)]);
  const { checks = [], confirmations = [], first, joins, lastSteps = [], notes = [], steps, ...parts } = creation;
  const qdevice = planDrawnQDevice(context, design, driver);
  const cluster = new NewCluster(context, design, first);
  const isResumed = nodes.some(({ isMember }) => isMember);
  const procedure = prepareProcedure({
    ...parts,
    checks: [...read.checks, ...checks, ...ofLinks, ...qdevice.checks],
    confirmations: [...confirmations, ...qdevice.confirmations],
    notes: [
      ...(isResumed ? [`This continues the unfinished build of ${clusterName}.`] : []),
      ...notes,
      ...qdevice.notes,
    ],
    steps: [
      ...steps,
      cluster.findStep(),
      ...joins.map((join) => cluster.joinStep(join)),
      ...(target === 'pacemaker' ? [] : [cluster.applyStep()]),
      ...(qdevice.server === null ? [] : [cluster.qdeviceStep(qdevice.server)]),
      ...lastSteps,
      { ...cluster.verifyStep(), commits: true, outcome: () => qdevice.pending },
    ],
  });
  return { ...procedure, design, firstHostId: first.link.id };
}

const notRunning = (): never => {
  throw new Error('The build has not started.');
};

export async function planBuild(
  context: DriverContext,
  hostIds: readonly string[],
  request: BuildRequest,
): Promise<ProcedurePlan> {
  return (await prepareBuild(context, hostIds, request, notRunning)).plan;
}

/** Null when no host has anything of the cluster. */
async function describeRemains({ operations }: DriverContext, { nodes }: Design): Promise<string | null> {
  const readings = await Promise.allSettled(nodes.map(({ link }) => link.reread()));
  const unread = nodes.filter((_, index) => operations.isClosed || readings[index]?.status === 'rejected');
  if (unread.length > 0) return `The state of ${listed(unread.map(({ name }) => name))} is unknown.`;
  const members = nodes.flatMap(({ link, name }) => (link.engine === null ? [] : name));
  return members.length === 0 ? null : `The unfinished cluster remains on ${listed(members)}.`;
}

/** A refused build leaves no record, because the record of a failed one permits the next to continue on a cluster. */
export async function buildCluster(
  context: DriverContext,
  hostIds: readonly string[],
  request: BuildRequest,
  answers: PlanAnswers = NO_ANSWERS,
): Promise<string> {
  let started: Running | undefined;
  const prepared = await runReading(() => prepareBuild(context, hostIds, request, () => started ?? notRunning()));
  const { design, firstHostId, plan, run } = prepared;
  const refusal = findRefusal(plan, answers);
  if (refusal !== null || design === undefined || firstHostId === undefined) throw new Error(refusal ?? '');
  const { clusterName, nodes } = design;
  const operation = {
    kind: 'create',
    title: nameBuild(clusterName),
    result: `The cluster ${clusterName} is running on ${listed(nodes.map(({ name }) => name))}.`,
    cancellable: true,
    // The joins lock the other hosts.
    locks: [firstHostId],
    hostIds,
  } as const;
  const { operations } = context;
  const former = listUnfinishedBuilds(context, hostIds);
  const active = former.find(({ state }) => state === 'running');
  if (active !== undefined) throw new Error(stillRunning(active.title));
  const id = operations.start(operation, async (running) => {
    started = running;
    const { addToResult, signal, step } = running;
    try {
      await run({ onStep: step, signal, author: author(), onOutcome: addToResult }, answers);
    } catch (error) {
      const remains = await describeRemains(context, design);
      // Nothing is left to continue.
      if (remains === null) operations.amend(running.id, { hostIds: [] });
      const state =
        remains === null ? 'No cluster was created. Installed packages remain.' : `${remains} ${HOW_TO_CONTINUE}`;
      throw new Error(`${fullSentence(error)} ${state}`, { cause: error });
    }
  });
  for (const record of former) operations.remove(record.id);
  return id;
}
