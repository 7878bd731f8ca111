/** Hosts that were copied from the disk of a node. */
import { plainAddress } from '../conf/address.ts';
import { listClones } from '../health/cluster/clones.ts';
import { valueOf } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import { withoutFullStop } from '../typography.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { nameOf, ownsAddress } from './host.ts';
import type { RepairCause } from './plan-types.ts';
import type { Member } from './roster.ts';
import { stepOn, canAddSteps, type Draft } from './step.ts';

const listFixedAddresses = ({ observation }: RepairHost): string =>
  (valueOf(observation.addresses) ?? [])
    .flatMap(({ address, isTransient }) => (isTransient ? [] : plainAddress(address)))
    .sort()
    .join();

const loginOf = (host: RepairHost): string => host.sshArguments.at(-1) ?? nameOf(host);

/** A second host with the name and the ring address of a node. The ring looks complete while one of the two is in it. */
export const findClones = (members: readonly Member[], { hosts }: ClusterEvidence): RepairCause[] =>
  members.flatMap(({ entry, name, node }) =>
    hosts.flatMap((other): RepairCause | [] => {
      // One machine may have been added as two hosts.
      const isNamesake = nameOf(other) === nameOf(node) && listFixedAddresses(other) !== listFixedAddresses(node);
      const shared = entry.addresses.find(({ address }) => ownsAddress(node, address) && ownsAddress(other, address));
      if (!isNamesake || shared === undefined) return [];
      return {
        kind: 'network',
        isDiagnosed: true,
        nodes: [name],
        title: `The address ${shared.address} of ${name} is in use twice`,
        details: [`The hosts ${loginOf(node)} and ${loginOf(other)} both have this address and the name ${name}.`],
        advice: 'One of them is probably a clone of the other. Shut down the clone.',
      };
    }),
  );

/** A clone that kept its name would also keep the guests of the original, so it is renamed before it leaves. */
export function withClones(plan: Draft, { agentProgram, assessment, hosts }: ClusterEvidence): Draft {
  const clones = listClones(assessment.facts).flatMap((clone) => {
    const node = hosts.find(({ observation }) => observation === clone.observation);
    return node === undefined || clone.isAmbiguous === true ? [] : { ...clone, node };
  });
  const action = { kind: 'separate-clone' } as const;
  const steps = clones.flatMap(({ name, node, original }) => {
    const leave = `${quote(node.root + agentProgram)} pvecm leave --yes`;
    const unique = quote(`${original}-clone`);
    const rename = `hostnamectl set-hostname ${unique} || { hostname ${unique} && echo ${unique} > /etc/hostname; }`;
    return [
      ...(original === null ? [] : [stepOn({ name, node }, action, `Rename the clone to ${unique}`, rename)]),
      stepOn({ name, node }, action, 'Make the clone a standalone host', leave),
    ];
  });
  const causes = clones.map(({ message }): RepairCause => {
    const advice = canAddSteps(plan) ? null : 'Fix the other causes first, or shut down the clone.';
    return {
      kind: 'not-a-member',
      nodes: [],
      title: withoutFullStop(message),
      purpose: 'Separate the clone',
      details: [],
      advice,
    };
  });
  if (clones.length === 0 || !canAddSteps(plan)) return { ...plan, causes: [...plan.causes, ...causes] };
  return {
    ...plan,
    causes: [...plan.causes, ...causes],
    steps: [...steps, ...plan.steps],
    confirmations: [
      ...plan.confirmations,
      ...clones.map(({ name, node }) => ({
        id: `clone:${node.id}`,
        text: `The host at ${loginOf(node)} (${name}) is a copy, and no node of the cluster. It gives up the guests of the original, and shuts down those that it runs.`,
      })),
    ],
    notes: [
      ...plan.notes,
      'A clone still has the SSH keys of the original. Replace its host keys and the key of root before you join it, or hand it over.',
    ],
  };
}
