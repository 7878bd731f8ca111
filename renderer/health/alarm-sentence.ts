/** The one sentence of the alarm: the worst harm, and what is down. The panel of the checks has the rest. Pure. */
import { isOrAre } from '../../agent/core/counted.ts';
import { rateMembership } from '../../agent/core/health/checks/membership.ts';
import type { Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView, HostView } from '../../electron/host/api.ts';
import { nameGuests } from '../words/guest-facts.ts';
import { isCutOff, listNames, nameList } from '../words/health-words.ts';
import type { Surroundings } from './effects.ts';
import { nameHarm } from './harm-headline.ts';
import { listProblems, type Problem } from './problems.ts';
import { describeUnfenced, listResets } from './workload-faults.ts';

const toClause = (text: string): string => (text.split(/(?<=\.) /)[0] ?? '').replace(/\.$/, '');
/** Names keep their case. */
const lowerFirst = (clause: string): string =>
  clause.replace(
    /^(The|An?|After|Version|Failover|Node management|No|Link|Quorum|Services|Fencing|Read-only|Too|Only)\b(?!-)/,
    (word) => word.toLowerCase(),
  );

/** Null when no watchdog is about to reset a node. */
export function describeReset(cluster: ClusterView, hosts: readonly HostView[], nowMs: number): string | null {
  const { asOfMs, members } = cluster;
  const names = listResets(cluster);
  const byWatchdog = (some: readonly string[]): string => (some.length === 1 ? 'its watchdog' : 'their watchdogs');
  if (names.length > 0) {
    const leftS = Math.ceil((Math.min(...members.flatMap(({ resetsAtMs }) => resetsAtMs ?? [])) - nowMs) / 1000);
    const when = leftS === Infinity ? '' : leftS > 0 ? ` in about ${leftS} s` : ' at any moment';
    return `${listNames(names)} will be reset by ${byWatchdog(names)}${when}`;
  }
  // A node that has had no quorum since its boot is not reset, and this app has not seen whether these had it.
  const armed = members.flatMap(({ hostId, name }) => {
    const { connection, report } = hosts.find(({ id }) => id === hostId) ?? {};
    return asOfMs === null && connection?.kind === 'connected' && report?.watchdog ? name : [];
  });
  return armed.length === 0 ? null : `${listNames(armed)} may be reset by ${byWatchdog(armed)} for lack of quorum`;
}

/** `pve3 is down`, without the nodes that `told` names already; null when there are none. */
function describeOut({ members }: ClusterView, told = ''): string | null {
  const words = told.split(/[ ,:;()]+/);
  const out = members.filter(
    ({ changing, down, maintenanceMs, name, offMark }) =>
      down !== null &&
      down.role !== 'unknown' &&
      !changing &&
      maintenanceMs === null &&
      !offMark?.isOff &&
      !words.includes(name),
  );
  if (out.length === 0) return null;
  const isDown = out.every((member) => member.down?.ssh === false && member.down.role === undefined);
  const state = out.every(isCutOff)
    ? 'cut off'
    : isDown
      ? told.endsWith(' down')
        ? 'offline'
        : 'down'
      : 'out of the cluster';
  return `${nameList(out)} ${isOrAre(out.map(({ name }) => name))} ${state}`;
}

function describeDataRisk(found: Finding, { islands, members }: ClusterView, tell: (found: Finding) => string): string {
  if (found.fault === 'running-twice') return toClause(found.message).replace(/ twice: .*/, ' twice');
  const [main, ...others] = islands
    .filter(({ quorate }) => quorate)
    .map(({ nodeIds }) => members.filter(({ nodeId }) => nodeIds.includes(nodeId)));
  const apart = others.flat();
  if (found.fault !== 'split-brain' || !main?.length || apart.length === 0) return tell(found);
  if (!tell(found).includes(': ')) return tell(found);
  return `Split brain: ${nameList(apart)} ${apart.length === 1 ? 'has' : 'have'} quorum separately from ${nameList(main)}`;
}

/** A clause with a comma or a colon of its own would run into the next one. */
const join = (first: string, second: string | null | undefined): string =>
  second
    ? `${first}${/: |, (but|or|so|because|which) /.test(first) || / and /.test(second) ? ';' : ', and'} ${lowerFirst(second)}`
    : first;

/** `tell` words a finding as a clause. */
function compose(
  cluster: ClusterView,
  problems: readonly Problem[],
  reset: string | null,
  tell: (found: Finding) => string,
): string {
  const { facts, health } = cluster;
  const findings = problems.flatMap((problem) => problem.findings).filter(({ severity }) => severity !== 'info');
  const has = (id: string): Finding | undefined => findings.find((found) => found.id === id);
  const membership = rateMembership(facts, has('retransmits') !== undefined, health.haGaps.length > 0);
  const state = toClause(
    membership.headline.replace(/^(Read-only|Degraded)\. (.*)/, (_, a, b) => `${a}: ${lowerFirst(b)}`),
  );
  const unknown = has('state-unknown');
  const isHalted = membership.level === 'read-only' && unknown === undefined;
  const outages = findings.filter(({ check, impact }) => impact === 'service' && check === 'workloads');
  // Frozen guests stay down until somebody acts.
  const outage = outages.find(({ fault }) => fault === 'frozen-offline') ?? outages[0];

  const [risk, secondRisk] = findings.flatMap((found) =>
    found.impact === 'data' ? describeDataRisk(found, cluster, tell) : [],
  );
  const halt = isHalted ? `the cluster ${facts.hasFiles ? 'is read-only' : 'has no quorum'}` : null;
  if (risk !== undefined) {
    const second = reset ?? secondRisk ?? halt;
    return second === null ? `${risk}, which can corrupt data` : join(risk, second);
  }
  if (reset !== null) return join(reset, halt ?? (outage && (outage.summary ?? toClause(outage.message))));
  if (unknown !== undefined) return tell(unknown);
  const out = describeOut(cluster);
  if (isHalted) return out === null || /[:,]/.test(state) ? state : `${state}: ${out}`;

  const error = health.risks[0] ?? has('forced-quorum');
  const lead = outage ?? (out === null ? undefined : error);
  if (lead !== undefined) {
    const told = join(tell(lead), describeOut(cluster, tell(lead)));
    return outage === undefined && membership.level === 'degraded' ? `Degraded: ${lowerFirst(told)}` : told;
  }
  const [worst] = problems.filter(({ tone }) => tone !== 'quiet');
  const cause = out ?? (worst && tell(error ?? worst.finding));
  // The findings of the links do not tell that nodes have lost all contact.
  if (cause === undefined || (out === null && error === undefined && facts.apart.length > 0)) return state;
  const outlook = state.split(': ').at(-1);
  if (membership.level === 'degraded' && membership.headline.startsWith('Degraded: '))
    return `Degraded: ${join(lowerFirst(cause), outlook)}`;
  if (out !== null)
    return membership.level === 'notice' && state.includes(': ') ? `${out}; ${outlook}` : join(out, outlook);
  // A node in standby keeps the cluster from being sound, and advice does not.
  return worst?.findings[0]?.impact === 'advice' ? state : cause;
}

/** `isBrief`: the panel of the checks is in sight and has the cause, so the alarm names only the harm. */
export function describeAlarm(
  cluster: ClusterView,
  surroundings: Surroundings,
  nowMs: number,
  problems: readonly Problem[] = listProblems(cluster, surroundings),
  isBrief = false,
): string {
  if (cluster.health.level === 'unreachable') return cluster.health.headline;
  const reset = describeReset(cluster, surroundings.hosts, nowMs);
  const tell = (found: Finding): string =>
    describeUnfenced(found, cluster) ??
    (isBrief ? nameHarm(found, cluster, surroundings.guests) : null) ??
    toClause(found.message);
  return nameGuests(`${compose(cluster, problems, reset, tell)}.`, surroundings.guests);
}
