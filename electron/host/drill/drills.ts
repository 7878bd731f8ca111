/** Starts and stops failure drills. Each is an operation, which the app resumes after an exit. */
import { randomBytes } from 'node:crypto';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { DRILL_FORMAT, listAffected, NOT_MEASURED, victimOf } from '../../../agent/core/drill/drill.ts';
import type { Drill, DrillPlan, DrillRequest } from '../../../agent/core/drill/drill.ts';
import type { Expectation } from '../../../agent/core/health/observation/operation-mark.ts';
import packageFile from '../../../package.json' with { type: 'json' };
import type { ClusterView, DrillConsent } from '../api.ts';
import { author } from '../author.ts';
import { runReading } from '../command-scope.ts';
import type { Follower, Running } from '../operations.ts';
import type { Ending } from '../operations/record.ts';
import { moveBack } from './move-workloads.ts';
import { prepareDrill, type DrillContext } from './prepare-drill.ts';
import { describeStop, endDrill, runDrill, type DrillPorts } from './run-drill.ts';

const toTitle = ({ plan }: Drill): string => `Failure drill: ${plan.title}`;

function toExpectation({ plan, request: { fault } }: Drill): Expectation {
  if (fault.kind === 'link' || fault.kind === 'qdevice') return fault;
  return { kind: 'node', node: fault.node, workloads: plan.forecast.interrupted.map(({ name }) => name) };
}

/** Returns null while the drill is open. */
function toEnding({ outcome }: Drill): Ending | null {
  if (outcome === null) return null;
  const reasons = [...outcome.reasons, outcome.wayOut ?? []].flat().join(' ');
  if (outcome.kind === 'passed') return { state: 'done', outcome: 'done', result: `The drill has passed. ${reasons}` };
  const state = outcome.kind === 'stopped' ? 'cancelled' : 'failed';
  return { state, outcome: state, error: reasons };
}

export class Drills implements Follower {
  readonly resumesSteps = true;
  readonly #context: () => DrillContext;

  constructor(context: () => DrillContext) {
    this.#context = context;
  }

  /** Resumes the drill of a process that has ended, as soon as its cluster is connected. */
  readonly advance: Follower['advance'] = async ({ clusterId, drill }, running) => {
    if (clusterId === null || drill === undefined) return null;
    if (drill.outcome !== null) return toEnding(drill);
    if (this.#context().fleet.cluster(clusterId).reportedBy === null) return null;
    return toEnding(await this.#run(clusterId, drill, running, false));
  };

  /** The administrator may need a repair to bring the node back once the block is gone. */
  readonly announce: NonNullable<Follower['announce']> = ({ drill, isWatching }) =>
    drill?.outcome
      ? null
      : {
          ...(drill?.faultMs && { expects: toExpectation(drill) }),
          ...(isWatching && { admitsRepair: true }),
        };

  addTo(cluster: ClusterView): ClusterView {
    const all = this.#listKnown(cluster.id);
    const [last] = all;
    if (last === undefined) return cluster;
    const tested = all.find(
      ({ measured, outcome, plan }) =>
        plan.forecast.interrupted.length > 0 && measured.failure !== null && (outcome?.kind ?? 'stopped') !== 'stopped',
    );
    const failover = tested && {
      title: tested.plan.title,
      atMs: tested.startedMs,
      hasPassed: tested.outcome?.kind === 'passed',
    };
    const plan = { ...last.plan, before: { ...last.plan.before, workloads: [] }, blocks: [] };
    return { ...cluster, drill: { last: { ...last, plan }, failover: failover ?? null } };
  }

  list(clusterId: string): Drill[] {
    const { fleet, operations } = this.#context();
    operations.refresh();
    return this.#listKnown(fleet.cluster(clusterId).id);
  }

  find(clusterId: string, id: string): Drill {
    const drill = this.list(clusterId).find((candidate) => candidate.id === id);
    if (drill === undefined) throw new Error(`This cluster has no drill ${id}.`);
    return drill;
  }

  plan(clusterId: string, request: DrillRequest): Promise<DrillPlan> {
    this.#refuseSecond(clusterId);
    return runReading(() => prepareDrill(this.#context(), clusterId, request));
  }

  async start(clusterId: string, request: DrillRequest, consent: DrillConsent): Promise<string> {
    const { fleet, operations } = this.#context();
    const { name } = fleet.cluster(clusterId);
    const plan = await this.plan(clusterId, request);
    if (plan.refusals.length > 0) throw new Error(plan.refusals.join(' '));
    const added = listAffected(plan).filter((workload) => !consent.workloads.includes(workload));
    if (added.length > 0) throw new Error(`The drill would also interrupt ${listed(added)}. Review the plan again.`);
    if (consent.clusterName !== name) throw new Error(`Type the cluster name, ${name}, to confirm the drill.`);
    const startedMs = Date.now();
    const drill: Drill = {
      format: DRILL_FORMAT,
      id: `${new Date(startedMs).toISOString().slice(0, 10)}-${randomBytes(3).toString('hex')}`,
      cluster: name,
      author: author(),
      appVersion: packageFile.version,
      request,
      plan,
      startedMs,
      faultMs: null,
      endedMs: null,
      measured: NOT_MEASURED,
      outages: [],
      wasUnattended: false,
      waitsFor: 'Starting the drill.',
      outcome: null,
      uncleaned: [],
      away: [],
    };
    const words = { title: toTitle(drill), result: 'The drill has passed.' };
    const about = { id: drill.id, kind: 'drill', ...words, cancellable: true, locks: [clusterId], clusterId } as const;
    return operations.begin(about, async (running) => {
      operations.update(drill.id, () => ({ drill }));
      const { error, result } = toEnding(await this.#run(clusterId, drill, running, true)) ?? {};
      if (result === undefined) throw new Error(error ?? 'The app was closed.');
      running.setResult(result);
    });
  }

  async stop(clusterId: string): Promise<void> {
    const drill = this.list(clusterId).find(({ outcome }) => outcome === null);
    if (drill === undefined) throw new Error('No drill is running.');
    const { operations } = this.#context();
    const view = operations.views().find(({ id, state }) => id === drill.id && state === 'running');
    if (view?.cancellable === true) operations.cancel(drill.id);
    if (view !== undefined) await operations.wait(drill.id);
    // Another process follows it, or its operation could not save the outcome.
    const ports = this.#portsOf(clusterId, drill);
    if (ports.read().outcome !== null) return;
    await operations.end(drill.id, toEnding(await endDrill(ports, drill, describeStop(drill))) ?? {});
  }

  moveBack(clusterId: string, id: string): string {
    this.#refuseSecond(clusterId);
    const context = this.#context();
    const drill = this.find(clusterId, id);
    const node = victimOf(drill.request.fault);
    if (node === null) throw new Error('This drill has moved no workload.');
    const words = { title: `Move the workloads back to ${node}`, result: `The workloads are back on ${node}.` };
    return context.operations.start(
      { kind: 'drill', ...words, cancellable: false, locks: [clusterId], clusterId },
      () =>
        moveBack(context, clusterId, drill, (away) =>
          context.operations.update(id, (present) => ({ drill: { ...(present.drill ?? drill), away } })),
        ),
    );
  }

  /** The newest first. */
  #listKnown(clusterId: string): Drill[] {
    const records = this.#context().operations.records();
    return records.flatMap((record) => (record.clusterId === clusterId && record.drill) || []).reverse();
  }

  /** The drill of a command that was killed holds no lock, but its block may still be in place. */
  #refuseSecond(clusterId: string): void {
    const open = this.list(clusterId).find(({ outcome }) => outcome === null);
    if (open !== undefined) throw new Error(`The drill "${open.plan.title}" is running. Wait for its end, or stop it.`);
  }

  #portsOf(clusterId: string, drill: Drill): DrillPorts {
    const context = this.#context();
    const { operations } = context;
    const read = (): Drill => operations.record(drill.id)?.drill ?? drill;
    return {
      context,
      clusterId,
      isClosed: () => operations.isClosed,
      read,
      save: (fields) => {
        // The connections of a closed app fail, which is no result of the drill.
        if (!operations.isClosed)
          operations.update(drill.id, ({ drill: present = drill }) =>
            present.outcome === null ? { drill: { ...present, ...fields } } : {},
          );
        return read();
      },
    };
  }

  #run(clusterId: string, drill: Drill, running: Running, isNew: boolean): Promise<Drill> {
    const ports = this.#portsOf(clusterId, drill);
    return runDrill(ports, isNew ? drill : ports.save({ wasUnattended: true }), running, isNew);
  }
}
