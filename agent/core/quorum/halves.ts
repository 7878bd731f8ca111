/** The quorum of the nodes when a QDevice can give its vote to one of two halves (qdevice.ts). */
import type { NodeId, RingId } from '../totem/ids.ts';
import { isMajority } from './majority.ts';
import { votesOf, type QuorumRules } from './settings.ts';

interface Halves {
  readonly rules: QuorumRules;
  readonly ring: RingId | null;
  readonly members: readonly NodeId[];
  readonly expected: number;
  /** Null when the view is decided. */
  readonly reports: object | null;
}

/** Exactly half of the votes are here, and the QDevice's vote makes them quorate. */
export function isHalf({ expected, members, rules }: Halves): boolean {
  const votes = votesOf(rules, members);
  return votes * 2 === rules.allVotes && isMajority(votes + rules.qdevice, expected);
}

/** The matter on which a node asks the QDevice; null while its view is not decided, or without a QDevice. */
export interface QDeviceMatter {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
  /** Their votes without the QDevice's. A majority has quorum, a minority could not have it with the QDevice either. */
  readonly part: 'majority' | 'half' | 'minority';
}

export function qdeviceMatter({ members, reports, ring, rules }: Halves): QDeviceMatter | null {
  if (rules.qdevice === 0 || ring === null || reports !== null) return null;
  const more = votesOf(rules, members) * 2 - rules.allVotes;
  return { ring, members, part: more > 0 ? 'majority' : more === 0 ? 'half' : 'minority' };
}
