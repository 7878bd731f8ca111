/** Starts and stops failure drills, each as an operation, and takes up a drill again that the app has left open. */
import { randomBytes } from 'node:crypto';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { DRILL_FORMAT, listAffected, NOT_MEASURED, victimOf } from '../../../agent/core/drill/drill.ts';
import type { Drill, DrillPlan, DrillRequest } from '../../../agent/core/drill/drill.ts';
import { isLiving, processMark } from '../../../agent/os/process-state.ts';
import packageFile from '../../../package.json' with { type: 'json' };
import type { ClusterView, DrillConsent } from '../api.ts';
import { author } from '../author.ts';
import { runReading } from '../command-scope.ts';
import { DrillFiles, listHostMarks } from './drill-files.ts';
import { moveBack } from './move-workloads.ts';
import { prepareDrill, type DrillContext } from './prepare-drill.ts';
import { describeStop, endDrill, runDrill, type DrillPorts } from './run-drill.ts';

const RESUME_EVERY_MS = 2000;

export class Drills {
  readonly #context: () => DrillContext;
  readonly #files: DrillFiles;
  readonly #process = processMark(process.pid);
  /** The operation of each drill that this app follows, and its end. */
  readonly #followed = new Map<string, { readonly operation: string; readonly ended: Promise<unknown> }>();
  readonly #timer = setInterval(() => this.#resume(), RESUME_EVERY_MS).unref();
  #isClosed = false;

  /** `resumes`: it takes up the drills of a process that has ended. */
  constructor(settingsDirectory: string, context: () => DrillContext, resumes = true) {
    if (!resumes) clearInterval(this.#timer);
    this.#context = context;
    this.#files = new DrillFiles(settingsDirectory);
  }

  addTo(cluster: ClusterView): ClusterView {
    const all = this.#files.of(cluster);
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
    this.#files.reload();
    return this.#files.of(this.#context().fleet.cluster(clusterId));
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
    const cluster = this.#context().fleet.cluster(clusterId);
    const { name } = cluster;
    const plan = await this.plan(clusterId, request);
    if (plan.refusals.length > 0) throw new Error(plan.refusals.join(' '));
    const added = listAffected(plan).filter((workload) => !consent.workloads.includes(workload));
    if (added.length > 0) throw new Error(`The drill would also interrupt ${listed(added)}. Review the plan again.`);
    if (consent.clusterName !== name) throw new Error(`Type the cluster name, ${name}, to confirm the drill.`);
    // Planning takes seconds, in which another drill may have begun.
    this.#refuseSecond(clusterId);
    const startedMs = Date.now();
    const drill: Drill = {
      format: DRILL_FORMAT,
      id: `${new Date(startedMs).toISOString().slice(0, 10)}-${randomBytes(3).toString('hex')}`,
      cluster: name,
      hosts: listHostMarks(cluster),
      author: author(),
      appVersion: packageFile.version,
      process: this.#process,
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
    this.#follow(clusterId, drill, true);
    return drill.id;
  }

  async stop(clusterId: string): Promise<void> {
    const drill = this.list(clusterId).find(({ outcome }) => outcome === null);
    if (drill === undefined) throw new Error('No drill is running.');
    const followed = this.#followed.get(drill.id);
    const { operations } = this.#context();
    if (operations.views().some(({ cancellable, id }) => id === followed?.operation && cancellable))
      operations.cancel(followed?.operation ?? '');
    await followed?.ended;
    // Another process follows it, or its operation could not save the outcome.
    if (this.#files.get(drill.id)?.outcome === null)
      await endDrill(this.#portsOf(clusterId, drill), drill, describeStop(drill));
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
        moveBack(context, clusterId, drill, (away) => this.#files.update(drill, (present) => ({ ...present, away }))),
    );
  }

  /** A block that is in place ends by itself. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  #refuseSecond(clusterId: string): void {
    const open = this.list(clusterId).find(({ outcome }) => outcome === null);
    if (open !== undefined) throw new Error(`The drill "${open.plan.title}" is running. Wait for its end, or stop it.`);
  }

  #portsOf(clusterId: string, drill: Drill): DrillPorts {
    const context = this.#context();
    return {
      context,
      clusterId,
      isClosed: () => this.#isClosed,
      read: () => this.#files.get(drill.id) ?? drill,
      save: (fields) => {
        // The connections of a closed app fail, which is no result of the drill.
        if (this.#isClosed) return drill;
        const saved = this.#files.update(drill, (present) => (present.outcome ? present : { ...present, ...fields }));
        context.changed();
        return saved;
      },
    };
  }

  #follow(clusterId: string, drill: Drill, isNew: boolean): void {
    const ports = this.#portsOf(clusterId, drill);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const words = { title: `Failure drill: ${drill.plan.title}`, result: 'The drill has passed.' };
    const operation = ports.context.operations.start(
      { kind: 'drill', ...words, cancellable: true, locks: [clusterId], clusterId },
      async (running) => {
        try {
          const saved = ports.save({ process: this.#process, wasUnattended: !isNew });
          const { outcome } = await runDrill(ports, saved, running, isNew);
          if (outcome?.kind === 'passed') running.addToResult(outcome.reasons.join(' '));
          else
            throw new Error([...(outcome?.reasons ?? ['The app was closed.']), outcome?.wayOut ?? []].flat().join(' '));
        } finally {
          resolve();
        }
      },
    );
    this.#followed.set(drill.id, { operation, ended });
  }

  /** Takes up each open drill that no living process follows, as soon as its cluster is connected. */
  #resume(): void {
    if (!this.#files.hasOpen) return;
    this.#files.reload();
    const context = this.#context();
    for (const cluster of context.fleet.clusters()) {
      const drill = this.#files.of(cluster).find(({ id, outcome }) => outcome === null && !this.#followed.has(id));
      if (drill === undefined || cluster.reportedBy === null) continue;
      context.changed();
      if (drill.process !== null && drill.process !== this.#process && isLiving(drill.process)) continue;
      try {
        this.#follow(cluster.id, drill, false);
      } catch {
        // Another operation holds the cluster. The next round tries again.
      }
    }
  }
}
