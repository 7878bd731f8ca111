/** The lab or the demo of a fleet: reads its state, and keeps one host in the fleet for each of its nodes. */
import { messageOf } from '../../../agent/core/result.ts';
import type { Lab, LabStatus } from '../../lab/lab.ts';
import type { DemoKind, HostAddress, LabView } from '../api.ts';
import type { DemoRuns } from './demo-runs.ts';
import type { RemoteHost } from './remote-host.ts';

export interface LabLogin {
  readonly knownHosts: string;
  readonly nodeName: string;
}

interface FleetPorts {
  /** All hosts of the fleet, by id. */
  readonly hosts: Map<string, RemoteHost>;
  /** Adds a host to `hosts`, and connects to it. */
  open(id: string, entry: HostAddress, login: LabLogin): void;
  isUnwatched(): boolean;
  warn(message: string): void;
  changed(): void;
}

/** How often the lab is checked for changes made on the command line, in milliseconds. */
const LAB_EVERY_MS = 1000;

export class FleetLab {
  readonly #realLab: Lab | null;
  readonly #demos: DemoRuns;
  readonly #fleet: FleetPorts;
  readonly #timer: NodeJS.Timeout | undefined;
  #status: LabStatus | null = null;
  #isBusy = false;

  constructor(realLab: Lab | null, demos: DemoRuns, fleet: FleetPorts) {
    this.#realLab = realLab;
    this.#demos = demos;
    this.#fleet = fleet;
    if (realLab !== null) this.#timer = setInterval(() => void (fleet.isUnwatched() || this.refresh()), LAB_EVERY_MS);
  }

  view(): LabView | null {
    const status = this.#status;
    if (status === null) return null;
    const demo = this.#demos.view();
    return {
      starting: this.#demos.present?.isStarting ?? status.starting,
      nodes: status.nodes.map(({ name, state, cut, cutLinks }) => ({
        name,
        state,
        cut,
        hostId: this.#hostIdOf(name),
        ...(cutLinks && { cutLinks }),
      })),
      canCut: status.kind !== 'processes',
      ...(demo !== null && { demo }),
    };
  }

  /** Starts the demo, in place of one that runs. */
  async startDemo(kind: DemoKind = 'agent'): Promise<void> {
    this.#demos.start(kind, () => void this.refresh().then(() => this.#fleet.changed()));
    this.#dropSimulatedHosts();
    await this.refresh();
  }

  leaveDemo(): void {
    if (this.#demos.present === null) return;
    this.#demos.end();
    this.#dropSimulatedHosts();
  }

  #dropSimulatedHosts(): void {
    for (const host of this.#fleet.hosts.values()) {
      if (!host.simulated) continue;
      host.stop();
      this.#fleet.hosts.delete(host.id);
    }
    this.#status = null;
    this.#fleet.changed();
  }

  get #lab(): Lab | null {
    return this.#realLab ?? this.#demos.present?.demo ?? null;
  }

  #hostIdOf(name: string): string {
    return this.#demos.present === null ? `lab-${name}` : `${this.#demos.present.name}:host:${name}`;
  }

  /** Changes the lab, and then reads its state again, also after a failure. */
  async change(work: (lab: Lab) => Promise<void>): Promise<void> {
    const lab = this.#lab;
    if (lab === null) throw new Error('No lab is running. Start one with "npm run lab -- up".');
    // The demo counts as starting until all nodes are online, which may never happen once the user has stopped one.
    if (this.#demos.present !== null) this.#demos.present.isStarting = false;
    try {
      await work(lab);
    } finally {
      await this.refresh();
    }
  }

  /** Reads the state of the lab and updates its hosts. Never rejects. */
  async refresh(): Promise<void> {
    const lab = this.#lab;
    // A real lab is polled, so a refresh can be skipped while one is running. The demo is not polled, so it is always refreshed.
    if (lab === null || (this.#isBusy && this.#demos.present === null)) return;
    this.#isBusy = true;
    try {
      const status = await lab.status();
      if (lab === this.#lab) this.#updateHosts(status);
    } catch (error) {
      if (this.#status !== null) this.#fleet.warn(`The lab is not responding: ${messageOf(error)}`);
      this.#status = null;
      this.#fleet.changed();
    } finally {
      this.#isBusy = false;
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #updateHosts(status: LabStatus): void {
    const before = this.#status;
    if (JSON.stringify(before) === JSON.stringify(status)) return;
    this.#status = status;
    const present = new Set(status.nodes.map(({ name }) => this.#hostIdOf(name)));
    for (const host of this.#fleet.hosts.values()) {
      if (!host.lab || present.has(host.id)) continue;
      host.stop();
      this.#fleet.hosts.delete(host.id);
    }
    for (const { name, address, port, state, cut } of status.nodes) {
      const id = this.#hostIdOf(name);
      const known = this.#fleet.hosts.get(id);
      if (known !== undefined && (known.entry.address !== address || known.entry.port !== port)) {
        known.stop();
        this.#fleet.hosts.delete(id);
      }
      if (!this.#fleet.hosts.has(id)) {
        const entry = { name: '', address, port, user: status.user, identityFile: status.identityFile };
        this.#fleet.open(id, entry, { knownHosts: status.knownHostsFile, nodeName: name });
      }
      const previous = before?.nodes.find((node) => node.name === name);
      const returned = (previous?.state === 'stopped' && state === 'running') || (previous?.cut === true && !cut);
      if (returned) known?.reconnect();
    }
    this.#fleet.changed();
  }
}
