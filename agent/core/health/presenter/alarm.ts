/** Composes the alarm, which names the cause of the worst harm, the nodes that are out, and every other harm. Pure. */
import { isOrAre } from '../../counted.ts';
import { isAbsence } from '../causes.ts';
import type { Membership } from '../checks/membership.ts';
import type { NodeFacts, ReportedFacts } from '../cluster/facts.ts';
import { NODE_STATES } from '../cluster/node-state.ts';
import { listStoreFaults } from '../cluster/store-faults.ts';
import { withEffects, type Finding } from '../finding.ts';
import { isDoubleStart, type Outage, type Reset } from '../harms.ts';
import { adviseOnStoreFaults, describeStoreFaults, STORE_FAILED } from '../node/store-fault.ts';
import { UNNAMED_NODE } from '../observation/partial-facts.ts';
import { distinct, listNames, nameGuests, type KnownGuest } from './names.ts';

/** The sentences of the alarm, in order. A reset stays data until it is shown, because its countdown needs the current time. */
export type Alarm = readonly (string | Reset)[];

export interface Situation {
  readonly facts: ReportedFacts;
  readonly membership: Membership;
  /** The most harmful cause comes first. */
  readonly causes: readonly Finding[];
  readonly outages: readonly Outage[];
  readonly reset: Reset | null;
}

/** The sentence has a countdown only if the caller passes `nowMs`. */
export function describeReset({ atMs, isUncertain, nodes }: Reset, nowMs?: number): string {
  const watchdog = nodes.length === 1 ? 'its watchdog' : 'their watchdogs';
  if (isUncertain) return `${listNames(nodes)} may be reset by ${watchdog} for lack of quorum.`;
  const leftS = atMs === null || nowMs === undefined ? null : Math.ceil((atMs - nowMs) / 1000);
  const when = leftS === null ? '' : leftS > 0 ? ` in about ${leftS} s` : ' at any moment';
  return `${listNames(nodes)} will be reset by ${watchdog}${when}.`;
}

export const listAlarmSentences = (alarm: Alarm, nowMs?: number): string[] =>
  alarm.map((part) => (typeof part === 'string' ? part : describeReset(part, nowMs)));

export const describeAlarm = (alarm: Alarm, nowMs?: number, guests: readonly KnownGuest[] = []): string =>
  nameGuests(listAlarmSentences(alarm, nowMs).join(' '), guests);

/** Returns one sentence for each node state, such as `pve1 and pve2 are offline.` */
export const describeNodes = (nodes: readonly NodeFacts[]): string[] =>
  [...Map.groupBy(nodes, ({ status }) => status.state)].map(([state, same]) => {
    const names = same.map(({ name }) => name);
    // The host is still running, and its guests may be too, so the sentence must not call it offline.
    if (state === 'stopped') return `The cluster engine is stopped on ${listNames(names)}.`;
    if (state === 'unknown') return `The state of ${listNames(names)} is unknown.`;
    return `${listNames(names)} ${isOrAre(names)} ${NODE_STATES[state].phrase}.`;
  });

/** `faulty` is the resource that the previous sentence has named. A long list then refers to it as "That resource". */
function describeFate(outages: readonly Outage[], faulty?: string): string {
  const ids = outages.map(({ id }) => id);
  const nodes = distinct(outages.flatMap((outage) => outage.nodes ?? []));
  const isCounted = ids.length > 3 && ids.some((id) => id === faulty);
  const are = isCounted ? `That resource and ${ids.length - 1} more are` : `${listNames(ids)} ${isOrAre(ids)}`;
  switch (outages[0]?.fate) {
    case 'twice':
      return `${are} running twice, which can corrupt data.`;
    case 'promoted-twice':
      return `${are} promoted twice, which can corrupt data.`;
    case 'outside':
      return `${are} still running on ${listNames(nodes)}, outside the cluster.`;
    case 'frozen':
      return `${are} frozen.`;
    case 'not-promoted':
      return `${are} not promoted.`;
    case 'unmonitored':
      return `${listNames(ids)} may be down.`;
    case 'failing':
      return `${listNames(ids)} ${ids.length === 1 ? 'has' : 'have'} failed.`;
    default:
      return nodes.length > 0 && outages.every(({ fate }) => fate === 'awaits-fencing')
        ? `${are} down until ${listNames(nodes)} ${isOrAre(nodes)} fenced.`
        : `${are} down.`;
  }
}

/** Returns one sentence for each kind of outage, the worst first. Workloads that wait for a fencing count as down. */
const describeOutages = (outages: readonly Outage[], faulty?: string): string[] =>
  [...Map.groupBy(outages, (outage) => (outage.fate === 'awaits-fencing' ? 'down' : outage.fate)).values()].map(
    (same) => describeFate(same, faulty),
  );

const isOnlyWaiting = ({ fault }: Finding): boolean => fault === 'awaiting-fencing' || fault === 'guest-down';

const listAwaited = ({ workloads = [] }: Finding): string[] =>
  workloads.flatMap(({ fate, nodes = [] }) => (fate === 'awaits-fencing' ? nodes : []));

/** Picks the cause that opens the alarm. If HA is only waiting for a node that has left, that is the reason why the node has left. */
function findLeadingCause(causes: readonly Finding[]): Finding | undefined {
  const [worst] = causes.filter(({ severity }) => severity !== 'info');
  if (worst === undefined || !isOnlyWaiting(worst)) return worst;
  const awaited = worst.fault === 'awaiting-fencing' ? worst.nodes : listAwaited(worst);
  const isOfAwaited = (found: Finding): boolean =>
    isAbsence(found) && found.nodes.some((name) => awaited.includes(name));
  return causes.find((cause) => withEffects(cause).some(isOfAwaited)) ?? worst;
}

/** Returns null if another sentence of the alarm already states the cause: a node's state, the lost quorum, a reset, or a pending fencing. */
function describeCause(found: Finding | undefined, { facts, membership }: Situation): string | null {
  const isAnyOut = facts.nodes.some(({ status }) => NODE_STATES[status.state].isFailure);
  // The membership has the better sentence here. A link finding does not say that two nodes have lost all contact, and advice causes no alarm.
  if (found === undefined || found.impact === 'advice' || (found.severity === 'warning' && facts.apart.length > 0))
    return membership.fault === undefined || isAnyOut ? null : `${membership.fault}.`;
  if (isOnlyWaiting(found) && listAwaited(found).length > 0) return null;
  const lacksStore = (wanted: string): boolean =>
    facts.nodes.some(({ name, storeFault }) => name === wanted && storeFault);
  if (found.id === STORE_FAILED && found.nodes.every(lacksStore)) return null;
  // `membership.outlook` already says that /etc/pve is read-only, with the nodes and the advice. Using both would say it twice.
  if (found.id === 'read-only' && facts.writeFault?.scope === 'cluster' && membership.level === 'read-only')
    return membership.outlook ?? found.lead;
  if (found.cause !== undefined) return found.cause;
  if (found.resets?.length || found.fault === 'no-quorum') return null;
  // A partial capture may lack the names of the absent nodes.
  return isAbsence(found) && isAnyOut ? null : found.lead;
}

/** Says why nodes cannot store changes. It adds the advice for a node that has not reported, because no finding of that node shows it. */
function describeStores({ nodes, writeFault }: ReportedFacts): string[] {
  if (writeFault?.scope === 'cluster') return [];
  const unreported = nodes.filter(({ hasReported }) => hasReported !== true);
  return [describeStoreFaults(listStoreFaults(nodes)), adviseOnStoreFaults(listStoreFaults(unreported))].filter(
    Boolean,
  );
}

/** Tells whether the alarm reports this finding or its effect even if another fault is worse. */
export const showsInAlarm = (found: Finding): boolean =>
  isAbsence(found) ||
  found.id === 'forced-quorum' ||
  ['data', 'reset', 'service'].some((harm) => harm === found.impact);

export function composeAlarm(situation: Situation): Alarm {
  const { causes, facts, membership, outages, reset } = situation;
  const leading = findLeadingCause(causes);
  const cause = describeCause(leading, situation);
  // If the alarm opens with the lead of the finding, it does not repeat the nodes and workloads that this lead names.
  const told = leading !== undefined && cause === leading.lead ? leading : undefined;
  const isToldNode = ({ name, status: { state } }: NodeFacts): boolean =>
    state === 'cut-off'
      ? told?.id === 'split-brain' || (facts.isPartial === true && told?.nodes.includes(name) === true)
      : (state === 'stopped' || state === 'stray') && told?.check === 'quorum' && told.nodes.includes(name);
  const out = facts.nodes.filter(({ status }) => NODE_STATES[status.state].isFailure);
  const isToldOutage = ({ fate, id }: Outage): boolean =>
    told?.workloads?.some((own) => own.id === id && own.fate === fate) === true ||
    // A partial capture has no cause for these but the state itself.
    (facts.isPartial === true &&
      leading?.resource === id &&
      leading.fault === (fate === 'failing' ? 'ha-failed' : fate));
  const { twice = [], others = [] } = Object.groupBy(outages, (outage) => (isDoubleStart(outage) ? 'twice' : 'others'));
  const describeUntold = (some: readonly Outage[], faulty?: string): string[] =>
    some.every(isToldOutage) ? [] : describeOutages(some, faulty);
  const followsCause = out.length === 0 && twice.length === 0 && reset === null && cause === leading?.cause;
  const harms = [
    ...describeUntold(twice),
    ...(reset === null ? [] : [reset]),
    ...describeUntold(others, followsCause ? leading?.resource : undefined),
  ];

  const all = causes.flatMap(withEffects).filter(({ severity }) => severity !== 'info');
  const leadOf = (isWanted: (found: Finding) => boolean): string[] =>
    all
      .filter(isWanted)
      .slice(0, 1)
      .map((found) => found.cause ?? found.lead);
  const unknown = leadOf(({ id }) => id === 'state-unknown');
  const isCalm = outages.length === 0 && reset === null && !all.some(({ impact }) => impact === 'data');
  // The loss of a link that has a spare does not change how many nodes may fail.
  const isWeakened =
    membership.level !== 'good' &&
    (membership.survives === 0 ||
      facts.nodes.some(({ isOff, state, storeFault }) => (state === 'absent' && !isOff) || storeFault !== undefined));
  const hasOutlook = unknown.length === 0 && (membership.level === 'read-only' || (isCalm && isWeakened));
  const alarm = distinct([
    ...(cause === null ? [] : [cause]),
    ...describeStores(facts),
    ...describeNodes(out.filter((node) => !isToldNode(node))),
    ...harms,
    // These findings affect a service but list no workloads, so the outages above do not cover them.
    ...leadOf(
      ({ check, impact, workloads = [] }) => check === 'workloads' && impact === 'service' && workloads.length === 0,
    ),
    ...(unknown.length > 0
      ? [
          ...leadOf(({ fault, nodes }) => fault === 'no-quorum' && facts.isPartial === true && nodes.length > 0),
          ...unknown,
        ]
      : describeNodes(facts.nodes.filter(({ name, status }) => status.state === 'unknown' && name !== UNNAMED_NODE))),
    // The administrator must know these before acting on any other fault.
    ...leadOf(({ id }) => id === 'split-brain'),
    ...leadOf(({ id }) => id === 'forced-quorum'),
    ...(hasOutlook && membership.outlook !== undefined ? [membership.outlook] : []),
    // A node or link fault is more serious while HA is switched off, so the alarm mentions that too.
    ...(isCalm && membership.level !== 'good' && membership.level !== 'read-only'
      ? leadOf(({ check, impact, nodes }) => check === 'recovery' && impact === 'off' && nodes.length === 0)
      : []),
  ]);
  return alarm.length === 0 ? [membership.headline] : alarm;
}
