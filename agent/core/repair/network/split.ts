/** Words the nodes that cannot reach the others, and decides whether the steps of the repair must wait for the network. */
import { listed } from '../../conf/named-node.ts';
import { GUESSES } from '../../health/link-causes/checks.ts';
import { nodeNames, causeOn, type Member } from '../roster.ts';
import type { Merge } from '../merge.ts';
import type { Findings } from '../plan-types.ts';
import type { Restarts } from '../restarts.ts';
import { describeChecked, diagnoseNetwork, type NetworkDiagnosis } from './diagnose.ts';

export function describeSplit(
  { causes, isCut }: NetworkDiagnosis,
  { isolated, starting, staying }: Restarts,
  merge: Merge,
  text: string,
): Findings & { readonly isBlocking: boolean; readonly isSplit: boolean } {
  const members = [...staying, ...starting];
  const isCutOff = (member: Member): boolean => members.some((other) => other !== member && isCut(member, other));
  const unexplained = isolated.filter((member) => !isCutOff(member));
  const guesses =
    unexplained.length === 0 || causes.length > 0
      ? []
      : diagnoseNetwork(text, [...new Set([...staying, ...unexplained])], GUESSES).causes;
  const details = [
    `${listed(nodeNames(unexplained))} cannot reach ${listed(nodeNames(staying))}, although the configuration, the authkey and the addresses match.`,
    ...(causes.length + guesses.length > 0 ? [] : [describeChecked([...unexplained, ...staying])]),
  ];
  const advice =
    'Check the firewalls on the nodes, and the switches, routers and firewalls between them, for the UDP ports of Corosync in both directions.';
  const unknown = causeOn('unknown', unexplained, 'No known cause found for', details, advice);
  const isBlocking = members.some(isCutOff);
  const isSplit = isBlocking || unknown.length > 0;
  const forecast = isSplit && merge.pending !== undefined ? [merge.pending] : [];
  return { causes: [...forecast, ...causes, ...guesses, ...unknown], isBlocking, isSplit };
}
