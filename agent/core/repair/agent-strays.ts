/** Brings back the nodes of our agent that were reinstalled, wiped or separated. The agent's own join does the work, and rolls back a failure. */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { quote } from '../shell-word.ts';
import type { ClusterEvidence } from './evidence.ts';
import { engineOf, guestsOf, isQuorate } from './host.ts';
import { STAYS_INQUORATE } from './majority.ts';
import { rosterOf } from './roster.ts';
import { canAddSteps, commandOn, stepOn, type Draft, type Step } from './step.ts';
import { findStrays, withoutStrays, type Stray } from './strays.ts';

function describeRejoin({ name, node }: Stray): string {
  const guests = guestsOf(node);
  const running =
    guests.length === 0
      ? ''
      : ` ${listed(guests)} ${isOrAre(guests)} running there. A guest that the cluster has on another node is stopped without a shutdown.`;
  return `Bring ${name} back with its name and node ID, and replace its /etc/pve with the cluster's. Its own database is kept as a backup.${running}`;
}

export function withAgentStrays(plan: Draft, evidence: ClusterEvidence): Draft {
  if (evidence.kind !== 'agent' || plan.strayNodes?.selected !== 'rejoin' || !canAddSteps(plan)) return plan;
  const hosts = withoutStrays(evidence);
  const strays = findStrays(plan.conf.text, hosts, evidence).filter(({ isForeign }) => !isForeign);
  const rank = ({ node }: Pick<Stray, 'node'>): number => Number(isQuorate(node)) + Number(engineOf(node) !== null);
  const [member] = rosterOf(plan.conf.text, hosts).members.toSorted((a, b) => rank(b) - rank(a));
  if (member === undefined || strays.length === 0) return plan;
  const pvecm = ({ node }: Pick<Stray, 'node'>): string => `${quote(node.root + evidence.agentProgram)} pvecm`;
  const run = (stray: Stray, title: string, words: string, input: Step['input'] = null): Step =>
    stepOn(stray, { kind: 'rejoin' }, title, `${pvecm(stray)} ${words}`, input);
  const rejoins = strays.flatMap((stray) => [
    ...(stray.role === 'other-cluster' ? [run(stray, 'Leave its present cluster', 'leave --yes')] : []),
    run(
      stray,
      'Rejoin the cluster',
      'rejoin',
      commandOn(member, `${pvecm(member)} readmit ${quote(stray.name)} --json`),
    ),
  ]);
  const isComplete = plan.nodes.every(({ state }) => state !== 'unreachable');
  // Without quorum, only the last node that returns can write its keys to /etc/pve.
  const early = isComplete && !isQuorate(member.node) ? strays.slice(0, -1) : [];
  return {
    ...plan,
    steps: [...plan.steps, ...rejoins, ...early.map((stray) => run(stray, 'Update its SSH keys', 'updatecerts'))],
    confirmations: [
      ...plan.confirmations,
      ...strays.map((stray) => ({ id: `rejoin:${stray.name}`, text: describeRejoin(stray) })),
    ],
    warnings: plan.warnings.filter((warning) => warning !== STAYS_INQUORATE || !isComplete),
  };
}
