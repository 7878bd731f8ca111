/** Runs the product's network test on simulated hosts that are busy at random times. Some of the networks have a real fault. */
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';
import { planOf, runTest, type Problem, type VirtualNetwork, type Way } from './probe-network.ts';

/** Problems that only say that something could not be measured. */
const isModest = ({ rule }: Problem): boolean => rule === 'unmeasured' || rule === 'absent';

/**
 * Makes a network whose hosts stand still now and then, for up to some seconds, and which loses up to 0.5 % of all packets.
 */
function busyNetwork(chance: Chance): VirtualNetwork {
  const hosts = 2 + chance.below(2);
  const pauses = Array.from({ length: chance.below(4) }, () => {
    const from = chance.below(3_000);
    const longest = chance.happens(0.3) ? 6_000 : 700;
    return { host: 1 + chance.below(hosts), from, until: from + chance.below(longest) };
  });
  const loss = chance.below(6) / 1_000;
  const late = chance.below(900);
  const plan = planOf(hosts);
  // The last host is no member yet, and tests the port that the others' engine uses.
  const withEngines = plan.hosts.map((host) => ({
    ...host,
    addresses: host.addresses.map((one) => ({ ...one, enginePort: host.id === hosts ? null : 5405 })),
  }));
  return {
    hosts,
    plan: { hosts: withEngines, leader: chance.happens(0.5) ? 1 : null },
    startsMs: (host) => (host === 2 ? late : 0),
    isHeldUp: (host, ms) => pauses.some((one) => one.host === host && one.from <= ms && ms < one.until),
    way: () => ({ delayMs: 0.25, loses: () => loss > 0 && chance.happens(loss) }),
  };
}

/** The problems that a test wrongly reports when only the load is high. */
export const accusations = (seed: number): readonly Problem[] =>
  runTest(busyNetwork(seeded(seed))).problems.filter((problem) => !isModest(problem));

/** Faults that load must not hide, by the rule that finds them. `from` and `to` are hosts. */
const FAULTS: Readonly<Record<string, NonNullable<VirtualNetwork['way']>>> = {
  'engine-port': () => ({ loses: ({ port }) => port === 'engine' }),
  'no-packets': (from, to) => ({ loses: () => from === 1 && to === 2 }),
  loss: (from, to) => {
    const chance = seeded(from * 10 + to);
    return { loses: () => to === 1 && chance.happens(0.1) };
  },
  size: (from, to) => ({ loses: ({ size }) => from + to === 3 && (size ?? 0) > 1400 }),
  slow: () => ({ delayMs: 3 }),
};

export interface Search {
  readonly rule: string;
  /** Null when the test reports that it could not measure the fault. */
  readonly isFound: boolean | null;
}

/** Tests whether each fault is found in spite of the load. */
export const findsFaults = (seed: number): readonly Search[] =>
  Object.entries(FAULTS).map(([rule, way]) => {
    const chances = new Map<string, Partial<Way>>();
    const once = (from: number, to: number): Partial<Way> => {
      const key = `${from} ${to}`;
      const known = chances.get(key) ?? way(from, to);
      chances.set(key, known);
      return known;
    };
    const { problems } = runTest({ ...busyNetwork(seeded(seed)), way: once });
    if (problems.some((problem) => problem.rule === rule)) return { rule, isFound: true };
    return { rule, isFound: problems.some(isModest) ? null : false };
  });
