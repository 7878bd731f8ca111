/** Runs either engine on the hosts of a test network, and records all deliveries. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { engineSettings } from '../../agent/core/engine/settings.ts';
import { builtProgram } from './built-program.ts';
import { encloseCorosync, type EngineHost } from './engine-process.ts';
import { TestNetwork, type Host, type NetworkOptions } from './namespaces.ts';
import { confOf, type ConfOptions } from './ring-conf.ts';
import { membersOf, RingNode } from './ring-node.ts';

/** Milliseconds within which an expected condition must come true, on a machine that is busy with other tests. */
const PATIENCE = 45_000;

export interface RingOptions extends NetworkOptions, ConfOptions {
  /** Number of further nodes that are prepared, and are neither in corosync.conf nor started. */
  readonly spares?: number;
}

/** False, or the reason why the engine refuses these options, for skipping a test. */
export function whyRefused(options: RingOptions): string | false {
  const settings = engineSettings(confOf(options));
  return settings.ok ? false : `the engine does not take this yet: ${settings.error}`;
}

/** Nodes that form a ring and send messages in one group. */
export class RingNodes<P extends EngineHost = Host> {
  readonly nodes: readonly RingNode<P>[];

  constructor(nodes: readonly RingNode<P>[]) {
    this.nodes = nodes;
  }

  node(number: number): RingNode<P> {
    const node = this.nodes[number - 1];
    if (node === undefined) throw new RangeError(`there is no node ${number}`);
    return node;
  }
  some(...numbers: readonly number[]): RingNode<P>[] {
    return numbers.map((number) => this.node(number));
  }

  /** Waits until exactly these nodes are in one ring and one group. */
  async together(nodes: readonly RingNode<P>[] = this.nodes): Promise<void> {
    const wanted = nodes.map((node) => node.number).join();
    await until(
      `nodes ${wanted} in one ring and group`,
      () => {
        const rings = nodes.flatMap(({ status, views }) => [status.ringId, views.at(-1)?.ringId]);
        const isWhole = nodes.every(
          ({ status, history }) => membersOf(status).join() === wanted && history.members.join() === wanted,
        );
        return isWhole && new Set(rings.map((ring) => JSON.stringify(ring))).size === 1;
      },
      () => nodes.map((node) => node.seen()).join('; '),
    );
  }

  /** Waits for a ring with quorum and one group that has lasted for a second. */
  async majority(): Promise<readonly RingNode<P>[]> {
    let since = Date.now();
    let last = '';
    let part: readonly RingNode<P>[] = [];
    await until('a majority that stays', () => {
      const quorate = this.nodes.filter((node) => node.status.quorum.quorate);
      const told = quorate.map((node) => `${node.seen()} ${node.history.members.join()}`).join();
      const wanted = quorate.map((node) => node.number).join();
      const whole = quorate.length > 0 && quorate.every((node) => node.history.members.join() === wanted);
      if (told !== last || !whole) since = Date.now();
      last = told;
      part = quorate;
      return Date.now() - since > 1000;
    });
    return part;
  }

  /**
   * Each of these nodes sends messages of these sizes. Resolves when all nodes have delivered all of them in one order. Fails when one
   * is missing, repeated or changed.
   */
  async talk(
    nodes: readonly RingNode<P>[],
    sizes: readonly number[],
    how: 'one-by-one' | 'at-once' = 'one-by-one',
  ): Promise<void> {
    const from = nodes.map((node) => node.history.length);
    const said = await Promise.all(nodes.map((node) => node.say(sizes, how)));
    await this.hear(
      nodes,
      from,
      said.map(({ lines }) => lines),
    );
  }

  /** `from`: the length of each node's history before the first message. `said`: the lines of each sender. */
  async hear(
    nodes: readonly RingNode<P>[],
    from: readonly number[],
    said: readonly (readonly string[])[],
  ): Promise<void> {
    const wanted = said.flat();
    const heard = () => nodes.map((node, index) => node.history.since(from[index] ?? 0));
    await until(
      `${wanted.length} messages on ${nodes.length} nodes`,
      () => heard().every((list) => list.length >= wanted.length),
      () => `${heard().map((list) => list.length)}`,
    );
    const lists = heard();
    for (const list of lists) {
      assert.deepEqual([...list].sort(), [...wanted].sort(), 'all that was sent, once and unchanged');
      assert.deepEqual(list, lists[0], 'one order for all');
    }
    for (const own of said) {
      const [speaker] = own[0]?.split(':') ?? [];
      assert.deepEqual(
        lists[0]?.filter((line) => line.startsWith(`${speaker}:`)),
        own,
        'in the order of their sender',
      );
    }
  }
}

export class RingNetwork extends RingNodes {
  readonly network: TestNetwork;
  readonly #directory: string;

  private constructor(network: TestNetwork, nodes: readonly RingNode[], directory: string) {
    super(nodes);
    this.network = network;
    this.#directory = directory;
  }

  /** Starts the hosts and engines. Resolves when all but the spare nodes are in one ring and one group. */
  static async start(options: RingOptions): Promise<RingNetwork> {
    const { nodes: first, spares = 0, engine = 'totem' } = options;
    const directory = mkdtempSync(join(tmpdir(), 'ringmaster-network-'));
    const program = await builtProgram(join(import.meta.dirname, 'ring-member.ts'), directory);
    const network = await TestNetwork.make({ ...options, nodes: first + spares });
    const nodes = network.hosts
      .slice(0, first + spares)
      .map((host) => new RingNode(host, { engine, program, root: join(directory, `n${host.number}`) }));
    const ring = new RingNetwork(network, nodes, directory);
    const key = randomBytes(256);
    try {
      for (const node of nodes) {
        node.write(confOf(options), key);
        if (engine === 'corosync') await encloseCorosync(node.host, join(directory, `n${node.number}`));
      }
      for (const node of nodes.slice(0, first)) node.start();
      await ring.together(nodes.slice(0, first));
      return ring;
    } catch (error) {
      await ring.remove();
      throw error;
    }
  }

  async remove(): Promise<void> {
    for (const node of this.nodes) await node.close();
    await this.network.remove();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

export async function until(what: string, holds: () => boolean, have: () => string = () => ''): Promise<void> {
  for (const end = Date.now() + PATIENCE; !holds(); await sleep(10)) {
    if (Date.now() > end) assert.fail(`waited ${PATIENCE / 1000} s for: ${what}; have ${have()}`);
  }
}

/** Fails if the condition does not hold for so many milliseconds. */
export async function stays(what: string, forMs: number, holds: () => boolean): Promise<void> {
  for (const end = Date.now() + forMs; Date.now() < end; await sleep(20)) assert.ok(holds(), what);
}
