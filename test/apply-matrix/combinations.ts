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
/** The moves to encrypted knet, from knet without encryption, udpu, multicast and two rings (knet-moves.ts). */
const MOVES = ['encrypt', 'from-udpu', 'from-udp', 'from-rings'] as const;
export type Move = (typeof MOVES)[number];
export const isMove = (change: string): change is Move => MOVES.some((move) => move === change);
export const FAULTS = [
  'none',
  'rollback',
  'app-killed',
  'node-rebooted',
  'node-loses-power',
  'port-blocked',
  'countdown-expired',
] as const;
/** Every target has these. */
export const COMMON_STATES = ['plain', 'host-names', 'not-enabled', 'qdevice', 'broken-file', 'token-30000'] as const;
const STATES = [...COMMON_STATES, 'no-config-version', 'ha-armed'] as const;
export type State = (typeof STATES)[number];

/** `master`: the CRM master or the DC. `other`: another node, if possible one that runs a guest or a resource. */
const VICTIMS = ['master', 'other'] as const;
const MOMENTS = ['countdown', 'new-file'] as const;

export interface PowerLoss {
  readonly victim: (typeof VICTIMS)[number];
  readonly moment: (typeof MOMENTS)[number];
}

export interface Combination {
  readonly change: (typeof CHANGES)[number] | Move;
  readonly fault: (typeof FAULTS)[number];
  readonly state: State;
  /** Present with the fault `node-loses-power`. */
  readonly powerLoss?: PowerLoss;
}

const MEMBERSHIP_CHANGES = ['join', 'remove-node'] as const;
const REMOVAL_FAULTS = ['none', 'cancelled', 'app-killed', 'node-loses-power'] as const;
/** The last two hit the joining host. */
const JOIN_FAULTS = [...REMOVAL_FAULTS, 'node-rebooted', 'port-blocked'] as const;

export interface MembershipCombination extends Pick<Combination, 'powerLoss' | 'state'> {
  readonly change: (typeof MEMBERSHIP_CHANGES)[number];
  readonly fault: (typeof JOIN_FAULTS)[number];
}

export type AnyCombination = Combination | MembershipCombination;

const isMembershipChange = (change: string): change is MembershipCombination['change'] =>
  MEMBERSHIP_CHANGES.some((candidate) => candidate === change);

export const isMembership = (combination: AnyCombination): combination is MembershipCombination =>
  isMembershipChange(combination.change);

export const formatCombination = ({ change, fault, powerLoss, state }: AnyCombination): string =>
  [change, fault, state, ...(powerLoss === undefined ? [] : [powerLoss.victim, powerLoss.moment])].join('/');

const faultsOf = (change: MembershipCombination['change']): readonly MembershipCombination['fault'][] =>
  change === 'join' ? JOIN_FAULTS : REMOVAL_FAULTS;

/** The dedicated tests of each tool cover a QDevice and a broken file. */
const suitsMembership = (state: State): boolean => state !== 'qdevice' && state !== 'broken-file';

/** Throws when the text is not CHANGE/FAULT/STATE. A power loss may add /VICTIM/MOMENT, or takes the first value of each. */
export function parseCombination(text: string): AnyCombination {
  const parts = text.split('/');
  const losesPower = parts[1] === 'node-loses-power';
  const pick = <T extends string>(values: readonly T[], index: number): T => {
    const value = index >= Math.max(parts.length, 3) ? values[0] : values.find((known) => known === parts[index]);
    if (value !== undefined && parts.length <= (losesPower ? 5 : 3)) return value;
    throw new Error(`"${text}" is not CHANGE/FAULT/STATE. Part ${index + 1} is one of: ${values.join(', ')}`);
  };
  const pickPowerLoss = (moments: readonly PowerLoss['moment'][]): Pick<Combination, 'powerLoss'> =>
    losesPower ? { powerLoss: { victim: pick(VICTIMS, 3), moment: pick(moments, 4) } } : {};
  const change = pick([...CHANGES, ...MOVES, ...MEMBERSHIP_CHANGES], 0);
  if (!isMembershipChange(change))
    return { change, fault: pick(FAULTS, 1), state: pick(STATES, 2), ...pickPowerLoss(MOMENTS) };
  const states = STATES.filter(suitsMembership);
  return { change, fault: pick(faultsOf(change), 1), state: pick(states, 2), ...pickPowerLoss(['new-file']) };
}

function shuffle<T>(values: readonly T[], chance: Chance): T[] {
  const left = [...values];
  return values.flatMap(() => left.splice(chance.below(left.length), 1));
}

/** Yields every value of a deck before it takes the next deck. */
function* deal<T>(nextDeck: () => readonly T[]): Generator<T, never> {
  for (;;) yield* nextDeck();
}

function dealStates(states: readonly State[], chance: Chance): Generator<State, never> {
  const fastStates = states.filter((state) => state !== 'token-30000' && state !== 'ha-armed');
  return deal(() => {
    // The long token timeout can take minutes. As the last of its deck, it stays out of short runs.
    const deck = [...shuffle(fastStates, chance), 'token-30000'] as const;
    // Production clusters have HA, so every other combination has it.
    return states.includes('ha-armed') ? deck.flatMap((state) => ['ha-armed', state] as const) : deck;
  });
}

function dealPowerLosses(moments: readonly PowerLoss['moment'][], chance: Chance): Generator<PowerLoss, never> {
  const all = VICTIMS.flatMap((victim) => moments.map((moment) => ({ victim, moment })));
  return deal(() => shuffle(all, chance));
}

/**
 * Returns different combinations, at most all of them. The first twelve have every value, and a larger count extends a smaller one.
 */
export function chooseCombinations(
  seed: number,
  count: number,
  extraStates: readonly State[],
  changes: readonly Combination['change'][] = CHANGES,
): Combination[] {
  const chance = seeded(seed);
  const states = [...COMMON_STATES, ...extraStates];
  const changeDeck = deal(() => shuffle(changes, chance));
  // Two come twice as often: only a combination without a fault must end with Keep, and a power loss has four variants.
  const faultDeck = deal(() => shuffle([...FAULTS, 'none', 'node-loses-power'] as const, chance));
  const stateDeck = dealStates(states, chance);
  const powerLossDeck = dealPowerLosses(MOMENTS, chance);
  const chosen = new Map<string, Combination>();
  while (chosen.size < Math.min(count, changes.length * FAULTS.length * states.length)) {
    const next = { change: changeDeck.next().value, fault: faultDeck.next().value, state: stateDeck.next().value };
    const name = formatCombination(next);
    if (chosen.has(name)) continue;
    chosen.set(name, next.fault === 'node-loses-power' ? { ...next, powerLoss: powerLossDeck.next().value } : next);
  }
  return [...chosen.values()];
}

/** The first ten have each pair of change and fault once. */
export function chooseMemberships(seed: number, count: number, extraStates: readonly State[]): MembershipCombination[] {
  const chance = seeded(seed);
  const pairs = MEMBERSHIP_CHANGES.flatMap((change) => faultsOf(change).map((fault) => ({ change, fault })));
  const pairDeck = deal(() => shuffle(pairs, chance));
  const stateDeck = dealStates([...COMMON_STATES, ...extraStates].filter(suitsMembership), chance);
  // A join or removal has no countdown.
  const powerLossDeck = dealPowerLosses(['new-file'], chance);
  return Array.from({ length: count }, () => {
    const next = { ...pairDeck.next().value, state: stateDeck.next().value };
    return next.fault === 'node-loses-power' ? { ...next, powerLoss: powerLossDeck.next().value } : next;
  });
}

export const chooseMoves = (seed: number, count: number, extraStates: readonly State[]): Combination[] =>
  chooseCombinations(seed, count, extraStates, MOVES);

/** Every fourth combination is a join or removal. The seed decides which, so that half of the runs of two have one. */
export function chooseRun(seed: number, count: number, extraStates: readonly State[]): AnyCombination[] {
  const edits = chooseCombinations(seed, count, extraStates);
  const memberships = chooseMemberships(seed, count, extraStates);
  return Array.from(
    { length: count },
    (_, index) => (index % 4 === seed % 4 ? memberships : edits).shift() ?? [],
  ).flat();
}

/** README.md says why these run only with a seed or by their name. */
const needsRequest = ({ fault, state }: AnyCombination): boolean =>
  fault === 'node-loses-power' || (fault === 'node-rebooted' && state === 'ha-armed');

/** The combinations of a run whose seed comes from the commit. */
export const chooseDefaultRun = (seed: number, count: number, extraStates: readonly State[]): AnyCombination[] =>
  chooseRun(seed, 2 * count + 10, extraStates)
    .filter((combination) => !needsRequest(combination))
    .slice(0, count);
