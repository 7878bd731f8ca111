/** The values of the apply matrix, and the seeded choice among their combinations. Pure. */
import { seeded, type Chance } from '../../electron/simulator/chance.ts';

export const CHANGES = [
  'comment',
  'token',
  'add-link',
  'add-dead-link',
  'remove-link',
  'remove-last-working-link',
  'crypto',
  'port',
  'wait-for-all',
  'tie-breaker',
] as const;
export const FAULTS = ['none', 'rollback', 'app-killed', 'node-rebooted', 'port-blocked', 'countdown-expired'] as const;
export const STATES = [
  'plain',
  'no-config-version',
  'host-names',
  'not-enabled',
  'qdevice',
  'broken-file',
  'token-30000',
] as const;

export interface Combination {
  readonly change: (typeof CHANGES)[number];
  readonly fault: (typeof FAULTS)[number];
  readonly state: (typeof STATES)[number];
}

const MEMBERSHIP_CHANGES = ['join', 'remove-node'] as const;
/** The last two hit the joining host, so a removal has only the others. */
const MEMBERSHIP_FAULTS = ['none', 'cancelled', 'app-killed', 'node-rebooted', 'port-blocked'] as const;
/** The dedicated tests of each tool cover a QDevice and a broken file. */
const MEMBERSHIP_STATES = ['plain', 'no-config-version', 'host-names', 'not-enabled', 'token-30000'] as const;

export interface MembershipCombination {
  readonly change: (typeof MEMBERSHIP_CHANGES)[number];
  readonly fault: (typeof MEMBERSHIP_FAULTS)[number];
  readonly state: (typeof MEMBERSHIP_STATES)[number];
}

export type AnyCombination = Combination | MembershipCombination;

export const isMembership = (combination: AnyCombination): combination is MembershipCombination =>
  MEMBERSHIP_CHANGES.some((change) => change === combination.change);

export const formatCombination = ({ change, fault, state }: AnyCombination): string => `${change}/${fault}/${state}`;

const faultsOf = (change: MembershipCombination['change']): readonly MembershipCombination['fault'][] =>
  change === 'join' ? MEMBERSHIP_FAULTS : MEMBERSHIP_FAULTS.slice(0, 3);

/** Throws when the text is not CHANGE/FAULT/STATE. */
export function parseCombination(text: string): AnyCombination {
  const parts = text.split('/');
  const pick = <T extends string>(values: readonly T[], index: number): T => {
    const value = values.find((candidate) => candidate === parts[index]);
    if (value !== undefined && parts.length === 3) return value;
    throw new Error(`"${text}" is not CHANGE/FAULT/STATE. Part ${index + 1} is one of: ${values.join(', ')}`);
  };
  const change = pick([...CHANGES, ...MEMBERSHIP_CHANGES], 0);
  if (change === 'join' || change === 'remove-node')
    return { change, fault: pick(faultsOf(change), 1), state: pick(MEMBERSHIP_STATES, 2) };
  return { change, fault: pick(FAULTS, 1), state: pick(STATES, 2) };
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

/** The first eight have each pair of change and fault once. */
export function chooseMemberships(
  seed: number,
  count: number,
  allowsNoConfigVersion: boolean,
): MembershipCombination[] {
  const chance = seeded(seed);
  const pairs = MEMBERSHIP_CHANGES.flatMap((change) => faultsOf(change).map((fault) => ({ change, fault })));
  const fastStates = MEMBERSHIP_STATES.filter(
    (state) => state !== 'token-30000' && (allowsNoConfigVersion || state !== 'no-config-version'),
  );
  const pairDeck = deal(() => shuffle(pairs, chance));
  const stateDeck = deal(() => [...shuffle(fastStates, chance), 'token-30000'] as const);
  return Array.from({ length: count }, () => ({ ...pairDeck.next().value, state: stateDeck.next().value }));
}

/** Every fourth combination is a join or removal. The seed decides which, so that half of the runs of two have one. */
export function chooseRun(seed: number, count: number, allowsNoConfigVersion: boolean): AnyCombination[] {
  const edits = chooseCombinations(seed, count, allowsNoConfigVersion);
  const memberships = chooseMemberships(seed, count, allowsNoConfigVersion);
  return Array.from(
    { length: count },
    (_, index) => (index % 4 === seed % 4 ? memberships : edits).shift() ?? [],
  ).flat();
}
