/**
 * Starts and ends the demo. The ids of its hosts and clusters begin with a name of its run, so that nothing of one run, such as an
 * event, a draft or a mark, is taken for the next one's or for a real host's.
 */
import { randomBytes } from 'node:crypto';
import type { Worker } from 'node:worker_threads';
import { Demo } from '../../demo/demo.ts';
import { LINKS } from '../../demo/plan.ts';
import { ProxmoxDemo } from '../../demo/proxmox/proxmox-demo.ts';
import type { ClusterState, DemoKind, DemoStep, LabView, OperationView } from '../api.ts';
import { AgentDemoHost } from './agent-demo-host.ts';
import type { RemoteHostOptions } from './host-options.ts';
import { ProxmoxDemoHost } from './proxmox-demo-host.ts';
import type { RemoteHost } from './remote-host.ts';

/** renderer/shared/routing/address.ts knows this form too. */
const RUN = /^demo-[0-9a-f]{6}(?=:)/;

export const isOfDemo = (id: string): boolean => RUN.test(id);

/** Throws a sentence when some of these hosts and clusters are simulated and others are real. */
export function refuseMixing(ids: readonly string[]): void {
  if (new Set(ids.map(isOfDemo)).size > 1) throw new Error('Simulated and real hosts cannot be in one cluster.');
}

export interface DemoOptions {
  /** dist/demo; missing where the app offers no demo. */
  readonly demoDirectory?: string;
  /** A running thread for the first start. */
  readonly demoThread?: Worker | undefined;
}

export class DemoRuns {
  readonly #directory: string | null;
  #firstThread: Worker | undefined;
  present: {
    readonly name: string;
    readonly demo: Demo | ProxmoxDemo;
    readonly tried: Set<DemoStep>;
    isStarting: boolean;
  } | null = null;

  constructor({ demoDirectory, demoThread }: DemoOptions) {
    this.#directory = demoDirectory ?? null;
    this.#firstThread = demoThread;
  }

  get isOffered(): boolean {
    return this.#directory !== null;
  }

  /** A demo that runs is replaced by a new one. `changed` is called when it has changed by itself. */
  start(kind: DemoKind, changed: () => void): void {
    if (this.#directory === null) throw new Error('The demo is not available while the app is connected to a lab.');
    const demo = kind === 'proxmox' ? new ProxmoxDemo() : new Demo(this.#directory, changed, this.#firstThread);
    if (demo instanceof Demo) this.#firstThread = undefined;
    else demo.watch((hasChanged) => hasChanged && changed());
    this.end();
    this.present = { name: `demo-${randomBytes(3).toString('hex')}`, demo, tried: new Set(), isStarting: true };
  }

  end(): void {
    this.present?.demo.close();
    this.present = null;
  }

  /** `nodeName`: the name of the host in the demo. */
  openHost(options: RemoteHostOptions, nodeName: string): RemoteHost | null {
    const demo = this.present?.demo;
    if (demo === undefined) return null;
    return demo instanceof ProxmoxDemo
      ? new ProxmoxDemoHost(options, demo, nodeName)
      : new AgentDemoHost(options, demo, nodeName);
  }

  noteNews(): void {
    if (this.present?.demo instanceof Demo) this.present.demo.pace.noteNews();
  }

  isOfProxmox(id: string): boolean {
    return this.historyOf(id) !== null;
  }

  /** The running Proxmox VE demo, if this cluster or host belongs to it. Without an id, it is returned in any case. */
  findProxmox(id: string | null): ProxmoxDemo | null {
    return (id === null || isOfDemo(id)) && this.present?.demo instanceof ProxmoxDemo ? this.present.demo : null;
  }

  /** The applies of the Proxmox VE demo, for the id of its cluster or of one of its hosts. Null for any other id. */
  historyOf(id: string): ProxmoxDemo['history'] | null {
    return this.findProxmox(id)?.history ?? null;
  }

  /** The demo as the page gets it; null while none runs. */
  view(): NonNullable<LabView['demo']> | null {
    if (this.present === null) return null;
    const { demo, name, tried } = this.present;
    const view = { run: name, links: LINKS, tried: [...tried] };
    return demo instanceof ProxmoxDemo
      ? { ...view, kind: 'proxmox', failure: null }
      : { ...view, kind: 'agent', failure: demo.failure };
  }

  hasEnded(id: string): boolean {
    return isOfDemo(id) && RUN.exec(id)?.[0] !== this.present?.name;
  }

  /** The demo is starting until its cluster has been whole once. After that it can be broken and healed. */
  noteClusters(clusters: readonly ClusterState[]): void {
    const run = this.present;
    if (run === null) return;
    if (run.demo instanceof Demo)
      run.demo.pace.noteSettled(!run.isStarting && clusters.filter(({ id }) => isOfDemo(id)).every(isSettled));
    else if (run.demo.hasRolledBack) run.tried.add('rollback');
    for (const { id, members, quorum, trial, writability } of clusters) {
      if (!isOfDemo(id) || (trial !== undefined && trial.phase !== 'stalled')) continue;
      // Only our agent reports whether /etc/pve is writable.
      const isWhole =
        (run.demo instanceof ProxmoxDemo || writability === 'writable') &&
        members.every(({ state }) => state === 'member');
      const isHit = members.some(({ state }) => state !== 'member');
      if (isWhole && run.isStarting && run.demo instanceof Demo) run.demo.addGuests();
      if (isWhole) run.isStarting = false;
      // With HA, the loss of one node is the failure to try.
      const isBroken = run.demo instanceof ProxmoxDemo ? run.demo.hasKilled : !quorum.quorate;
      if (!run.isStarting && isHit && isBroken) run.tried.add('break');
      if (isWhole && run.tried.has('break')) run.tried.add('heal');
    }
  }

  noteRolling(clusters: readonly ClusterState[]): void {
    if (clusters.some(({ id, rolling }) => isOfDemo(id) && rolling?.run.outcome?.kind === 'done'))
      this.present?.tried.add('rolling');
  }

  /** A step stays ticked off when its operation is dismissed. */
  noteOperations(operations: readonly OperationView[]): void {
    for (const operation of operations) {
      const { clusterId, hostIds, state } = operation;
      const id = clusterId ?? hostIds[0] ?? '';
      const step = stepOf(operation);
      if (step !== null && state === 'done' && isOfDemo(id) && !this.hasEnded(id)) this.present?.tried.add(step);
    }
  }
}

const isSettled = ({ apply, firewallChange, health, members, trial }: ClusterState): boolean =>
  health.isSound &&
  !(apply ?? trial ?? firewallChange) &&
  members.every(({ changing, maintenanceMs }) => changing === undefined && maintenanceMs === null);

/** A change counts when it is kept: while it is on trial, its operation is done too. */
function stepOf({ guests, kind, outcome }: OperationView): DemoStep | null {
  if (kind === 'apply-conf' && outcome === 'kept') return 'change';
  if (kind === 'apply-firewall' && outcome === 'kept') return 'firewall';
  if (guests?.doing === 'move' || guests?.doing === 'spread') return 'migrate';
  if (kind === 'repair') return 'repair';
  return kind === 'join' ? 'grow' : kind === 'test-network' ? 'network' : null;
}
