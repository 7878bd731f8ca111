/** Over a seeded day, the hosts that `watch` keeps up to date give the same checks as hosts that were just read. `DAY_SEEDS=2,3` takes other days. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import { HostWatcher } from '../../../electron/host/read-host/host-watcher.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { openScriptedShell } from '../adopted/scripted-shell.ts';
import { createPacemakerWorld, createProxmoxWorld, type World } from './day-worlds.ts';

const MINUTE_MS = 60_000;
/** The slowest measurement is repeated every four minutes. */
const SETTLE_MINUTES = 6;
const SIGN_FILES = [
  '/etc/corosync/corosync.conf',
  '/run/corosync.pid',
  '/var/log/pacemaker/pacemaker.log',
  '/run/qemu-server',
];

/** A connection to each node of a cluster, which is made again after a boot. */
class Connections {
  readonly #world: World;
  readonly #watchers = new Map<string, HostWatcher>();
  readonly #seen = new Map<string, Observation>();
  #answers = new Map<string, ReturnType<World['answers']>>();
  #state = '';
  #changes = 0;

  constructor(world: World) {
    this.#world = world;
  }

  async poll(): Promise<void> {
    const state = this.#world.advance();
    this.#changes += Number(state !== this.#state);
    this.#state = state;
    this.#answers = new Map(this.#world.nodes.map((node) => [node, this.#world.answers(node)]));
    for (const [node, answers] of this.#answers) {
      const watcher = this.#watchers.get(node);
      if (answers !== null) this.#seen.set(node, (await (watcher?.poll() ?? this.#connect(node))).observation);
      else {
        watcher?.close();
        this.#watchers.delete(node);
        this.#seen.delete(node);
      }
    }
  }

  /** The answer of each check, with the faults that it names. */
  describe(): string[] {
    const hosts = [...this.#seen].map(([id, observation]) => ({ id, isLive: true, observation }));
    const { verdict } =
      assessCluster({ hosts: hosts.toSorted((a, b) => a.id.localeCompare(b.id)) }) ?? assert.fail('no cluster');
    return verdict.checks.map(({ answer, id, results }) =>
      [id, answer, ...new Set(results.flatMap(({ finding }) => finding?.id ?? []))].join(' '),
    );
  }

  close(): void {
    for (const watcher of this.#watchers.values()) watcher.close();
  }

  /** Reads a node as `check` and the start of `watch` do. */
  async #connect(node: string): ReturnType<HostWatcher['poll']> {
    const answer = (question: string) =>
      question.endsWith('-signs') && question !== 'tool-signs'
        ? { code: 0, text: SIGN_FILES.map((path) => `${path} ${this.#changes}`).join('\n') }
        : (this.#answers.get(node)?.(question) ?? assert.fail(`${node} is off`));
    const open = () => Promise.resolve(openScriptedShell(answer).command);
    const watcher = new HostWatcher({ open }, { observed: () => undefined, softwareChanged: () => undefined });
    this.#watchers.set(node, watcher);
    await watcher.poll();
    return watcher.inspectRest();
  }
}

const WORLDS = {
  'Proxmox VE': createProxmoxWorld,
  Pacemaker: () => createPacemakerWorld(false),
  'Pacemaker beside /etc/pve': () => createPacemakerWorld(true),
};

for (const seed of (process.env['DAY_SEEDS'] ?? '1').split(',').map(Number))
  for (const [name, createWorld] of Object.entries(WORLDS))
    test(`watch agrees with a fresh check on ${name}, seed ${seed}`, async (t) => {
      const startMs = Date.UTC(2027, 0, 5);
      t.mock.timers.enable({ apis: ['Date'], now: startMs });
      const chance = seeded(seed);
      const world = createWorld();
      const watch = new Connections(world);
      t.after(() => watch.close());
      const states = new Set<string>();
      const wait = async (minutes: number): Promise<void> => {
        for (let left = minutes; left > 0; left -= 1) {
          await watch.poll();
          t.mock.timers.tick(MINUTE_MS);
        }
      };
      const compare = async (moment: string): Promise<void> => {
        const check = new Connections(world);
        await Promise.all([watch.poll(), check.poll()]);
        check.close();
        assert.deepEqual(
          watch.describe(),
          check.describe(),
          `${moment}, at ${new Date().toISOString()}:\n${watch.describe().join('\n')}\n\n${check.describe().join('\n')}`,
        );
        states.add(check.describe().join());
      };
      await wait(15);
      await compare('before any event');
      assert.ok(
        watch.describe().some((line) => line.startsWith('recovery yes')),
        watch.describe().join(),
      );
      const events = Object.entries(world.events);
      while (Date.now() < startMs + 24 * 60 * MINUTE_MS) {
        const [title, begin] = events[chance.below(events.length)] ?? assert.fail();
        const end = begin(world.nodes[chance.below(world.nodes.length)] ?? '');
        await wait(SETTLE_MINUTES + chance.below(20));
        await compare(`during "${title}"`);
        end();
        await wait(SETTLE_MINUTES);
        await compare(`after "${title}"`);
        await wait(chance.below(40));
      }
      t.diagnostic([...states].join('\n'));
      assert.ok(states.size >= 3, 'the events have changed nothing');
    });
