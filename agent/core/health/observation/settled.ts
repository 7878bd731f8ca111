/** Tells a lasting state from a transition, by the time for which a fact has held. */
import type { Observation, Reading } from './observation.ts';

/** A state that has just begun may be a transition. `atMs`: the time until which the value is known to hold. */
export const hasSettled = (fact: Reading<unknown> | undefined, seconds: number, atMs = fact?.atMs ?? 0): boolean =>
  fact?.state !== 'known' || fact.isChange !== true || atMs - fact.sinceMs >= seconds * 1000;

/** The value, once two readings that are this far apart agree on it. */
export const settledValueOf = <T>(fact: Reading<T> | undefined, seconds: number): T | null =>
  fact?.state === 'known' && hasSettled(fact, seconds) ? fact.value : null;

/** The observation as a first reading would have it, in which every value counts at once. */
export const asSettled = (observation: Observation): Observation =>
  Object.fromEntries(
    Object.entries(observation).map(([name, fact]: [string, unknown]) => [
      name,
      typeof fact === 'object' && fact !== null && 'isChange' in fact ? { ...fact, isChange: undefined } : fact,
    ]),
  ) as Partial<Observation> as Observation;
