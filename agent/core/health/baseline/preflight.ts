/** The safety rules that hold before every change of corosync.conf, on every kind of cluster. The drivers collect the facts. */
import type { Method } from '../../conf/effects.ts';
import { keyFileInUse, startsToUseAuthkey } from '../../conf/encryption.ts';
import { listed } from '../../conf/named-node.ts';
import { describeStartTimeout } from '../../conf/watchdogs/timer-advice.ts';
import { computeStartTimeoutS, outlastsStartTimeout } from '../../conf/watchdogs/timer-limits.ts';
import { err, ok, type Result } from '../../result.ts';
import { withFullStop } from '../../typography.ts';
import { groupsBy } from '../cluster/hosts.ts';
import { changesQDevice } from './promises.ts';

/** The preflight results of one node. A missing field was not observed. */
export interface PreflightFacts {
  /** Why Corosync could not start there with the new file and all that it reads beside it, such as uidgid.d and the authkey. */
  readonly newFileFault?: string | null | undefined;
  /** The same for the file that a rollback restores. */
  readonly rollbackFault?: string | null | undefined;
  /** A digest of the key file that the new file names. */
  readonly keyDigest?: string | null | undefined;
  /** Its size; 0 when it is missing. */
  readonly keyBytes?: number | undefined;
  /** Its cluster services that run, but could not be started again. */
  readonly maskedServices?: readonly string[] | undefined;
  /** dlm_controld runs, as for GFS2 or shared LVM. */
  readonly runsDlm?: boolean | undefined;
  /** SBD_DELAY_START, and the start timeout of sbd.service. 0 stands for none. */
  readonly sbdStart?: { readonly delayS: number; readonly timeoutS: number } | undefined;
}

export interface Preflight {
  /** The configuration that runs, and the new file. */
  readonly before: string;
  readonly after: string;
  readonly method: Method;
  readonly nodes: readonly { readonly name: string; readonly facts: PreflightFacts }[];
  /** The cluster has quorum only with the vote of its QDevice. */
  readonly needsQDeviceVote: boolean;
}

type Rule = (preflight: Preflight) => string | null;

const describeFaults = ({ nodes }: Preflight, field: 'newFileFault' | 'rollbackFault'): string | null =>
  groupsBy(nodes, ({ facts }) => facts[field] ?? null)
    .map(([fault, names]) => `${listed(names)}: ${withFullStop(fault)}`)
    .join(' ') || null;

const refuseFileThatCannotStart: Rule = (preflight) => describeFaults(preflight, 'newFileFault');

/** A reload reads the key again, as a restart does. Keys that are not in use yet are replaced (changes/edit-conf/new-authkey.ts). */
const refuseDifferentKeys: Rule = ({ after, before, nodes }) => {
  const keyFile = startsToUseAuthkey({ after, before }) ? null : keyFileInUse(after);
  const [most, ...others] = groupsBy(nodes, ({ facts }) => facts.keyDigest ?? null);
  if (keyFile === null || most === undefined || others.length === 0) return null;
  return `${keyFile} on ${listed(others.flatMap(([, names]) => names))} differs from the one on ${listed(most[1])}. Loading different keys would split the cluster. Copy the same key to all nodes first.`;
};

const refuseMaskedService: Rule = ({ after, before, method, nodes }) => {
  const restarts = (service: string): boolean =>
    method !== 'reload' || (service === 'corosync-qdevice' && changesQDevice(before, after));
  for (const { facts, name } of nodes) {
    const service = facts.maskedServices?.find(restarts);
    if (service !== undefined)
      return `This change restarts ${service}, which is masked on ${name} and could not start again. Run "systemctl unmask ${service}" there first.`;
  }
  return null;
};

/** crmsh refuses this too (able_to_restart_cluster). */
const refuseRestartUnderDlm: Rule = ({ method, nodes }) => {
  const names = nodes.filter(({ facts }) => facts.runsDlm === true).map(({ name }) => name);
  return method === 'reload' || names.length === 0
    ? null
    : `This change restarts Corosync, and DLM is running on ${listed(names)}. A node that leaves with active lockspaces is fenced. Stop GFS2, shared LVM and DLM first.`;
};

const refuseSbdThatCannotStart: Rule = ({ method, nodes }) => {
  for (const { facts, name } of method === 'reload' ? [] : nodes) {
    const { delayS = 0, timeoutS = 0 } = facts.sbdStart ?? {};
    if (outlastsStartTimeout(delayS, timeoutS))
      return `This change restarts sbd, which would not start again on ${name}: SBD_DELAY_START is ${delayS} s, but sbd.service times out after ${timeoutS} s. On that node, first ${describeStartTimeout(computeStartTimeoutS(delayS))}.`;
  }
  return null;
};

function describeSbdDelay({ method, nodes }: Preflight): string[] {
  const delayS = Math.max(0, ...nodes.map(({ facts }) => facts.sbdStart?.delayS ?? 0));
  return method === 'reload' || delayS === 0
    ? []
    : [`SBD_DELAY_START delays each start of Pacemaker by up to ${delayS} s, also in a rollback.`];
}

const refuseQDeviceRestartWithoutSpareVote: Rule = ({ after, before, needsQDeviceVote }) =>
  needsQDeviceVote && changesQDevice(before, after)
    ? 'This change restarts the QDevice client, but the cluster currently needs the QDevice vote for quorum. Wait until the offline nodes are back.'
    : null;

const RULES: readonly Rule[] = [
  refuseFileThatCannotStart,
  refuseDifferentKeys,
  refuseMaskedService,
  refuseRestartUnderDlm,
  refuseSbdThatCannotStart,
  refuseQDeviceRestartWithoutSpareVote,
];

/** The beginning of a plan's warning, before the reasons. */
export const NO_SAFE_ROLLBACK =
  'No safe rollback: the current configuration would not work after a restart, so the new file may remain in effect even if you do not confirm the change.';

export const hasSafeRollback = (plan: { readonly isRollbackUnsafe?: true }): boolean => plan.isRollbackUnsafe !== true;

export const hasRollbackFault = (preflight: Preflight): boolean => describeFaults(preflight, 'rollbackFault') !== null;

/** Returns the warnings for the plan, or why the change is refused. */
export function runPreflight(preflight: Preflight): Result<string[], string> {
  for (const rule of RULES) {
    const refusal = rule(preflight);
    if (refusal !== null) return err(refusal);
  }
  const rollbackFaults = describeFaults(preflight, 'rollbackFault');
  return ok([
    ...(rollbackFaults === null ? [] : [`${NO_SAFE_ROLLBACK} ${rollbackFaults}`]),
    ...describeSbdDelay(preflight),
  ]);
}

/** Tells whether the nodes that are online would lack quorum without the QDevice. */
export function needsQDeviceVote({
  members,
  quorum,
}: {
  readonly members: readonly { readonly votes: number; readonly state: 'member' | 'absent' }[];
  readonly quorum: { readonly quorum: number; readonly witness?: object };
}): boolean {
  const votes = members.reduce((sum, member) => sum + (member.state === 'member' ? member.votes : 0), 0);
  return quorum.witness !== undefined && votes < quorum.quorum;
}
