/** Finds the workloads that should be running after an operation and are not, each with the reason and the next step. Pure. */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { withFullStop } from '../typography.ts';
import type { CheckResult } from './checks/answers.ts';
import type { Assessment } from './cluster/assess.ts';
import { findPacemaker } from './cluster/pacemaker.ts';
import { findPacemakerStatus } from './cluster/workloads.ts';
import { formatConfigMove } from './faults/orphaned-guests.ts';
import { adviseOnReturn } from './faults/return-advice.ts';
import {
  findingKey,
  inlineCommands,
  isRepairable,
  listCauseSentences,
  remedyText,
  withEffects,
  worstFirst,
  type Finding,
} from './finding.ts';
import { runsDaemon } from './observation/host-state.ts';
import { valueOf } from './observation/observation.ts';
import { isService, listWorkloads } from './pacemaker/workloads.ts';
import type { FaultId } from './finding-ids.ts';

/** A guest, as its configuration and its node describe it. */
export interface ConfiguredGuest {
  /** `vm:100` or `ct:101`. */
  readonly id: string;
  /** The node that has its configuration. */
  readonly node: string;
  /**
   * Only for a guest with `onboot` that nobody has stopped since the boot. `starting`: its node is still starting its guests.
   * `over`: the node makes no further attempt, or is not known to.
   */
  readonly bootStart?: 'starting' | 'over';
  /** Why its last start has failed. */
  readonly failure?: string;
}

export interface MissingWorkloads {
  /** Empty when the cluster cannot even list them. */
  readonly ids: readonly string[];
  /** They may be running where the app does not see them. */
  readonly isUnknown?: true;
  /** Whole sentences, like `nextStep`. */
  readonly reason: string;
  readonly nextStep: string;
  /** The cluster may still start them by itself. */
  readonly isPending: boolean;
}

export interface WorkloadScene {
  /** Null when the cluster could not be assessed before the operation. */
  readonly before: Assessment | null;
  readonly now: Assessment;
  /** Null where the guests were not listed. */
  readonly guests: readonly ConfiguredGuest[] | null;
  /** The same list from the beginning of an operation that `restores`. */
  readonly guestsBefore?: readonly ConfiguredGuest[] | null;
  /** The operation is meant to bring workloads back, so it also answers for those that HA could not run before it. */
  readonly restores: boolean;
}

/** HA is still at work on the workloads of these faults. */
const PASSING: readonly FaultId[] = ['awaiting-fencing', 'guest-down', 'ha-not-running', 'not-promoted', 'unverified'];
const WATCH_HEALTH = 'Watch the check "Workloads" in the Health panel.';

const resultsOf = ({ verdict }: Assessment): readonly CheckResult[] =>
  verdict.checks.find(({ id }) => id === 'workloads')?.results ?? [];

/** An administrator has disarmed HA, or put the whole cluster into maintenance mode. */
const isHaOff = ({ allFindings }: Assessment): boolean =>
  allFindings.some(({ fault, subjects }) => fault === 'ha-disarmed' || (fault === 'ha-paused' && !subjects));

const listLive = ({ nodes }: Assessment) =>
  nodes.flatMap(({ host, name, nodeId }) => (host?.isLive === true ? { ...host, name, nodeId } : []));

/** The node of each guest that has a process. */
const locateGuests = (assessment: Assessment): Map<string, number> =>
  new Map(
    listLive(assessment).flatMap(({ nodeId, observation }) =>
      (valueOf(observation.guests)?.running ?? []).map((id) => [id, nodeId] as const),
    ),
  );

/** Pacemaker never updates the state of an unmonitored workload, so its last state counts. */
const listRunning = (assessment: Assessment): string[] => [
  ...resultsOf(assessment).flatMap(({ answer, isUnmonitored, subjects }) =>
    answer === 'yes' || isUnmonitored ? subjects : [],
  ),
  ...locateGuests(assessment).keys(),
];

/** The guests with this requested state in the HA of Proxmox VE. A node without quorum may have an old list. */
function listRequested({ partitions }: Assessment, state = 'started'): string[] {
  const lists = (partitions[0]?.reporters ?? []).map(({ observation }) => valueOf(observation.proxmoxHa)?.requested);
  const requested = lists.find(Boolean) ?? {};
  return Object.keys(requested).filter((id) => requested[id] === state);
}

const hasResources = (assessment: Assessment): boolean =>
  listLive(assessment).some(({ observation }) => valueOf(observation.cib)?.hasResources === true);

/** False for a cluster on which no operation can stop anything. */
export const hasWorkloads = (assessment: Assessment): boolean =>
  listRunning(assessment).length > 0 || listRequested(assessment).length > 0 || hasResources(assessment);

/** The report names the workloads itself, so the reason leaves out a lead that says the same. */
function describeFinding(found: Finding): Pick<MissingWorkloads, 'nextStep' | 'reason'> {
  const { fix, quote, remedy } = found;
  const said = quote && `${quote.tool} on ${quote.node} reports: "${quote.text}"`;
  const reason = [...listCauseSentences(found), said].filter(Boolean).join(' ');
  if (remedy === null)
    return { reason, nextStep: isRepairable(found) ? 'The Health panel offers the repair.' : WATCH_HEALTH };
  if (!isRepairable(found)) return { reason, nextStep: remedyText(remedy) || WATCH_HEALTH };
  const repair = fix === 'steps' ? 'Repair offers the steps.' : 'The Health panel offers the repair.';
  return { reason, nextStep: [inlineCommands(remedy).text, remedy.doNot, repair].filter(Boolean).join(' ') };
}

/** Explains why HA as a whole does nothing. Findings about quorum come first, because all else follows from them. */
function describeStandstill({ allFindings }: Assessment): Pick<MissingWorkloads, 'nextStep' | 'reason'> {
  const of = (check: Finding['check'], ...severities: Finding['severity'][]): Finding[] =>
    worstFirst(allFindings.filter((found) => found.check === check && severities.includes(found.severity)));
  const [cause] = [...of('quorum', 'error'), ...of('recovery', 'error', 'warning'), ...of('workloads', 'warning')];
  return cause === undefined
    ? { reason: 'HA has not reported its state.', nextStep: WATCH_HEALTH }
    : describeFinding(cause);
}

/** The workloads that HA answers for: those that it cannot start, and those that it is starting. */
function findReported({ now }: WorkloadScene): MissingWorkloads[] {
  const results = resultsOf(now);
  const outages = results.flatMap(({ finding }) => {
    if (finding?.impact !== 'service') return [];
    const root = now.allFindings.find((found) => withEffects(found).map(findingKey).includes(findingKey(finding)));
    return {
      root: root ?? finding,
      ids: finding.workloads?.flatMap(({ fate, id }) => (fate === 'unprotected' ? [] : id)) ?? [],
    };
  });
  return [
    ...[...Map.groupBy(outages, ({ root }) => root)].map(([root, same]) => ({
      ids: [...new Set(same.flatMap(({ ids }) => ids))],
      ...describeFinding(root),
      isPending: !isHaOff(now) && withEffects(root).some(({ fault = 'other' }) => PASSING.includes(fault)),
    })),
    ...results.flatMap(({ answer, finding, isUnmonitored, message = '', subjects }) =>
      answer === 'unknown' && finding === undefined && !isUnmonitored
        ? {
            ids: subjects,
            isUnknown: true as const,
            reason: `${listed(subjects)}: ${message}`,
            nextStep: WATCH_HEALTH,
            isPending: true,
          }
        : [],
    ),
  ].filter(({ ids }) => ids.length > 0);
}

/** The workloads of an HA that gives no answers: it is disarmed or stopped, or has no quorum or no DC. */
function findUnattended({ before, now }: WorkloadScene, named: readonly string[]): MissingWorkloads[] {
  const running = listRunning(now);
  const isQuorate = now.partitions[0]?.quorate === true;
  const guests = listRequested(now).filter((id) => !running.includes(id) && !named.includes(id));
  if (guests.length > 0) {
    const isSeen = now.nodes.every(({ host }) => host?.isLive === true && host.observation.guests.state === 'known');
    const isPending = isQuorate && !isHaOff(now);
    return [{ ids: guests, ...(!isSeen && { isUnknown: true }), ...describeStandstill(now), isPending }];
  }
  const answering = findPacemaker(now.facts)?.status;
  if (!hasResources(now) || (answering?.isQuorate === true && answering.dc !== null)) return [];
  const [status] = [now, before].flatMap((some) => (some && findPacemakerStatus(some)?.value) ?? []);
  const wanted = (status ? listWorkloads(status) : []).filter((workload) => isService(workload) && workload.isWanted);
  const isStarted = listLive(now).some(({ observation }) => runsDaemon(observation, 'pacemakerd'));
  const ids = wanted.flatMap(({ id }) => (running.includes(id) ? [] : id));
  if (wanted.length > 0 && ids.length === 0) return [];
  return [{ ids, isUnknown: true, ...describeStandstill(now), isPending: isQuorate && isStarted }];
}

const formatStart = (id: string): string => `${id.startsWith('ct:') ? 'pct' : 'qm'} start ${id.slice('vm:'.length)}`;

/** A guest with `onboot` may be off on purpose. It counts only if its start at boot has fallen into the operation. */
function isStartOwed({ before, guestsBefore, now, restores }: WorkloadScene, guest: ConfiguredGuest): boolean {
  if (!restores || guest.bootStart === undefined) return false;
  const earlier = guestsBefore?.find(({ id }) => id === guest.id);
  if (guest.bootStart === 'starting' || earlier?.bootStart === 'starting') return true;
  if (guest.failure !== undefined && earlier?.failure === undefined) return true;
  const { clock } = listLive(now).find(({ name }) => name === guest.node)?.observation ?? {};
  const beganMs = before?.primary.observation.atMs ?? Infinity;
  return clock?.state === 'known' && clock.atMs - clock.value.uptimeS * 1000 > beganMs;
}

/** The guests without HA that ran before the operation, or that should have started with their node during it. */
function findStoppedGuests(scene: WorkloadScene): MissingWorkloads[] {
  const { before, guests, now } = scene;
  const ran = before === null ? new Map<string, number>() : locateGuests(before);
  const ignored = listRequested(now, 'ignored');
  const answered = resultsOf(now).flatMap(({ finding, subjects }) =>
    finding?.fault === 'guests-orphaned' ? [] : subjects.filter((id) => !ignored.includes(id)),
  );
  const known = [...listRunning(now), ...answered, ...listRequested(now)];
  const configured =
    guests ??
    [...ran].flatMap(([id, nodeId]) =>
      now.nodes.flatMap((node) => (node.nodeId === nodeId ? { id, node: node.name } : [])),
    );
  const { contest } = now.facts.cluster;
  const safeReturn = contest && adviseOnReturn(contest);
  return configured.flatMap((guest: ConfiguredGuest): MissingWorkloads | [] => {
    const { bootStart, failure, id, node: name } = guest;
    if (known.includes(id) || !(ran.has(id) || isStartOwed(scene, guest))) return [];
    const ids = [id];
    const node = now.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) {
      // Otherwise the guest has left the cluster together with its node.
      const home = now.nodes.find(({ nodeId }) => nodeId === ran.get(id));
      if (home === undefined) return [];
      const nextStep = `Run "${formatConfigMove(id, name, home.name)}", and then "${formatStart(id)}" on ${home.name}.`;
      return {
        ids,
        reason: `The configuration of ${id} is still in /etc/pve/nodes/${name}.`,
        nextStep,
        isPending: false,
      };
    }
    const isMember = node.state === 'member';
    if (node.host?.isLive !== true || node.host.observation.guests.state !== 'known') {
      // A member that the app has never seen tells nothing about this operation.
      if (isMember && !ran.has(id)) return [];
      const reason = `${name} ${isMember ? 'has not reported its guests' : 'is offline'}.`;
      const nextStep = isMember
        ? `Check the connection to ${name}.`
        : (safeReturn ?? `Bring ${name} back into the cluster.`);
      return { ids, isUnknown: true, reason, nextStep, isPending: isMember };
    }
    const hasQuorum = now.partitions.some(({ nodeIds, quorate }) => quorate && nodeIds.includes(node.nodeId));
    if (!hasQuorum)
      return {
        ids,
        reason: `${name} has no quorum.`,
        nextStep: safeReturn ?? `Restore quorum on ${name} first.`,
        isPending: false,
      };
    if (bootStart === 'starting')
      return { ids, reason: `${name} is still starting its guests.`, nextStep: WATCH_HEALTH, isPending: true };
    const reason = ran.has(id) ? `${id} was running before the operation.` : `${id} is set to start at boot.`;
    return {
      ids,
      reason: failure === undefined ? reason : `${reason} Its start failed: ${withFullStop(failure)}`,
      nextStep: `To start it, run "${formatStart(id)}" on ${name}.`,
      isPending: false,
    };
  });
}

function findMissingInHa(scene: WorkloadScene): MissingWorkloads[] {
  const reported = findReported(scene);
  const named = reported.flatMap(({ ids }) => ids);
  return [...reported, ...findUnattended(scene, named)];
}

/** Leaves out the workloads that were in no better state before the operation. */
function keepNews(before: Assessment, missing: readonly MissingWorkloads[]): MissingWorkloads[] {
  const ran = listRunning(before);
  const earlier = findMissingInHa({ before: null, now: before, guests: null, restores: false });
  return missing.flatMap((own) => {
    const old = earlier.filter(({ isUnknown }) => own.isUnknown === true || isUnknown !== true);
    if (own.ids.length === 0) return old.some(({ ids }) => ids.length === 0) ? [] : own;
    const ids = own.ids.filter((id) => ran.includes(id) || !old.some((other) => other.ids.includes(id)));
    return ids.length === 0 ? [] : { ...own, ids };
  });
}

export function findMissingWorkloads(scene: WorkloadScene): MissingWorkloads[] {
  const { before, restores } = scene;
  const ofHa = before === null || restores ? findMissingInHa(scene) : keepNews(before, findMissingInHa(scene));
  const ran = before === null ? [] : listRunning(before);
  return [...ofHa, ...findStoppedGuests(scene)].map((missing) => ({
    ...missing,
    isPending: missing.isPending && (restores || missing.ids.some((id) => ran.includes(id))),
  }));
}

/** Keeps those that were running before. After a failure, only they are news. */
export function keepStoppedSince(before: Assessment, missing: readonly MissingWorkloads[]): MissingWorkloads[] {
  const ran = listRunning(before);
  return missing.filter(({ ids }) => ids.some((id) => ran.includes(id)));
}

/** The list of workloads is complete. The reasons are not, because fifty stopped guests have fifty of them. */
const MAX_REASONS = 5;

export function describeMissing(missing: readonly MissingWorkloads[]): string {
  const idsOf = (some: readonly MissingWorkloads[]): string[] => [...new Set(some.flatMap(({ ids }) => ids))];
  const down = idsOf(missing.filter(({ isUnknown }) => !isUnknown));
  const unknown = idsOf(missing).filter((id) => !down.includes(id));
  const reasons = [...new Set(missing.map(({ nextStep, reason }) => `${reason} ${nextStep}`))];
  return [
    ...(down.length > 0 ? [`${listed(down)} should be running, but ${isOrAre(down)} not.`] : []),
    ...(unknown.length > 0 ? [`${listed(unknown)} ${isOrAre(unknown)} not confirmed to be running.`] : []),
    ...(down.length + unknown.length === 0 ? ['The workloads are not confirmed to be running.'] : []),
    ...reasons.slice(0, MAX_REASONS),
    ...(reasons.length > MAX_REASONS ? ['The Guests page and the Health panel show the others.'] : []),
  ].join(' ');
}
