/** The facts of a partial capture. Their type has no way to call something absent without the output that shows it. Pure. */
import { NOT_COLLECTED, type Observation } from '../../health/observation/observation.ts';

type WithProof<Fact> = Fact extends { readonly state: 'absent' } ? Fact & { readonly shownBy: string } : Fact;

export type ShownObservation = { readonly [Name in keyof Observation]: WithProof<Observation[Name]> };

export const shown = <T>(value: T, atMs: number) => ({ state: 'known', value, atMs, sinceMs: atMs }) as const;

export const notShown = (atMs: number) => ({ state: 'unreadable', reason: NOT_COLLECTED, atMs }) as const;

/** `shownBy` quotes the output, or says what follows from it. */
export const shownAbsent = (shownBy: string, atMs: number) => ({ state: 'absent', shownBy, atMs }) as const;

const isAbsent = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'state' in value && value.state === 'absent';

/** The readers of a capture take a missing answer for a missing program, because its script has asked every question. */
export function withoutAbsences(observation: Observation): ShownObservation {
  const { atMs } = observation;
  const facts = Object.entries(observation).map(([name, fact]) => [name, isAbsent(fact) ? notShown(atMs) : fact]);
  const agent = shownAbsent('Our agent has its own reports, and no reader here takes them.', atMs);
  return { ...(Object.fromEntries(facts) as ShownObservation), agent };
}
