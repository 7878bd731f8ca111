/** The name of a cut, and the seeded choice of cuts. Pure. */
import { seeded } from '../../electron/simulator/chance.ts';
import { pick, shuffle } from '../broken-states/choose.ts';
import { NODES, type NodeName } from '../broken-states/cluster.ts';

const ENDINGS = ['power-cut', 'shutdown'] as const;
/** The state in which nothing is wrong with the cluster itself. */
export const WHOLE = 'whole';
/** The victim and one other node are drained, and both are shut down. */
export const TWO_DRAINED = 'two-drained';
/** These states matter most to a shutdown. */
const SHUTDOWN_STATES = [TWO_DRAINED, 'shutdown-lock', 'victim-in-maintenance', 'policy-migrate'];
const NO_FLAWS = 'none';

export interface Cut {
  readonly state: string;
  /** Each adds workloads that lack one prerequisite of a failover. */
  readonly flaws: readonly string[];
  readonly ending: (typeof ENDINGS)[number];
  readonly victim: NodeName;
}

/** What one type of cluster can build. */
export interface Choices {
  readonly degradedStates: readonly string[];
  readonly flaws: readonly string[];
}

export const formatCut = ({ ending, flaws, state, victim }: Cut): string =>
  [state, flaws.join('+') || NO_FLAWS, ending, victim].join('/');

export function parseCut(name: string, choices: Choices): Cut {
  function find<T extends string>(word: string | undefined, values: readonly T[]): T {
    const value = values.find((candidate) => candidate === word);
    if (value === undefined) throw new Error(`The cut "${name}" has "${word ?? ''}" instead of ${values.join(', ')}.`);
    return value;
  }
  const [state, flaws = '', ending, victim] = name.split('/');
  return {
    state: find(state, [WHOLE, ...choices.degradedStates]),
    flaws: flaws === NO_FLAWS ? [] : flaws.split('+').map((flaw) => find(flaw, choices.flaws)),
    ending: find(ending, ENDINGS),
    victim: find(victim, NODES),
  };
}

/**
 * Every second cut starts degraded, and every fifth is a shutdown. The first has all flaws. Later ones have none or one, because
 * the status has one answer for the whole cluster, in which a flaw that the app knows would hide one that it misses.
 */
export function chooseCuts(seed: number, count: number, { degradedStates, flaws }: Choices): Cut[] {
  const chance = seeded(seed);
  const states = shuffle(chance, degradedStates);
  const sets = [flaws, [], flaws, ...shuffle(chance, flaws).map((flaw) => [flaw])];
  return Array.from({ length: count }, (_, index): Cut => {
    const turn = Math.floor(index / 2);
    const state = index % 2 === 0 ? WHOLE : (states[turn % states.length] ?? WHOLE);
    return {
      state,
      flaws: state === WHOLE ? (sets[turn % sets.length] ?? []) : flaws.filter(() => chance.happens(0.1)),
      ending: SHUTDOWN_STATES.includes(state) || index % 5 === 4 ? 'shutdown' : 'power-cut',
      victim: pick(chance, NODES),
    };
  });
}
