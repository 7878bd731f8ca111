/** When the system should tell the user about a cluster while the window is not in front, the mark on the app's icon, and the tray. Pure. */
import { nameVersionFirst } from '../agent/core/conf/version-words.ts';
import { counted } from '../agent/core/counted.ts';
import { isWorse } from '../agent/core/health/checks/membership.ts';
import { describeAlarm, listAlarmSentences } from '../agent/core/health/presenter/alarm.ts';
import { hasUrgentFault, isExplainedByTrial, type ShownCluster } from '../agent/core/health/trial-scope.ts';
import { isUnderWay } from '../agent/core/rolling/run.ts';
import { restWords } from '../agent/core/rolling/words.ts';
import { visibleLine } from '../agent/core/visible-text.ts';
import type { ClusterView, HostView, OperationView } from './host/api.ts';

type Watched = Pick<ClusterView, 'id' | 'name' | 'rolling' | 'trial'> &
  ShownCluster & { readonly health: Pick<ClusterView['health'], 'alarm'> };
type Level = ClusterView['health']['level'];

interface LastState {
  /** The level that the user was last told. */
  readonly told: Level;
  readonly level: Level;
  readonly sinceMs: number;
  readonly isRolling: boolean;
}

/** By the cluster's id. */
export type SeenClusters = ReadonlyMap<string, LastState>;

interface News {
  readonly clusterId: string;
  readonly title: string;
  readonly body: string;
}

/** A level counts once it has lasted this long: while a node leaves or joins, several follow one another. */
const SETTLED_MS = 3000;

const isUnhealthy = (level: Level): boolean => level !== 'good' && level !== 'notice';

/** Do these change clusters on purpose? Their own progress says enough. */
export const areChanging = (operations: readonly OperationView[]): boolean =>
  operations.some(({ state, kind }) => state === 'running' && kind !== 'test-network');

/**
 * Call it about once a second. `changing`: clusters are being changed on purpose, so nothing is told yet. `news` has an entry for each cluster that got into trouble, changed from one trouble to
 * another, or got out of it, and for each rolling update that has paused or ended. `unhealthy` counts the clusters in trouble.
 */
export function look(
  seen: SeenClusters,
  clusters: readonly Watched[],
  changing: boolean,
  nowMs: number,
): { readonly seen: SeenClusters; readonly news: readonly News[]; readonly unhealthy: number } {
  const next = new Map<string, LastState>();
  const news: News[] = [];
  for (const cluster of clusters) {
    const { id, name, health, rolling } = cluster;
    const before = seen.get(id) ?? { told: 'good', level: health.level, sinceMs: nowMs, isRolling: false };
    const isRolling = isUnderWay(rolling?.run ?? null);
    const isPlanned = changing || (isRolling && rolling?.isSettling === true);
    const isExpected = isExplainedByTrial(cluster) || (isPlanned && !hasUrgentFault(cluster));
    const sinceMs = before.level !== health.level || isExpected ? nowMs : before.sinceMs;
    const settled = nowMs - sinceMs >= SETTLED_MS;
    if (settled && before.told !== health.level && (isUnhealthy(before.told) || isUnhealthy(health.level))) {
      news.push({ clusterId: id, title: visibleLine(name), body: visibleLine(describeAlarm(health.alarm, nowMs)) });
    }
    if (before.isRolling && !isRolling && rolling !== undefined)
      news.push({ clusterId: id, title: visibleLine(name), body: visibleLine(restWords(rolling.run)) });
    next.set(id, { told: settled ? health.level : before.told, level: health.level, sinceMs, isRolling });
  }
  return { seen: next, news, unhealthy: [...next.values()].filter(({ told }) => isUnhealthy(told)).length };
}

export const linkToCluster = (id: string): string => `ringmaster://topology?cluster=${encodeURIComponent(id)}`;

interface TrayView {
  readonly isTroubled: boolean;
  readonly tooltip: string;
  /** The lines of the menu, the worst cluster first. */
  readonly lines: readonly { readonly text: string; readonly link: string }[];
}

/** A menu is as wide as its longest line, and Windows cuts a tooltip after 127 characters (NOTIFYICONDATA). */
const MAX_LINE = 110;
const INDENT = '    ';

const shortened = (text: string): string =>
  [...text].length <= MAX_LINE ? text : `${[...text].slice(0, MAX_LINE - 1).join('')}…`;

/** The tray shows the verdict on each cluster as the page has it, and the hosts that can give no alarm. */
export function trayView(now: {
  readonly clusters: readonly (Watched & Pick<ClusterView, 'asOfMs'>)[];
  readonly hosts: readonly Pick<HostView, 'connection'>[];
  readonly damagedSettings?: readonly string[];
}): TrayView {
  const troubled = now.clusters.filter(({ health }) => isUnhealthy(health.level));
  const worstFirst = now.clusters.toSorted(
    ({ health: a }, { health: b }) => Number(isWorse(b.level, a.level)) - Number(isWorse(a.level, b.level)),
  );
  // A menu does not wrap, so each sentence of the alarm has a line.
  const lines = worstFirst.map((cluster) => {
    const { id, name, health, asOfMs, trial } = cluster;
    const age = asOfMs === null ? '' : `, as of ${new Date(asOfMs).toTimeString().slice(0, 5)}`;
    const sentences =
      isExplainedByTrial(cluster) && asOfMs === null
        ? [`${nameVersionFirst(trial?.version ?? 0)} is not confirmed yet.`]
        : listAlarmSentences(health.alarm);
    return sentences.map((sentence, index) => ({
      text: shortened(`${index === 0 ? visibleLine(`${name}${age}: `) : INDENT}${visibleLine(sentence)}`),
      link: linkToCluster(id),
    }));
  });
  const waiting = now.hosts.filter(
    ({ connection }) => !['connecting', 'connected', 'unreachable'].includes(connection.kind),
  ).length;
  const link = 'ringmaster://hosts';
  const ofHosts = [
    ...(waiting === 0 ? [] : [{ text: `${counted(waiting, 'host')} cannot connect: action required`, link }]),
    // The hosts of a cluster may be missing because of it.
    ...(now.damagedSettings === undefined ? [] : [{ text: 'A settings file is damaged: action required', link }]),
  ];
  const all = [...lines.slice(0, troubled.length), ofHosts, ...lines.slice(troubled.length)].flat();
  const [first = { text: 'No cluster is connected', link }, ...others] = all;
  return {
    isTroubled: troubled.length + ofHosts.length > 0,
    tooltip: `Ringmaster\n${first.text}`,
    lines: [first, ...others],
  };
}

/**
 * Desktops of Linux read the body of a notification as markup, and leave out what they cannot parse. They
 * disagree on `&lt;`, so characters that look the same stand for these three.
 */
export const withoutMarkup = (body: string): string =>
  body.replaceAll('&', '\uff06').replaceAll('<', '\uff1c').replaceAll('>', '\uff1e');

const RED = [0x31, 0x3a, 0xc2, 0xff] as const;

/**
 * A copy of a square picture (4 bytes for each pixel: blue, green, red, opacity) with a red dot in its lower right corner.
 * `part` is the dot's width as a part of the picture's.
 */
export function withDot(picture: Uint8Array, side: number, part: number): Buffer {
  const marked = Buffer.from(picture);
  const radius = (side * part) / 2;
  const centre = side - radius;
  for (let y = 0; y < side; y++) {
    for (let x = 0; x < side; x++) {
      const distance = Math.hypot(x + 0.5 - centre, y + 0.5 - centre);
      // A clear rim separates the dot from the picture.
      if (distance > radius) continue;
      marked.set(distance > radius * 0.86 ? [0, 0, 0, 0] : RED, 4 * (y * side + x));
    }
  }
  return marked;
}
