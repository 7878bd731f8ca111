/** Records what the window would show while an operation runs, and finds what a normal operation must never show. */
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import type { ClusterView, HostView, Snapshot } from '../../../electron/host/api.ts';

/** Far more often than the page gets a snapshot. */
const EVERY_MS = 10;

type Shown = Pick<Snapshot, 'clusters' | 'hosts' | 'operations'>;

export interface Recording {
  /** One line for each change, with its time. */
  readonly trace: readonly string[];
  readonly alarms: readonly string[];
  /** Cards that went back to an earlier state. */
  readonly setbacks: readonly string[];
}

function listAlarms({ findings, health, members, trial }: ClusterView): string[] {
  const all = [...findings, ...members.flatMap((node) => node.findings ?? [])];
  const advice = /[^"]*(?:pvecm expected|quorumtool -e)/.exec(JSON.stringify([health, all, members]));
  return [
    ...(isWorse(health.level, 'notice') ? [`${health.level}: ${health.headline}`] : []),
    ...all.flatMap(({ id, message, severity }) => (severity === 'error' ? `${id}: ${message}` : [])),
    ...(trial === undefined ? [] : [`a trial in the phase ${trial.phase}`]),
    ...(advice === null ? [] : [`advice: ${advice[0]}`]),
  ];
}

/** A host gets an agent and keeps it, and then a cluster and keeps it. Only an installation takes a running agent away. */
function listSetbacks(before: HostView, now: HostView): string[] {
  const was = before.agent.kind;
  const is = now.agent.kind;
  const isBack = was !== is && was !== 'unknown' && is !== 'installing' && is !== 'running';
  return [
    ...(isBack ? [`${now.host.name}: the agent goes from ${was} to ${is}`] : []),
    ...(before.clusterId !== null && now.clusterId !== before.clusterId ? [`${now.host.name} loses its cluster`] : []),
    ...(now.leftCluster ? [`${now.host.name} counts as removed`] : []),
  ];
}

const describeShown = ({ clusters, hosts, operations }: Shown): string =>
  [
    hosts.map(({ agent, clusterId, host }) => `${host.name}=${agent.kind}/${clusterId ?? '-'}`).join(' '),
    operations.at(-1)?.state ?? '',
    ...clusters.flatMap(({ findings, health, members }) => [
      members.map(({ changing, name, state }) => `${name}=${state}${changing === undefined ? '' : '*'}`).join(' '),
      `${health.level}: ${health.headline}`,
      findings.map(({ id }) => id).join(' '),
    ]),
  ].join(' | ');

export async function recordSnapshots(takeSnapshot: () => Shown, work: () => Promise<unknown>): Promise<Recording> {
  const trace: string[] = [];
  const alarms = new Set<string>();
  const setbacks = new Set<string>();
  const startMs = Date.now();
  let before = takeSnapshot();
  let lastLine = '';
  const timer = setInterval(() => {
    const now = takeSnapshot();
    const line = describeShown(now);
    if (line !== lastLine) trace.push(`${Date.now() - startMs} ms: ${line}`);
    for (const alarm of now.clusters.flatMap(listAlarms)) alarms.add(alarm);
    for (const host of now.hosts)
      for (const setback of listSetbacks(before.hosts.find(({ id }) => id === host.id) ?? host, host))
        setbacks.add(setback);
    [before, lastLine] = [now, line];
  }, EVERY_MS);
  try {
    await work();
  } catch (error) {
    throw new Error(trace.join('\n'), { cause: error });
  } finally {
    clearInterval(timer);
  }
  return { trace, alarms: [...alarms], setbacks: [...setbacks] };
}
