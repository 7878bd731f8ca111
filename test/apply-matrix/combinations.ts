/** The values of the apply matrix, and the seeded choice among their combinations. Pure. */
import { seeded, type Chance } from '../../electron/simulator/chance.ts';

export const CHANGES = [
  ...['comment', 'token', 'add-link', 'add-dead-link', 'remove-link', 'remove-last-working-link'],
  ...['crypto', 'port', 'wait-for-all', 'tie-breaker'],
] as const;
export const FAULTS = ['none', 'rollback', 'app-killed', 'node-rebooted', 'port-blocked', 'countdown-expired'] as const;
export const STATES = [
  ...['plain', 'no-config-version', 'host-names', 'not-enabled', 'qdevice', 'broken-file', 'token-30000'],
] as const;

export interface Combination {
  readonly change: (typeof CHANGES)[number];
  readonly fault: (typeof FAULTS)[number];
  readonly state: (typeof STATES)[number];
}

export const formatCombination = ({ change, fault, state }: Combination): string => `${change}/${fault}/${state}`;

/** Throws when the text is not CHANGE/FAULT/STATE. */
export function parseCombination(text: string): Combination {
  const parts = text.split('/');
  const pick = <T extends string>(values: readonly T[], index: number): T => {
    const value = values.find((candidate) => candidate === parts[index]);
    if (value !== undefined && parts.length === 3) return value;
    throw new Error(`"${text}" is not CHANGE/FAULT/STATE. Part ${index + 1} is one of: ${values.join(', ')}`);
  };
  return { change: pick(CHANGES, 0), fault: pick(FAULTS, 1), state: pick(STATES, 2) };
}

function shuffle<T>(values: readonly T[], chance: Chance): T[] {
  const left = [...values];
  return values.flatMap(() => left.splice(chance.below(left.length), 1));
}

/** Yields every value of a deck before it takes the next deck. */
function* deal<T>(nextDeck: () => readonly T[]): Generator<T, never> {
  for (;;) yield* nextDeck();
}

/**
 * Returns different combinations, at most all of them. The first ten have every value, and a larger count extends a smaller one.
 */
export function chooseCombinations(seed: number, count: number, allowsNoConfigVersion: boolean): Combination[] {
  const chance = seeded(seed);
  const states = STATES.filter((state) => allowsNoConfigVersion || state !== 'no-config-version');
  const fastStates = states.filter((state) => state !== 'token-30000');
  const changeDeck = deal(() => shuffle(CHANGES, chance));
  // Twice as often, because only a combination without a fault must end with Keep.
  const faultDeck = deal(() => shuffle([...FAULTS, 'none'] as const, chance));
  // The long token timeout can take minutes. As the last of its deck, it stays out of short runs.
  const stateDeck = deal(() => [...shuffle(fastStates, chance), 'token-30000'] as const);
  const chosen = new Map<string, Combination>();
  while (chosen.size < Math.min(count, CHANGES.length * FAULTS.length * states.length)) {
    const next = { change: changeDeck.next().value, fault: faultDeck.next().value, state: stateDeck.next().value };
    chosen.set(formatCombination(next), next);
  }
  return [...chosen.values()];
}
