/** Decides the level of a cluster's status, and its label. Pure. */
import { counted } from '../../counted.ts';
import { isWorse, type Level, type Membership } from '../checks/membership.ts';
import { CHECK_TITLES, type CheckId, type Finding } from '../finding.ts';
import { listNames } from './names.ts';

export const PARTLY_VERIFIED = 'Partly verified';

const LABELS: Readonly<Record<CheckId, string>> = {
  quorum: 'Membership problem',
  configuration: 'Configuration problem',
  workloads: 'Service down',
  recovery: 'HA is impaired',
  management: 'Nodes cannot manage each other',
  reboot: 'Not safe to reboot',
};

interface Rated {
  readonly membership: Membership;
  /** The errors and warnings that keep a check from passing. */
  readonly answered: readonly Finding[];
  /** The findings of `answered` that the state of the nodes does not explain, the most harmful first. */
  readonly faults: readonly Finding[];
  /** The errors and warnings that no other finding explains, the most harmful first. */
  readonly warnings: readonly Finding[];
  /** The number of workloads that are down. */
  readonly down: number;
  readonly willReset: boolean;
  readonly unverified: readonly CheckId[];
}

interface Status {
  readonly level: Level;
  readonly label: string;
  readonly isSound: boolean;
  /** A sentence that says why a sound cluster is not called healthy. */
  readonly reservation?: string;
}

const summarize = ({ check = 'recovery', summary }: Finding): string => summary ?? LABELS[check];

function rateTrouble({ answered, down, faults, membership, willReset }: Rated): Omit<Status, 'isSound'> | null {
  const { fault, label, level } = membership;
  if (level === 'unreachable') return { level, label };
  if (answered.some(({ id }) => id === 'split-brain')) return { level: 'split-brain', label: 'Split brain' };
  const unknown = answered.find(({ id }) => id === 'state-unknown');
  const seen = answered.find(({ fault: own }) => own === 'no-quorum');
  if (unknown !== undefined) return { level: 'at-risk', label: unknown.summary ?? seen?.summary ?? 'Unknown' };
  const [worst] = faults;
  const isDown = worst?.impact === 'service' && worst.severity === 'error' && !willReset;
  if (isWorse(level, 'notice'))
    return { level, label: isDown && level === 'degraded' ? `${LABELS.workloads}. ${label}` : label };
  if (willReset || faults.some(({ severity }) => severity === 'error')) {
    const state = isDown ? LABELS.workloads : 'At risk';
    return { level: 'at-risk', label: fault === undefined ? state : `${state}. ${label}` };
  }
  if (level === 'notice') return { level, label };
  if (down > 1) return { level: 'notice', label: `${down} workloads are not running` };
  return worst === undefined ? null : { level: 'notice', label: summarize(worst) };
}

/** The status is never better than the worst of the six checks, even where the membership has nothing to report. */
export function rateStatus(rated: Rated): Status {
  const trouble = rateTrouble(rated);
  if (trouble !== null) return { ...trouble, isSound: false };
  const { answered, membership, unverified, warnings } = rated;
  const lone = warnings.length === 1 ? warnings.find(({ fault }) => fault === 'node-fenced') : undefined;
  const named = answered[0] ?? lone;
  if (named !== undefined) return { level: 'notice', label: summarize(named), isSound: true, reservation: named.lead };
  if (warnings.length > 0) {
    const label = counted(warnings.length, 'warning');
    return { level: 'notice', label, isSound: true, reservation: `The cluster has ${label}.` };
  }
  if (unverified.length === 0) return { level: 'good', label: membership.label, isSound: true };
  // Scripts read the level "good" as "no fault was found", so a missing answer does not change it.
  const reservation = `Not verified: ${unverified.map((id) => CHECK_TITLES[id]).join(', ')}.`;
  return { level: 'good', label: PARTLY_VERIFIED, isSound: true, reservation };
}

/** Names the resources that the administrator has pinned or unmanaged. That is no fault, but "Healthy" must not promise their failover. */
export function describeUnprotected(causes: readonly Finding[]): string | null {
  const ids = causes
    .filter(({ check, impact }) => check === 'recovery' && impact === 'off')
    .flatMap(({ workloads = [] }) => workloads.flatMap(({ fate, id }) => (fate === 'unprotected' ? id : [])));
  return ids.length === 0 ? null : `${listNames([...new Set(ids)], 6)} cannot fail over.`;
}

/** Returns the color of the status. It is `quiet` if no fault was found but a check has no answer. */
export function verdictTone(verdict: {
  readonly level: Level;
  readonly reset: { readonly isUncertain?: true } | null;
  readonly risks: readonly Finding[];
  readonly unverified: readonly CheckId[];
}): 'good' | 'quiet' | 'warn' | 'bad' {
  const { level, reset, risks, unverified } = verdict;
  if (level === 'good') return unverified.length === 0 ? 'good' : 'quiet';
  return reset === null && risks.length === 0 && (level === 'notice' || level === 'degraded') ? 'warn' : 'bad';
}
