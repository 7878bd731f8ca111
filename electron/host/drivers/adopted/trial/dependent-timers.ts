/** Plans the timers of Pacemaker and sbd that an edit makes too short, and raises them as a step of its trial (node-scripts/timers.sh). */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { listTimerChanges, type TimerChange } from '../../../../../agent/core/conf/watchdogs/dependent-timers.ts';
import { sbdNodesOf, type PacemakerFencing } from '../../../../../agent/core/conf/watchdogs/fencing-setup.ts';
import { adviseTimers } from '../../../../../agent/core/conf/watchdogs/timer-advice.ts';
import { computeStartTimeoutS, findShortMsgwait } from '../../../../../agent/core/conf/watchdogs/timer-limits.ts';
import { clusterFencingOf, fencingSetupOf } from '../../../../../agent/core/health/observation/fencing.ts';
import type { Say } from '../../../../../agent/core/procedure.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { PlannedTimers } from '../../../api.ts';
import { onAll, onAnyNode } from '../on-nodes.ts';
import { absentOf, type Survey, type SurveyedNode } from '../survey.ts';
import { describeFencingTimeout, describeSbdTimers } from './native-changes.ts';
import type { NodeTimers } from './timer-settings.ts';

type Asked = Pick<Survey, 'nodes' | 'running' | 'status'>;

function findFencing({ facts }: SurveyedNode): PacemakerFencing | null {
  const fencing = fencingSetupOf(facts.observation);
  return fencing?.manager === 'pacemaker' ? fencing : null;
}

export function findClusterFencing({ nodes }: Pick<Survey, 'nodes'>): PacemakerFencing | undefined {
  const fencing = clusterFencingOf(nodes.map(({ facts, name }) => ({ name, observation: facts.observation })));
  return fencing?.manager === 'pacemaker' ? fencing : undefined;
}

/** By node ID. */
export function listNodeTimers({ nodes, running }: Asked, after: string): Map<number, NodeTimers> {
  const own = nodes.flatMap((node) => {
    const fencing = findFencing(node);
    return fencing === null ? [] : { nodeId: node.nodeId, fencing, changes: listTimerChanges(running, after, fencing) };
  });
  // The property belongs to the whole cluster, so all nodes must agree on the value that a rollback looks for.
  const isProperty = ({ timer }: TimerChange): boolean => timer === 'fencing-timeout';
  const property = own
    .flatMap(({ changes }) => changes.filter(isProperty))
    .sort((a, b) => b.toS - a.toS)
    .slice(0, 1);
  const timers = own.map(({ changes, fencing, nodeId }): [number, NodeTimers] => [
    nodeId,
    { changes: [...changes.filter((change) => !isProperty(change)), ...property], oldTimeout: fencing.timeout.written },
  ]);
  return new Map(timers.filter(([, { changes }]) => changes.length > 0));
}

export const describeTimerChange = ({ fromS, name, toS }: TimerChange): string =>
  `${name} changes from ${fromS} s to ${toS} s.`;

export function mergeTimers(timers: ReadonlyMap<number, NodeTimers>): TimerChange[] {
  const all = [...timers.values()].flatMap(({ changes }) => changes);
  return [...new Map(all.map((change) => [describeTimerChange(change), change])).values()];
}

/** The start timeout is named even if the other nodes keep theirs, because it is unknown on a skipped node. */
function listSkippedValues(changes: readonly TimerChange[]): string[] {
  const longestS = (wanted: TimerChange['timer']): number =>
    Math.max(0, ...changes.flatMap(({ timer, toS }) => (timer === wanted ? toS : [])));
  const delayS = longestS('start-delay');
  const timeoutS = Math.max(longestS('start-timeout'), computeStartTimeoutS(delayS));
  return [
    `TimeoutStartSec of sbd.service to at least ${timeoutS}`,
    ...(delayS > 0 ? [`SBD_DELAY_START to ${delayS}`] : []),
  ];
}

/** Undefined when the edit makes no timer too short. */
export function planTimers(survey: Asked, after: string): PlannedTimers | undefined {
  const changes = mergeTimers(listNodeTimers(survey, after));
  if (changes.length === 0) return undefined;
  const fencing = findClusterFencing(survey);
  const nodes = fencing === undefined ? [] : sbdNodesOf(fencing);
  const short = findShortMsgwait(nodes.flatMap(({ sbd }) => sbd.disks));
  const advice = adviseTimers({ confs: [survey.running, after], fencing, nodes });
  const ofSbd = changes.filter(({ timer }) => timer !== 'fencing-timeout');
  const unread = survey.nodes.filter((node) => findFencing(node) === null);
  const skipped = [...new Set([...absentOf(survey), ...unread].map(({ name }) => name))];
  const manual = [
    ...(short === undefined
      ? []
      : [
          `msgwait of ${short.device} is less than twice its watchdog timeout, and cannot change while sbd runs. Do the following after this change. ${advice.watchdog}`,
        ]),
    ...(ofSbd.length === 0 || skipped.length === 0
      ? []
      : [
          `On ${listed(skipped)}, set ${listed(listSkippedValues(ofSbd))} manually: the present values could not be read there.`,
        ]),
  ];
  return { changes, manual };
}

export const timersStep = (changes: readonly TimerChange[]) => ({
  id: 'timers',
  title: `Raise ${listed([...new Set(changes.map(({ name }) => name))])}`,
  command: changes
    .map(({ name, timer, toS }) =>
      timer === 'fencing-timeout'
        ? `crm_attribute --name ${quote(name)} --update ${toS}`
        : timer === 'start-delay'
          ? `sed -i --follow-symlinks 's/^SBD_DELAY_START=.*/SBD_DELAY_START=${toS}/' /etc/*/sbd`
          : `printf '[Service]\\nTimeoutStartSec=${toS}\\n' | install -D -m 644 /dev/stdin /etc/systemd/system/sbd.service.d/sbd_delay_start.conf && systemctl daemon-reload`,
    )
    .join(' && '),
});

const RAISE_MS = 90_000;

/** The timers are long enough for both files before any node gets the new one. */
export async function raiseTimers(
  id: string,
  nodes: readonly SurveyedNode[],
  timers: ReadonlyMap<number, NodeTimers>,
  say: Say,
): Promise<void> {
  const affected = nodes.filter(({ nodeId }) => timers.has(nodeId));
  const changesOf = ({ nodeId }: SurveyedNode): readonly TimerChange[] => timers.get(nodeId)?.changes ?? [];
  await onAll(affected, (node) =>
    node.host.runTimers(id, 'raise_node_timers', RAISE_MS, describeSbdTimers(changesOf(node))),
  );
  const setters = affected.flatMap((node) =>
    changesOf(node).flatMap((change) => (change.timer === 'fencing-timeout' ? { host: node.host, change } : [])),
  );
  await onAnyNode(setters, ({ change, host }) =>
    host.runTimers(id, 'raise_fencing_timeout', RAISE_MS, describeFencingTimeout(change)),
  );
  for (const change of mergeTimers(timers)) say(describeTimerChange(change));
}
