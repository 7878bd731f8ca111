/** Removes guests from the forecast of Pacemaker, because the answer names them already as guests. Pure. */
import type { StopFacts, StopGuest } from './facts.ts';

type HaGuest = Pick<StopFacts, 'guests' | 'pacemaker'>;

/** `pvecm ha` names the resource of a guest vm-100 or ct-101. */
const guestOf = (resource: string): number | null => {
  const [, vmid] = /^(?:vm|ct)-([1-9][0-9]*)$/.exec(resource) ?? [];
  return vmid === undefined ? null : Number(vmid);
};

export function withHaGuests({ guests, pacemaker }: HaGuest): HaGuest {
  if (guests === null || pacemaker === null || typeof pacemaker === 'string') return { guests, pacemaker };
  const isGuest = (resource: string): boolean => guests.some(({ vmid }) => vmid === guestOf(resource));
  const moved = new Set(pacemaker.moves.map(({ resource }) => guestOf(resource)));
  return {
    guests: guests.map((one): StopGuest => (moved.has(one.vmid) ? { ...one, keptBy: 'Pacemaker' } : one)),
    pacemaker: {
      moves: pacemaker.moves.filter(({ resource }) => !isGuest(resource)),
      stops: pacemaker.stops.filter((resource) => !isGuest(resource)),
    },
  };
}
