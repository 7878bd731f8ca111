/** Answers "may this node stop now?", with all reasons for and against. Pure. */
import { worstFirst, type Finding } from '../health/finding.ts';
import type { StopFacts } from './facts.ts';
import { guestFindings } from './guests.ts';
import { fact, prevents } from './reasons.ts';
import { leavingVotes, stateOfOthers, stoppingVotes } from './votes.ts';

export interface StopAnswer {
  readonly answer: 'yes' | 'yes-but' | 'no';
  /** One line without a full stop: "No: the rest would lose quorum". */
  readonly headline: string;
  /** The worst first. */
  readonly findings: readonly Finding[];
}

export function mayStop(facts: StopFacts): StopAnswer {
  const found = worstFirst(findings(facts));
  const [worst] = found;
  const short = worst?.summary ?? '';
  const [answer, headline]: [StopAnswer['answer'], string] =
    worst?.severity === 'error'
      ? ['no', `No: ${short}`]
      : worst?.severity === 'warning'
        ? ['yes-but', `Yes, but ${short}`]
        : ['yes', 'Yes'];
  return { answer, headline, findings: found };
}

function findings(facts: StopFacts): readonly Finding[] {
  const { kind, nodeId, nodes, underWay } = facts;
  const self = nodes.find((one) => one.nodeId === nodeId);
  if (self === undefined || self.state === 'away') {
    const name = self?.name ?? `node ${nodeId}`;
    return [fact('away', `${name} is not in the ring: the others already go on without it.`)];
  }
  const votes = kind === 'leave' ? leavingVotes(facts, self) : stoppingVotes(facts, self);
  const hasQuorum = !votes.some(({ severity }) => severity === 'error');
  return [
    ...underWay.map((sentence) => prevents('change', 'a change of the cluster is under way', sentence)),
    ...guestFindings(facts, self.name, hasQuorum),
    ...votes,
    ...(kind === 'leave' ? [] : stateOfOthers(facts, self)),
  ];
}

/** "Yes, but 2 guests stop." and a line for each finding. */
export const answerText = ({ findings, headline }: StopAnswer): string =>
  `${headline}.\n${findings.map(({ message }) => `  ${message}\n`).join('')}`;
