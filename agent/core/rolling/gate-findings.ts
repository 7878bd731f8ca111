/** Words the findings of may-stop's gates with the names of a run, and sorts them for its plan. Pure. */
import { findingText, worstFirst } from '../health/finding.ts';
import type { GateFinding } from '../may-stop/gates/gate.ts';
import { gateFindings, type NodeWork } from '../may-stop/gates/list.ts';
import { guestName, type Inquiry, type SeenCluster } from './facts.ts';
import { isAgainst, type Fault } from './gates.ts';

export function findingsOf(
  seen: SeenCluster,
  name: string,
  work: NodeWork,
  only?: Parameters<typeof gateFindings>[2],
): GateFinding[] {
  const guestOf = (vmid: number): string => {
    const guest = seen.guests.find((one) => one.vmid === vmid);
    return guest === undefined ? `guest ${vmid}` : guestName(guest);
  };
  return worstFirst(gateFindings(work, { name, guestOf }, only));
}

export interface PlannedGates {
  readonly notes: readonly string[];
  readonly obstacles: readonly string[];
  /** The run begins when the person has accepted each. */
  readonly objections: readonly Fault[];
}

export function planGates(inquiry: Inquiry, node: string, isUpdate: boolean): PlannedGates {
  const answers = [
    inquiry.ask({ kind: 'work', node }),
    ...(isUpdate ? [inquiry.ask({ kind: 'work', node, before: 'update' })] : []),
  ];
  const found = answers.flatMap((work) => (work.ok ? findingsOf(inquiry.seen, node, work.value) : []));
  const passes = (one: GateFinding): boolean =>
    !isAgainst(one) || one.ends === 'itself' || one.isOfRefresh === true || (isUpdate && one.isMendedByUpdate === true);
  const against = found.filter((one) => !passes(one));
  const noteOf = ({ ends, isMendedByUpdate, isOfRefresh, message }: GateFinding): string => {
    if (isOfRefresh === true)
      return `${message} If the problem persists after the package lists are refreshed, you will be asked whether to continue.`;
    if (isMendedByUpdate === true) return `${message} The update completes the interrupted installation first.`;
    return ends === 'itself' ? `Maintenance will wait: ${message}` : message;
  };
  return {
    notes: found.filter(passes).map(noteOf),
    obstacles: [
      ...answers.flatMap((work) => (work.ok ? [] : work.error)),
      ...against.flatMap((one) => (one.key === undefined ? findingText(one) : [])),
    ],
    objections: against.flatMap((one) => (one.key === undefined ? [] : { key: one.key, text: findingText(one) })),
  };
}
