/** Answers "may this node stop now?", with all reasons for and against. Pure. */
import { listed } from '../conf/named-node.ts';
import { findingText, worstFirst } from '../health/finding.ts';
import type { StopFacts } from './facts.ts';
import { gateFindings } from './gates/list.ts';
import { guestFindings, guestIn, killedGuests } from './guests.ts';
import { costs, fact, prevents, type StopFinding } from './reasons.ts';
import { reportUnchecked } from './unchecked.ts';
import { drainedVotes, leavingVotes, stateOfOthers, stoppingVotes } from './votes.ts';

export interface StopAnswer {
  readonly answer: 'yes' | 'yes-but' | 'no';
  /** One line without a full stop: "No: the rest would lose quorum". */
  readonly headline: string;
  /** The same without yes and no, for a place that asks another question, such as "Remove pve3?". */
  readonly statement: string;
  /** The worst first. */
  readonly findings: readonly StopFinding[];
}

/** `all`: the facts of each node that stops. What holds for several of them is said once. */
export function mayStop(...all: readonly StopFacts[]): StopAnswer {
  const distinct = new Map(all.flatMap(findings).map((own) => [own.message, own]));
  const found = worstFirst([...distinct.values(), ...reportUnchecked(all)]);
  const [worst] = found;
  const prices = found.flatMap(({ severity, summary }) => (severity === 'warning' ? (summary ?? []) : []));
  const price = listed([...new Set(prices)]);
  const [answer, headline, statement]: [StopAnswer['answer'], string, string] =
    worst?.severity === 'error'
      ? ['no', `No: ${worst.summary ?? ''}`, `Not safe: ${worst.summary ?? ''}`]
      : worst?.severity === 'warning'
        ? ['yes-but', `Yes, but ${price}`, `Warning: ${price}`]
        : ['yes', 'Yes', 'The checks found no problems'];
  return { answer, headline, statement, findings: found };
}

function findings(facts: StopFacts): readonly StopFinding[] {
  const { kind, nodeId, nodes, underWay } = facts;
  if (facts.isUnreachable === true)
    return [
      prevents(
        'unknown',
        'no node is responding',
        'The state of the cluster is unknown because none of its nodes is responding.',
      ),
    ];
  const self = nodes.find((one) => one.nodeId === nodeId);
  if (self === undefined || self.state === 'absent') {
    const name = self?.name ?? `node ${nodeId}`;
    const away = fact('away', `${name} is offline already.`);
    return [...killedGuests(facts, name), away, ...workFindings(facts, name)];
  }
  const votes = kind === 'leave' ? leavingVotes(facts, self) : stoppingVotes(facts);
  const hasQuorum = !votes.some(({ severity }) => severity === 'error');
  return [
    ...underWay.map((sentence) => prevents('change', 'a cluster change is in progress', sentence)),
    ...guestFindings(facts, self.name, hasQuorum),
    ...votes,
    ...(kind === 'off' ? drainedVotes(facts) : []),
    ...workFindings(facts, self.name),
    ...clusterFaults(facts, self.name),
    ...(facts.doubleStarts ?? []).map((found) =>
      costs('cluster', 'a service may run twice after the next boot', findingText(found)),
    ),
    ...(kind === 'leave' ? [] : stateOfOthers(facts)),
  ];
}

/** A pause of the engine harms no work. Ceph does not depend on the ring, so its daemons stop only with the machine. */
function workFindings(facts: StopFacts, name: string): StopFinding[] {
  const { kind, work } = facts;
  if (work === undefined || kind === 'pause') return [];
  const node = { name, guestOf: (vmid: number) => guestIn(facts, vmid) };
  return gateFindings(work, node, (gate) => kind === 'off' || gate.outlivesRing !== true);
}

/** A fault of this node alone goes with it when it leaves the cluster. */
const clusterFaults = ({ faults = [], kind }: StopFacts, name: string): StopFinding[] =>
  faults
    .filter(({ nodes }) => kind !== 'leave' || nodes.length === 0 || nodes.some((one) => one !== name))
    .map(({ message, severity }) =>
      costs('cluster', severity === 'error' ? 'the cluster is at risk' : 'HA is impaired', message),
    );
