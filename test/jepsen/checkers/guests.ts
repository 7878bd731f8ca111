/**
 * A guest is at one place. Its moves are compare-and-set on that place, and together with settled reads of .vmlist they
 * are linearizable. Searches as Wing and Gong do, with Lowe's cache of visited states (a guest's history is short).
 */
import { grouped, only, told, type History, type Of, type Operation, type GuestLocation } from '../history.ts';
import type { Checker } from './checker.ts';

export const guestsAtOnePlace: Checker = (history) => [
  ...clones(history.operations),
  ...listings(history.operations),
  ...ends(history),
  ...moves(history),
];

const clones = (operations: readonly Operation[]): string[] =>
  only(operations, 'clone')
    .filter(({ type }) => type === 'ok')
    .map((clone) => `a guest has two files: ${told(clone)}`);

function listings(operations: readonly Operation[]): string[] {
  let known = 0;
  return only(operations, 'locate').flatMap((read) => {
    const { outcome, type } = read;
    if (type !== 'ok' || outcome === null || !('places' in outcome)) return [];
    const lists = Object.entries(outcome.places);
    const twice = lists.find(([, places]) => places.length !== 1);
    if (twice !== undefined) return [`.vmlist has guest ${twice[0]} at ${twice[1].join(' and ')}: ${told(read)}`];
    if (lists.length < known) return [`.vmlist has ${lists.length} guests of ${known}: ${told(read)}`];
    known = lists.length;
    return [];
  });
}

const ends = ({ finals, operations }: History): string[] => {
  const guests = new Set(only(operations, 'move').map(({ action }) => action.key));
  return finals.flatMap(({ node, guests: places }) =>
    [...guests].flatMap((key) => {
      const found = places[key] ?? [];
      return found.length === 1
        ? []
        : [`at the end ${node} has guest ${key} at ${found.length} places: ${found.join(', ')}`];
    }),
  );
};

interface Step {
  readonly begun: number;
  readonly ended: number;
  /** Null: the step is not possible in this state. */
  readonly apply: (place: GuestLocation) => GuestLocation | null;
  readonly operation: Operation;
}

/** A listing this long after the last move must equal the final state. Milliseconds. */
const AFTER_MS = 20_000;
/** A violation lists the moves that ended up to this long before it. Milliseconds. */
const NEAR_MS = 1_000;

function moves({ operations, finals, placed }: History): string[] {
  const byGuest = grouped(only(operations, 'move'), ({ action }) => action.key);
  const reads = only(operations, 'locate').filter(({ action, type }) => action.mode === 'settled' && type === 'ok');
  return [...byGuest].flatMap(([key, list]) => {
    const done = list.filter(({ type }) => type !== 'fail');
    const from = done[0]?.begun ?? 0;
    const to = (done.at(-1)?.begun ?? 0) + AFTER_MS;
    const steps = [
      ...done.map(stepOfMove),
      ...reads.filter(({ begun, ended }) => from <= ended && begun <= to).flatMap((read) => stepOfRead(read, key)),
    ].sort((left, right) => left.begun - right.begun);
    const stuck = findDeadEnd(steps, placed[key] ?? 'no place', finals[0]?.guests[key]?.[0] ?? null);
    return stuck === null ? [] : describeDeadEnd(key, stuck, list);
  });
}

/** Each operation gets a line of its own, because the summary of a test run shortens long lines. */
function describeDeadEnd(key: string, { next, place }: DeadEnd, all: readonly Of<'move'>[]): string[] {
  if (next === undefined) return [`guest ${key} is not at ${place} at the end, where its moves have left it`];
  const { begun, ended, operation } = next;
  const near = all.filter((move) => move.begun <= ended && begun - NEAR_MS <= move.ended && move !== operation);
  return [
    `guest ${key} is at ${place}, which contradicts ${told(operation)}`,
    ...near.toReversed().map((move) => `before or during it: ${told(move)}`),
  ];
}

const stepOfMove = (move: Of<'move'>): Step => ({
  begun: move.begun,
  ended: move.ended,
  operation: move,
  apply: (place) => (place === move.action.from ? move.action.to : null),
});

function stepOfRead(read: Of<'locate'>, key: string): Step[] {
  const { outcome } = read;
  const seen = outcome !== null && 'places' in outcome ? outcome.places[key]?.[0] : undefined;
  if (seen === undefined) return [];
  return [{ begun: read.begun, ended: read.ended, operation: read, apply: (place) => (place === seen ? place : null) }];
}

/** Where the longest possible order ends. */
interface DeadEnd {
  readonly place: GuestLocation;
  /** The first operation that contradicts `place`; undefined if all fit and only the guest's final location is wrong. */
  readonly next: Step | undefined;
}

/** Null when these steps have an order from `start` to `end`. Steps without a known outcome may be left out. */
function findDeadEnd(steps: readonly Step[], start: GuestLocation, end: GuestLocation | null): DeadEnd | null {
  const certain = steps.filter(({ ended }) => ended !== Infinity).length;
  const tried = new Set<string>();
  let farthest = { left: Infinity, place: start, next: steps[0] };
  const search = (done: ReadonlySet<number>, place: GuestLocation, left: number): boolean => {
    if (left === 0 && (end === null || place === end)) return true;
    const key = `${place} ${[...done].sort((a, b) => a - b).join()}`;
    if (tried.has(key)) return false;
    tried.add(key);
    let next: Step | undefined;
    for (const [at, step] of steps.entries()) if (!done.has(at) && step.ended < (next?.ended ?? Infinity)) next = step;
    if (left < farthest.left) farthest = { left, place, next };
    for (const [at, step] of steps.entries()) {
      if (step.begun > (next?.ended ?? Infinity)) break;
      if (done.has(at)) continue;
      const after = step.apply(place);
      if (after === null) continue;
      if (search(new Set([...done, at]), after, step.ended === Infinity ? left : left - 1)) return true;
    }
    return false;
  };
  return search(new Set(), start, certain) ? null : farthest;
}
