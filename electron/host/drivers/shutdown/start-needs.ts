/** Says what the start after a cluster shutdown needs for quorum, in the plan and while the nodes wait. Pure. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { listed, listNames } from '../../../../agent/core/conf/named-node.ts';
import { counted, hasOrHave, isOrAre } from '../../../../agent/core/counted.ts';
import { coldStart, type ColdStart, type StartRules } from '../../../../agent/core/quorum/cold-start.ts';
import type { Features } from '../driver.ts';

type Kind = Features['shutdown']['kind'];

export interface NamedRules extends StartRules {
  readonly voters: readonly { readonly name: string; readonly nodeId: number; readonly votes: number }[];
}

/** The units that make a node join, for one that takes no part in the shutdown. The first runs or starts its cluster engine. */
export const JOINING_UNITS: Readonly<Record<Kind, readonly string[]>> = {
  pacemaker: ['corosync', 'pacemaker'],
  proxmox: ['corosync', 'pve-cluster'],
  agent: ['ringmaster-pmxcfs'],
};

export const formatJoin = (kind: Kind, { qdevice }: StartRules): string =>
  `systemctl start ${JOINING_UNITS[kind].join(' ')}${qdevice !== null && kind !== 'agent' ? ' corosync-qdevice' : ''}`;

/** Corosync reads wait_for_all only when it starts, so the files on the nodes may have it although the running cluster does not. */
export const flagsAtBoot = (running: readonly string[], confs: readonly string[]): string[] => [
  ...new Set([...running, ...confs.flatMap((text) => (model(parse(text)).quorum.waitForAll ? 'WaitForAll' : []))]),
];

export const startWithout = (rules: NamedRules, missing: readonly string[]): ColdStart =>
  coldStart(
    rules,
    rules.voters.flatMap(({ name, nodeId }) => (missing.includes(name) ? [] : nodeId)),
  );

/** Ending wait_for_all is the smaller step, because the expected votes stay. It is what `pcs quorum unblock` does. */
export function formatForceQuorum(kind: Kind, { lacks, needsQDevice, votes }: ColdStart): string {
  if (kind === 'agent') return `pvecm expected ${votes}`;
  return lacks === 'wait-for-all' && !needsQDevice
    ? 'corosync-cmapctl -s quorum.cancel_wait_for_all u8 1'
    : `corosync-quorumtool -e ${votes}`;
}

/** A sentence on why there is no quorum without these nodes; null if there is. */
export function explainLack(rules: NamedRules, missing: readonly string[]): string | null {
  const { lacks, needed, votes } = startWithout(rules, missing);
  if (lacks === null) return null;
  if (lacks === 'votes')
    return `Quorum needs ${counted(needed, 'vote')}, and without ${listed(missing)} the nodes have ${votes}.`;
  const setting = rules.flags.includes('2Node') ? 'two_node enables wait_for_all' : 'wait_for_all is set';
  return `Because ${setting}, the cluster has quorum only once all nodes have been online together.`;
}

interface Needs {
  /** Sentences on what the start needs besides the nodes that are shut down. */
  readonly warnings: readonly string[];
  /** Those nodes alone cannot start. */
  readonly isBlocked: boolean;
  readonly note: string;
}

export function describeNeeds(kind: Kind, rules: NamedRules, offline: readonly string[], fences: boolean): Needs {
  const lack = explainLack(rules, offline);
  const { needsQDevice } = startWithout(rules, offline);
  const taking = rules.voters.filter(({ name }) => !offline.includes(name));
  const names = listed(offline);
  const it = offline.length === 1 ? 'it' : 'them';
  const warnings = [
    lack === null
      ? `The start does not wait for ${names}, which ${isOrAre(offline)} offline.`
      : `Nothing will start without ${names}, which ${isOrAre(offline)} offline. ${lack} Power ${it} on with the others, and run "${formatJoin(kind, rules)}" there if the cluster is not enabled at boot. Otherwise somebody must confirm at the start that ${names} ${isOrAre(offline)} off.`,
    ...(lack === null && needsQDevice ? [`Without ${it}, the other nodes have quorum only with the QDevice.`] : []),
    fences
      ? `If ${names} ${hasOrHave(offline)} not joined, Pacemaker must fence ${it} before it starts any resource, so the fence device must work.`
      : kind === 'proxmox'
        ? 'HA may fence a node that is offline then.'
        : [],
  ].flat();
  const essential = taking.filter(({ name }) => explainLack(rules, [...offline, name]) !== null);
  const isSpareQDevice = taking.some(({ name }) => startWithout(rules, [...offline, name]).needsQDevice);
  const note =
    essential.length > 0
      ? `For quorum, the start needs ${listNames(essential)}${needsQDevice ? ', and the QDevice' : ''}${rules.flags.includes('WaitForAll') ? ', because of wait_for_all' : ''}.`
      : `The start has quorum even if one node stays off${isSpareQDevice ? ', as long as the QDevice is running' : ''}.`;
  return { warnings: offline.length === 0 ? [] : warnings, isBlocked: lack !== null, note: lack === null ? note : '' };
}
