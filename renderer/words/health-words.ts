/** Says in words what is wrong with a cluster. Pure. */
import { listNames } from '../../agent/core/health/presenter/names.ts';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { momentWords } from './time.ts';

/** The node runs its engine, but the other nodes cannot reach it. */
export const isCutOff = ({ down, trouble }: ClusterMember): boolean =>
  down?.ssh === true && down.role === undefined && trouble?.part !== 'engine';

/** False without names. */
export const areOut = (names: readonly string[], { members }: ClusterView): boolean =>
  names.length > 0 && names.every((wanted) => members.some(({ name, state }) => name === wanted && state === 'absent'));

/** More events are not told one by one. */
const MAX_EVENTS = 2;

/** Says when and why these nodes have left: `pve3 went down at 13:02. SSH refused.` */
export function describeAbsence(members: readonly ClusterMember[]): string {
  const events = joined(members);
  return events.length > MAX_EVENTS
    ? `${nameList(members)} have left the cluster.`
    : events.map(downWords).join(' ').trim();
}

/** Nodes that went down in the same minute for the same reason, as one. */
function joined(members: readonly ClusterMember[]): (readonly ClusterMember[])[] {
  const sameEvent = ({ down }: ClusterMember): string =>
    `${down?.why} ${down?.sinceMs ? momentWords(down.sinceMs) : ''} ${down?.ssh}`;
  return [...Map.groupBy(members, sameEvent).values()];
}

function downWords(members: readonly ClusterMember[]): string {
  const { down = null } = members[0] ?? {};
  if (down === null) return '';
  const when = down.sinceMs === null ? '' : ` ${momentWords(down.sinceMs)}`;
  const why = members.length === 1 ? down.why : down.why.replace(/\breach it\b/, 'reach them');
  return `${nameList(members)} ${down.ssh ? 'left the cluster' : 'went down'}${when}. ${sentence(why)}`;
}

/** `pve1, pve2 and 3 more`. */
export const nameList = (members: readonly ClusterMember[]): string => listNames(members.map(({ name }) => name));

export const sentence = (clause: string): string =>
  `${clause.charAt(0).toUpperCase()}${clause.slice(1)}${/[.!?]$/.test(clause) ? '' : '.'}`;

export const SEVERITY_WORDS = { error: 'error', warning: 'warning', info: 'note' };
