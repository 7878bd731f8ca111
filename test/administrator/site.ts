/** The surroundings of the administrator: the app, and the machines that only a person can handle. */
import assert from 'node:assert/strict';
import type { BackendApi, ClusterView } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import type { Chance } from '../../electron/simulator/chance.ts';

/** `broken`: the node can be powered on only once the cluster has quorum without it. `lost`: it never returns. */
type Fate = 'broken' | 'lost';

export interface Site {
  /** A node that is `off` can be powered on. */
  stateOf(node: string): 'running' | 'off' | Fate;
  powerOn(node: string): Promise<void>;
  powerOff(node: string): Promise<void>;
  isNetworkCut(): boolean;
  fixNetwork(): Promise<void>;
}

export interface Desk {
  readonly app: Pick<HostApp, 'snapshot'>;
  /** The calls with the guards of the page. */
  readonly api: BackendApi;
  readonly site: Site;
  /** Picks one of the actions that the page offers. */
  readonly chance: Chance;
  log(text: string): void;
}

export const readCluster = ({ app }: Pick<Desk, 'app'>): ClusterView =>
  app.snapshot().clusters[0] ?? assert.fail('There is no cluster.');

/** The nodes that the administrator cannot simply power on, by their names. */
export class Fates extends Map<string, Fate> {
  readonly #app: Desk['app'];
  readonly #isOn: (node: string) => boolean;

  constructor(app: Desk['app'], isOn: (node: string) => boolean) {
    super();
    this.#app = app;
    this.#isOn = isOn;
  }

  stateOf(node: string): ReturnType<Site['stateOf']> {
    if (this.#isOn(node)) return 'running';
    const { members, quorum } = readCluster({ app: this.#app });
    const isOut = members.some(({ name, state }) => name === node && state === 'absent');
    if (this.get(node) === 'broken' && quorum.quorate && isOut) this.delete(node);
    return this.get(node) ?? 'off';
  }
}
