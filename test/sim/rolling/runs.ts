/** Plans and leads a run in a simulated cluster, and makes seeded clusters and faults for it. */
import assert from 'node:assert/strict';
import { readStoredRun, storedText } from '../../../agent/core/rolling/stored.ts';
import type { Result } from '../../../agent/core/result.ts';
import { Leader, makePlan, type LeaderPorts, type Observer } from '../../../agent/core/rolling/lead.ts';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { aborted, keptOffOn, newRun, resumed, type Resumption, type Run } from '../../../agent/core/rolling/run.ts';
import type { Action } from '../../../agent/core/rolling/steps.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { GIB, NEW_FINDING, World } from './world.ts';

const valueOf = <T>(result: Result<T, string>): T => (result.ok ? result.value : assert.fail(result.error));

export const REQUEST: RollingRequest = {
  kind: 'reboot',
  nodes: [],
  skip: [],
  copyDisks: [],
  shutDown: [],
  holds: false,
  patienceS: 60,
};

export const observerOf = (world: World): Observer => ({
  look: async () => world.look(),
  ask: async (question) => world.ask(question),
});

export const planOf = (world: World, request: Partial<RollingRequest> = {}): Promise<RollingPlan> =>
  makePlan(observerOf(world), { ...REQUEST, ...request });

export class SimulatedRun {
  readonly world: World;
  run: Run;
  steps = 0;
  /** Is called before each step. */
  beforeStep: () => void = () => undefined;
  /** Is called before each look of a leader whose action hangs. */
  duringAction: () => void = () => undefined;
  /** The next action fails before or after its effect, or its leader dies before or during it. */
  mishap: 'fails' | 'fails-late' | 'dies' | 'dies-late' | null = null;
  /** Plants a defect between the leader and the cluster. */
  defect: (ports: LeaderPorts) => Partial<LeaderPorts> = () => ({});
  #leader: Leader | null = null;

  constructor(world: World, run: Run) {
    this.world = world;
    this.run = run;
    world.keptOff = (node) => keptOffOn(this.run, node);
  }

  static async begin(world: World, request: Partial<RollingRequest> = {}): Promise<SimulatedRun> {
    const plan = await planOf(world, request);
    assert.ok(plan.isPossible, JSON.stringify([plan.obstacles, plan.stuck]));
    const begun = { id: 'run', author: 'ann@pve1', from: null, startedOn: 'pve1', startedMs: 0 };
    return new SimulatedRun(world, newRun(begun, { ...REQUEST, ...request }, plan));
  }

  /** The next leader has only the stored record. */
  killLeader(): void {
    this.#leader = null;
    this.run = valueOf(readStoredRun(storedText(this.run)));
  }

  #newLeader(): Leader {
    const { world } = this;
    const act = async (action: Action): Promise<boolean> => {
      const { mishap } = this;
      this.mishap = null;
      if (mishap === 'dies' || mishap === 'dies-late') this.killLeader();
      const seconds = mishap === 'dies' || mishap === 'fails' ? 0 : world.begin(action);
      if (mishap !== 'dies-late') world.pass(seconds);
      if (mishap !== null) throw new Error('it broke');
      return true;
    };
    // An action of this world ends within one turn of the event loop, unless a test lets it hang.
    const sleep = (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((resolve) => {
        const late = setImmediate(() => resolve((world.pass(ms / 1000), this.duringAction())));
        signal.addEventListener('abort', () => resolve(clearImmediate(late)), { once: true });
      });
    const ports: LeaderPorts = {
      ...observerOf(world),
      act,
      clock: { now: () => world.nowS * 1000, monotonic: () => world.nowS * 1000, sleep },
      read: async () => this.run,
      write: async (present, next) => {
        if (this.#leader !== leader || present.revision !== this.run.revision) return false;
        this.run = next;
        return true;
      },
    };
    const leader: Leader = new Leader({ ...ports, ...this.defect(ports) });
    return leader;
  }

  /** Leads until the run is paused or over. */
  async lead(): Promise<Run> {
    for (; this.steps < 5_000; this.steps++) {
      this.beforeStep();
      const state = await (this.#leader ??= this.#newLeader()).step();
      if (state === 'rests') return (this.steps++, this.run);
      if (state === 'waits') this.world.pass(this.run.waitsFor === null ? 1 : 7);
    }
    return assert.fail(`the run never ends: ${JSON.stringify(this.run)}`);
  }

  resume(asked: Partial<Resumption> = {}): Promise<Run> {
    const none = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };
    this.run = valueOf(resumed(this.run, { ...none, ...asked }));
    return this.lead();
  }

  abort(): this {
    this.run = valueOf(aborted(this.run, 'bob@pve2'));
    return this;
  }
}

/** Makes a cluster with guests of every kind, and a request that has a choice for each guest that cannot move. */
function seededCluster(seed: number): { world: World; request: Partial<RollingRequest> } {
  const chance = seeded(seed);
  const nodes = 2 + (seed % 4);
  const hasHa = chance.happens(0.6);
  const hasCeph = nodes > 2 && chance.happens(0.6);
  const world = new World({ nodes, hasHa, hasCeph, hasQDevice: seed % 8 === 0, keepsGuestsOff: chance.happens(0.5) });
  const anyNode = (): string => `pve${1 + chance.below(nodes)}`;
  world.node(anyNode()).processor = 'EPYC';
  if (hasHa) world.services.push({ id: 'address', node: anyNode(), onlyOn: null });
  for (let vmid = 100; vmid < 100 + 2 * nodes; vmid++) {
    const node = anyNode();
    const memory = (1 + chance.below(6)) * GIB;
    const other = anyNode();
    const isRuled = chance.happens(0.5);
    const ha = { id: `vm-${vmid}`, isRuled, prefers: isRuled && chance.happens(0.5) ? node : null };
    const kinds = [
      { ha: hasHa ? ha : null },
      { ha: hasHa ? ha : null, kind: 'container' },
      { ownStorages: ['local'] },
      { barred: other === node ? {} : { [other]: 'it has no such bridge' } },
      { needsSameProcessor: true },
      { state: 'off' },
      {},
    ] as const;
    // The rest is for the guest that a fault adds.
    const used = world.guests.reduce((sum, one) => sum + (one.node === node ? one.memory : 0), memory);
    if (used < 15 * GIB) world.add(vmid, node, { memory, onBoot: chance.happens(0.7), ...kinds[chance.below(7)] });
  }
  const kind = chance.happens(0.5) ? 'update' : 'reboot';
  return { world, request: { kind, shutDown: ['all'], copyDisks: chance.happens(0.5) ? ['all'] : [] } };
}

const inTurn = ({ run, world }: SimulatedRun) => world.node(run.turn?.node ?? 'pve1');

export const FAULTS = {
  'the leader dies': (sim) => sim.killLeader(),
  'the leader dies before its action': (sim) => (sim.mishap = 'dies'),
  'the leader dies during its action': (sim) => (sim.mishap = 'dies-late'),
  'an action fails': (sim) => (sim.mishap = 'fails'),
  'an action fails after its effect': (sim) => (sim.mishap = 'fails-late'),
  'the node does not come back': (sim) => (inTurn(sim).isBroken = true),
  'another node is cut off': (sim) => {
    const other = sim.world.nodes.find((one) => one !== inTurn(sim)) ?? assert.fail();
    other.isUp = false;
    sim.world.after(100, () => (other.isUp = true));
  },
  'a link fails': (sim) => (inTurn(sim).isLinkDown = true),
  'a storage fails': (sim) => (inTurn(sim).isStorageDown = true),
  'the QDevice fails': ({ world }) => (world.isQDeviceAway = world.shape.hasQDevice === true),
  'Ceph falls silent': ({ world }) => (world.ceph = 'silent'),
  'the update fails': ({ world }) => (world.failsNextUpdate = true),
  'the check-up finds something': ({ world }) => world.findings.push(NEW_FINDING),
  'a backup begins': (sim) => {
    const guest = sim.world.guests.find(({ node }) => node === inTurn(sim).name);
    if (guest === undefined || !inTurn(sim).isUp || inTurn(sim).isRebooting) return;
    guest.busyWith = 'backup';
    sim.world.after(200, () => (guest.busyWith = null));
  },
  'somebody starts a guest': (sim) => {
    const { isRebooting, isUp, name } = inTurn(sim);
    if (isUp && !isRebooting && sim.world.free(name) >= GIB) sim.world.add(999, name, { memory: GIB });
  },
  'the person aborts': (sim) => sim.run.outcome === null && sim.abort(),
} satisfies Record<string, (sim: SimulatedRun) => unknown>;

export interface Trial {
  readonly seed: number;
  readonly fault?: { readonly name: keyof typeof FAULTS; readonly step: number };
  readonly defect?: SimulatedRun['defect'];
}

/** Runs to the end. At each pause a person mends the cluster, and then resumes, skips the node or aborts. */
export async function trial({ defect, fault, seed }: Trial): Promise<{ steps: number; breaches: string[] }> {
  const { request, world } = seededCluster(seed);
  const before = world.guests.map(({ node, state, vmid }) => ({ node, state, vmid }));
  const sim = await SimulatedRun.begin(world, request);
  if (defect !== undefined) sim.defect = defect;
  sim.beforeStep = () => void (sim.steps === fault?.step && FAULTS[fault.name](sim));
  const chance = seeded(seed * 1000 + (fault?.step ?? 0));
  let pauses = 0;
  for (let { pause } = await sim.lead(); pause !== null && pauses < 10; pause = sim.run.pause, pauses++) {
    world.mend();
    world.pass(120);
    const skipsNode = pause.choices.includes('skip-node') && chance.happens(0.2);
    const shutDown = pause.choices.includes('copy-disks') || /cannot leave/.test(pause.reason) ? ['all'] : [];
    await (sim.run.abort === null && chance.happens(0.25) ? sim.abort().lead() : sim.resume({ shutDown, skipsNode }));
  }
  const { nodes, outcome } = sim.run;
  const breaches = [...world.breaches];
  const expect = (holds: boolean, words: string): void => void (holds || breaches.push(words));
  expect(outcome !== null, `the run stays paused: ${sim.run.pause?.reason}`);
  expect(fault !== undefined || pauses === 0, 'the run has paused without a fault');
  for (const { node, state, vmid } of before) {
    const now = world.guests.find((one) => one.vmid === vmid);
    expect(now?.node === node && now.state === state, `guest ${vmid} is ${now?.state} on ${now?.node}`);
  }
  for (const { name, state } of nodes) {
    const { hasNoout, inStandby, reboots, updates } = world.node(name);
    expect(!hasNoout && !inStandby, `${name} keeps its standby or its flag`);
    expect(reboots === Number(state === 'done'), `${name} is ${state} after ${reboots} reboots`);
    expect(state !== 'done' || request.kind === 'reboot' || [...updates.values()].includes('done'), 'no update');
    expect(state !== 'waiting' || outcome?.kind === 'aborted', `${name} was forgotten`);
  }
  return { steps: sim.steps, breaches };
}
