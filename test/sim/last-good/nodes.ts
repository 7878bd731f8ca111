/**
 * Simulates, in steps of a second, nodes that start at different times with an older or a newer corosync.conf. They choose
 * by the production rules. The ring is a model: which nodes hear each other, and what each engine does when versions differ.
 */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import {
  faultOfStarts,
  startWith,
  whyNotAgain,
  type Candidate,
  type Fault,
} from '../../../agent/rollout/last-good/choose-conf.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import { LastGood } from '../../../agent/rollout/last-good/keep-last-good.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { Chance } from '../../../electron/simulator/chance.ts';
import { instantAt } from '../../unit/configuration/instants.ts';

/** The fault of the newer file. */
export type Trouble = 'none' | 'some-cannot-start' | 'some-crash' | 'nobody-heard' | 'no-quorum';
export const TROUBLES: readonly Trouble[] = ['none', 'some-cannot-start', 'some-crash', 'nobody-heard', 'no-quorum'];

export interface Start {
  readonly engine: EngineKind;
  readonly trouble: Trouble;
  readonly nodes: number;
  readonly chance: Chance;
}

const RESTART_S = 2;
const CANNOT: Fault = { kind: 'cannot-start', reason: 'a name cannot be resolved', line: 1 };

interface Node {
  readonly id: number;
  readonly bootsAt: number;
  readonly afflicted: boolean;
  readonly lastGood: LastGood;
  text: string;
  record: ConfRecord;
  /** The second from which the engine runs; null while the machine is off. */
  upAt: number | null;
  /** The file with which its engine has started. */
  runs: string;
  /** Its file has no config_version: Corosync then joins a ring of any version (outdated-conf.ts). */
  isWithoutVersion: boolean;
  ring: readonly Node[];
  quorate: boolean;
  switches: number;
  lastSwitch: number;
}

export interface End {
  /** Number of nodes in the quorate ring at the end; 0 without one. */
  readonly together: number;
  readonly mostSwitches: number;
  /** Seconds from the last start of a machine to the last change of a file. */
  readonly settledAfter: number;
}

export async function run({ engine, trouble, nodes: count, chance }: Start, seconds: number): Promise<End> {
  const conf = newConf({
    clusterName: 'c',
    transport: 'udpu',
    secauth: 'off',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  });
  const older = setConfigVersion(conf, 4);
  const newer = setConfigVersion(conf, 5);
  const quorum = Math.floor(count / 2) + 1;
  let now = 0;

  const statusOf = (node: Node): EngineStatus => {
    const isUp = node.upAt !== null && node.upAt <= now;
    const ring = new Set(node.ring.map(({ id }) => id));
    return {
      engine,
      clusterName: 'c',
      transport: 'udpu',
      ringId: null,
      links: [],
      localNode: nodeId(node.id),
      state: isUp ? { kind: 'operational' } : { kind: 'down', reason: 'it starts' },
      configVersion: node.runs === newer ? 5 : 4,
      members: nodes.map(({ id }) => ({
        nodeId: nodeId(id),
        name: `n${id}`,
        votes: 1,
        addresses: [],
        local: id === node.id,
        state: ring.has(id) ? 'member' : 'absent',
      })),
      quorum: {
        quorate: node.quorate,
        quorum,
        expectedVotes: count,
        highestExpected: count,
        totalVotes: ring.size,
        flags: [],
      },
    };
  };

  const isCannot = (node: Node, text: string): boolean =>
    trouble === 'some-cannot-start' && node.afflicted && text === newer;
  const checked = (node: Node, text: string): Candidate => ({
    text,
    fault: faultOfStarts(node.record, text) ?? (isCannot(node, text) ? CANNOT : null),
  });
  const startEngine = (node: Node): void => {
    const start = startWith(
      node.record,
      checked(node, node.text),
      node.record.proven.map(({ text }) => checked(node, text)),
      now,
    );
    node.record = start.record;
    put(node, start.text);
    node.runs = start.text;
    node.isWithoutVersion = false;
    node.upAt = now + RESTART_S;
  };
  const put = (node: Node, text: string): void => {
    if (node.text === text) return;
    node.text = text;
    node.switches += 1;
    node.lastSwitch = now;
  };

  const nodes: Node[] = Array.from({ length: count }, (_, index) => {
    // A node that was off while the newer file was installed still has the older one.
    const text = chance.happens(0.25) ? older : newer;
    const node: Node = {
      id: index + 1,
      bootsAt: chance.below(chance.happens(0.5) ? 3 : 90),
      afflicted: chance.happens(0.5),
      record: { proven: [{ text: older, engine, started: true }], refused: null, starts: null },
      lastGood: new LastGood({
        status: () => statusOf(node),
        engine: () => engine,
        conf: () => node.text,
        record: { read: () => node.record, change: async (next) => void (node.record = next(node.record)) },
        onTrial: () => false,
        restartEngine: () => Promise.resolve(startEngine(node)),
        isAwaited: () => Promise.resolve(false),
        ask: () => Promise.resolve([]),
        monotonic: () => now * 1000,
        instant: () => instantAt(now * 1000),
        log: () => undefined,
      }),
      text,
      runs: text,
      isWithoutVersion: false,
      upAt: null,
      ring: [],
      quorate: false,
      switches: 0,
      lastSwitch: 0,
    };
    return node;
  });

  /** They run the same version, and nodes that run it hear each other. */
  const meets = (one: Node, other: Node): boolean =>
    one === other ||
    ((one.runs === other.runs || one.isWithoutVersion || other.isWithoutVersion) &&
      !(trouble === 'nobody-heard' && one.runs === newer));

  for (; now < seconds; now += 1) {
    for (const node of nodes) if (node.bootsAt === now) startEngine(node);
    const up = nodes.filter(({ upAt }) => upAt !== null && upAt <= now);
    for (const node of up) {
      if (trouble === 'some-crash' && node.afflicted && node.runs === newer) startEngine(node);
    }
    for (const node of nodes) {
      node.ring = up.includes(node)
        ? up.filter((other) => other.upAt !== null && other.upAt <= now && meets(node, other))
        : [];
      const spoiled =
        trouble === 'no-quorum' && node.ring.some((other) => other.runs === newer && !other.isWithoutVersion);
      node.quorate = node.ring.length >= quorum && !spoiled;
    }
    for (const node of up) {
      if (node.runs === newer || node.isWithoutVersion || node.quorate || trouble === 'nobody-heard') continue;
      if (!up.some((other) => other.runs === newer && !other.isWithoutVersion)) continue;
      // A newer version is on the network. The bundled engine fetches that file; Corosync ends, restarts without a version and gets it.
      if (
        whyNotAgain(node.record, newer, true, instantAt(now)) !== null ||
        checked(node, newer).fault?.kind === 'cannot-start'
      )
        continue;
      node.runs = newer;
      if (engine === 'totem') put(node, newer);
      else {
        node.isWithoutVersion = true;
        node.upAt = now + RESTART_S;
      }
    }
    push(up);
    for (const node of nodes) if (node.upAt !== null) await node.lastGood.look();
  }

  /** The tree has the newer file: a quorate ring installs it when all its nodes can start with it. */
  function push(up: readonly Node[]): void {
    const canTake = (node: Node, { ring }: Node): boolean => {
      const isRunning = ring.some((other) => other !== node && other.text === newer && other.runs === newer);
      return (
        node.text === newer ||
        (whyNotAgain(node.record, newer, isRunning, instantAt(now)) === null && !isCannot(node, newer))
      );
    };
    const willing = up.filter((one) => one.quorate && one.ring.every((node) => canTake(node, one)));
    for (const node of willing) {
      if (node.text === newer) continue;
      put(node, newer);
      node.runs = newer;
      node.isWithoutVersion = false;
    }
  }

  const lastBoot = Math.max(...nodes.map(({ bootsAt }) => bootsAt));
  return {
    together: Math.max(0, ...nodes.filter(({ quorate }) => quorate).map(({ ring }) => ring.length)),
    mostSwitches: Math.max(...nodes.map(({ switches }) => switches)),
    settledAfter: Math.max(...nodes.map(({ lastSwitch }) => lastSwitch)) - lastBoot,
  };
}
