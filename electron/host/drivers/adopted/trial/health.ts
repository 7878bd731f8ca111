/** Collects the health snapshot of an adopted cluster over SSH. agent/core/health/baseline has the rules. */
import { isDeepStrictEqual } from 'node:util';
import { deviceOf, effectiveTimers, parse } from '../../../../../agent/core/conf/index.ts';
import { findDrift } from '../../../../../agent/core/conf/running-conf.ts';
import { findUnloaded } from '../../../../../agent/core/engine/read-back.ts';
import {
  listServices,
  observeGuests,
  observePacemaker,
  observeProxmoxHa,
} from '../../../../../agent/core/health/baseline/from-observation.ts';
import {
  corosyncLogScript,
  findRejections,
  mayBeRejected,
} from '../../../../../agent/core/health/baseline/rejections.ts';
import {
  readMembership,
  type ClusterSnapshot,
  type NodeSnapshot,
} from '../../../../../agent/core/health/baseline/snapshot.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import { listWorkloads } from '../../../../../agent/core/health/baseline/workloads.ts';
import {
  runsCorosync,
  isProxmox,
  hasHungMount,
  lacksSharedConf,
  isQuorateHost,
} from '../../../../../agent/core/health/observation/host-state.ts';
import { statusOf, valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { guestName } from '../../../../../agent/core/rolling/facts.ts';
import { askMembers, type Member } from '../../../read-host/ask-members.ts';
import { isFinished } from '../../../../../agent/core/health/observation/trial-state.ts';
import { runReading } from '../../../command-scope.ts';
import { runningKeysWithSecret, clusterTextOf, diskTextOf, type HostReading } from '../../../read-host/host-reading.ts';
import { HEALTH_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { LIST_GUESTS, readResources } from '../../proxmox/guests.ts';
import type { SurveyedNode } from '../survey.ts';
import { sameSettings } from './file-state.ts';

/**
 * `baseline`: tries a write to /etc/pve. `proof`: does that, and waits for the token too. `glance`: for the page; it neither
 * waits nor writes.
 */
export type Depth = 'baseline' | 'proof' | 'glance';

export interface HealthRequest {
  readonly depth: Depth;
  /** The configuration that ran before the change, and the new file. */
  readonly before: string;
  readonly after: string;
  /** The one of them that the nodes must run. Null for a baseline. */
  readonly expected: 'before' | 'after' | null;
  /** The second at which the change began, by each node's own clock. */
  readonly startedS?: Readonly<Record<string, number>> | undefined;
}

interface AskedNode extends Pick<SurveyedNode, 'facts' | 'name' | 'nodeId' | 'observation'> {
  readonly host: Pick<SurveyedNode['host'], 'shell'>;
  readonly link: { readonly ssh: Member['ssh'] | null };
}

const ASK_MS = 30_000;

/** `nodes` have just been inspected. One that fails to answer now is missing from the snapshot. */
export async function takeSnapshot(nodes: readonly AskedNode[], request: HealthRequest): Promise<ClusterSnapshot> {
  const [answers, workloads] = await runReading(() =>
    Promise.all([
      Promise.all(nodes.map((node) => askNode(node, nodes, request).catch(() => null))),
      askWorkloads(nodes),
    ]),
  );
  return { nodes: answers.filter((answer) => answer !== null), ...workloads };
}

async function askNode(
  { facts, host, name }: AskedNode,
  all: readonly AskedNode[],
  request: HealthRequest,
): Promise<NodeSnapshot | null> {
  const { after, before, depth, expected, startedS } = request;
  const { observation } = facts;
  const status = statusOf(observation);
  if (status === null) return null;
  const membership = readMembership(status);
  const { tokenMs } = evidenceTimeouts(before, after);
  const holdMs = Math.max(...[before, after].map((text) => effectiveTimers(parse(text)).hold));
  const asksAll = membership.members.every((id) => all.some(({ nodeId }) => nodeId === id));
  const waitScript = `wait_for_token ${Math.ceil(tokenMs / 1000)} ${asksAll ? '' : 'rotation'}`;
  const tokenScript = { baseline: '', proof: waitScript, glance: `print_overdue_token ${3 * holdMs + 3000}` }[depth];
  const isMounted = observation.pmxcfs.state === 'known';
  const since = expected === 'after' && mayBeRejected(before, after) ? startedS?.[status.localNode] : undefined;
  const script = `${STACK_SHELL}${HEALTH_SHELL}
${runsCorosync(observation) ? tokenScript : ''}
${isMounted && depth !== 'glance' ? 'print_writable' : ''}
printf '\\f'
${since === undefined ? '' : corosyncLogScript(since)}`;
  const isNeeded = depth !== 'baseline' || isProxmox(observation) || since !== undefined;
  const [printed = '', log = ''] = (isNeeded ? await host.shell(script, tokenMs + ASK_MS) : '').split('\f');
  const answerTo = (question: string): boolean | null =>
    new RegExp(`^${question} (yes|no)$`, 'm').exec(printed)?.[1]?.startsWith('y') ?? null;
  const looksWritable = isMounted && !hasHungMount(observation) && !lacksSharedConf(observation) && membership.quorate;
  return {
    ...membership,
    name,
    services: listServices(facts.observation),
    writable: isProxmox(observation) ? (answerTo('writable') ?? looksWritable) : null,
    tokenSeen: answerTo('token'),
    rejected: [...findUnapplied(facts, request), ...findRejections(log, before, after)],
  };
}

/** Says in which way a node does not have the expected configuration. */
function findUnapplied(facts: HostReading, { after, before, expected }: HealthRequest): string[] {
  const status = statusOf(facts.observation);
  if (expected === null || status === null) return [];
  const cmap = runningKeysWithSecret(facts);
  const isRunning = runsCorosync(facts.observation);
  const trial = valueOf(facts.observation.trial);
  const onDisk = clusterTextOf(facts) ?? '';
  if (expected === 'after') {
    const unread = isRunning ? findUnloaded({ before, after }, status, cmap) : [];
    return [
      ...(onDisk === after ? [] : ['corosync.conf has been replaced since this change was applied']),
      ...unread.slice(0, 3),
    ];
  }
  if (trial?.decided === 'reverted' && !isFinished(trial)) return ['the rollback is still in progress'];
  // On Proxmox VE the old settings return under a new config_version.
  const drift = isRunning ? findDrift(before, cmap).filter((key) => key !== 'totem.config_version') : [];
  const hasNewFile = [onDisk, diskTextOf(facts)].includes(after) && !sameSettings(before, after);
  const differences = [
    ...(hasNewFile ? ['the new corosync.conf is still installed'] : []),
    ...drift.slice(0, 3).map((key) => `${key} differs from its value before the change`),
  ];
  if (trial?.incomplete === undefined) return differences;
  // The timer keeps its note after the administrator has finished the rollback. The keys do not show that a restart is still due.
  const isLoadedByReload = trial.meta.method === 'reload' && isDeepStrictEqual(deviceOf(before), deviceOf(after));
  const isRestored = differences.length === 0 && isRunning && sameSettings(onDisk, before);
  return isRestored && isLoadedByReload ? [] : [trial.incomplete];
}

type Workloads = Pick<ClusterSnapshot, 'ha' | 'workloads'>;

async function askWorkloads(nodes: readonly AskedNode[]): Promise<Workloads> {
  if (!nodes.some(({ facts }) => isProxmox(facts.observation))) return observePacemaker(nodes);
  return { ha: observeProxmoxHa(nodes), workloads: observeGuests(nodes) ?? (await askGuests(nodes).catch(() => null)) };
}

/** pvesh takes a second of a processor, but also knows the guests of a member that the app is not connected to. */
async function askGuests(nodes: readonly AskedNode[]): Promise<Workloads['workloads']> {
  const members = nodes.flatMap(({ facts, link: { ssh }, name }): Member[] =>
    ssh !== null && isQuorateHost(facts.observation) ? [{ name, ssh }] : [],
  );
  // pvesh repeats the last report of an offline node for five minutes. Its end would look like a stop of those guests.
  const ring = valueOf(nodes.find(({ name }) => name === members[0]?.name)?.facts.observation.engine)?.members ?? [];
  const offline = new Set(ring.flatMap(({ name, state }) => (state === 'member' ? [] : (name ?? []))));
  const guests = await askMembers(members, LIST_GUESTS, (printed) => readResources(printed, offline));
  const running = guests.filter(({ state }) => state === 'running' || state === 'paused');
  return listWorkloads(
    running.map((guest) => ({ ...guest, name: guestName(guest) })),
    [],
  );
}
