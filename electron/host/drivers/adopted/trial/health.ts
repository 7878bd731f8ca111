/** Collects the health snapshot of an adopted cluster over SSH. agent/health/baseline has the rules. */
import { effectiveTimers, parse } from '../../../../../agent/conf/index.ts';
import { findDrift } from '../../../../../agent/conf/running-conf.ts';
import { readBackCorosync } from '../../../../../agent/engine/read-back.ts';
import { corosyncLogScript, findRejections, mayBeRejected } from '../../../../../agent/health/baseline/rejections.ts';
import {
  readMembership,
  type ClusterSnapshot,
  type NodeSnapshot,
  type ServiceState,
} from '../../../../../agent/health/baseline/snapshot.ts';
import { evidenceTimeouts } from '../../../../../agent/health/baseline/timeouts.ts';
import { isResourceUp, listWorkloads, readHaState } from '../../../../../agent/health/baseline/workloads.ts';
import { clusterConf } from '../../../../../agent/health/cluster/inspected.ts';
import { guestName } from '../../../../../agent/rolling/facts.ts';
import { asReport, lacksTree } from '../../../inspect/as-report.ts';
import { askMembers, type Member } from '../../../inspect/ask-members.ts';
import type { AdoptedFacts } from '../../../inspect/facts.ts';
import { isFinished } from '../../../inspect/trial-state.ts';
import { HEALTH_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { askPacemakerHaOn } from '../../pacemaker/ha.ts';
import { isHaDisarmed } from '../../proxmox/fencing.ts';
import { proxmoxHaView } from '../../proxmox/ha-view.ts';
import { readState, stateScript } from '../../proxmox/state.ts';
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

const ASK_MS = 30_000;

/** `nodes` have just been inspected. One that fails to answer now is missing from the snapshot. */
export async function takeSnapshot(nodes: readonly SurveyedNode[], request: HealthRequest): Promise<ClusterSnapshot> {
  const [answers, workloads] = await Promise.all([
    Promise.all(nodes.map((node) => askNode(node, nodes, request).catch(() => null))),
    askWorkloads(nodes).catch(() => UNKNOWN),
  ]);
  return { nodes: answers.filter((answer) => answer !== null), ...workloads };
}

async function askNode(
  { facts, host, name }: SurveyedNode,
  all: readonly SurveyedNode[],
  request: HealthRequest,
): Promise<NodeSnapshot | null> {
  const { after, before, depth, expected, startedS } = request;
  const status = asReport(facts).engine;
  if (status === null) return null;
  const membership = readMembership(status);
  const { tokenMs } = evidenceTimeouts(before, after);
  const holdMs = Math.max(...[before, after].map((text) => effectiveTimers(parse(text)).hold));
  const asksAll = membership.members.every((id) => all.some(({ nodeId }) => nodeId === id));
  const waitScript = `wait_for_token ${Math.ceil(tokenMs / 1000)} ${asksAll ? '' : 'rotation'}`;
  const tokenScript = { baseline: '', proof: waitScript, glance: `print_overdue_token ${3 * holdMs + 3000}` }[depth];
  const isProxmox = facts.manager === 'proxmox';
  const since = expected === 'after' && mayBeRejected(before, after) ? startedS?.[status.localNode] : undefined;
  const script = `${STACK_SHELL}${HEALTH_SHELL}
${facts.running.corosync ? tokenScript : ''}
print_services
${isProxmox && depth !== 'glance' && facts.treeMounted ? 'print_writable' : ''}
printf '\\f'
${since === undefined ? '' : corosyncLogScript(since)}`;
  const [printed = '', log = ''] = (await host.shell(script, tokenMs + ASK_MS)).split('\f');
  const answerTo = (question: string): boolean | null =>
    new RegExp(`^${question} (yes|no)$`, 'm').exec(printed)?.[1]?.startsWith('y') ?? null;
  const looksWritable = facts.treeMounted && !facts.treeHangs && !lacksTree(facts) && membership.quorate;
  return {
    ...membership,
    name,
    services: readServices(printed),
    writable: isProxmox ? (answerTo('writable') ?? looksWritable) : null,
    tokenSeen: answerTo('token'),
    rejected: [...findUnapplied(facts, request), ...findRejections(log, before, after)],
  };
}

/** Reads the lines of print_services in health.sh. `unit`: the answer of "systemctl is-enabled". */
export const readServices = (printed: string): (ServiceState & { readonly unit: string })[] =>
  [...printed.matchAll(/^service (\S+) (yes|no) (\S+)$/gm)].map(([, name = '', running, unit = '']) => ({
    name,
    running: running === 'yes',
    enabled: unit === 'unknown' ? null : unit === 'enabled',
    unit,
  }));

/** Says in which way a node does not have the expected configuration. */
function findUnapplied(facts: AdoptedFacts, { after, before, expected }: HealthRequest): string[] {
  const status = asReport(facts).engine;
  if (expected === null || status === null) return [];
  const { cmap, running, trial } = facts;
  const onDisk = clusterConf(facts) ?? '';
  if (expected === 'after') {
    const unread = running.corosync ? readBackCorosync(after, status, (key) => cmap.get(key) ?? null) : [];
    return [
      ...(onDisk === after ? [] : ['corosync.conf has been replaced since this change was applied']),
      ...unread.slice(0, 3),
    ];
  }
  if (trial?.decided === 'reverted' && !isFinished(trial)) return ['the rollback is still in progress'];
  if (trial?.incomplete !== undefined) return [trial.incomplete];
  // On Proxmox VE the old settings return under a new config_version.
  const drift = running.corosync ? findDrift(before, cmap).filter((key) => key !== 'totem.config_version') : [];
  const hasNewFile = [onDisk, facts.conf].includes(after) && !sameSettings(before, after);
  return [
    ...(hasNewFile ? ['the new corosync.conf is still installed'] : []),
    ...drift.slice(0, 3).map((key) => `${key} differs from its value before the change`),
  ];
}

type Workloads = Pick<ClusterSnapshot, 'ha' | 'workloads'>;

const UNKNOWN: Workloads = { ha: null, workloads: null };

/** Only a quorate node knows the state of the cluster. */
async function askWorkloads(nodes: readonly SurveyedNode[]): Promise<Workloads> {
  const members = nodes.flatMap(({ facts, link: { ssh }, name }): Member[] =>
    ssh !== null && facts.quorum?.quorate === true ? [{ name, ssh }] : [],
  );
  if (nodes.some(({ facts }) => facts.manager === 'proxmox')) {
    const state = await askMembers(members, stateScript(false), (printed) => readState(printed, new Set()));
    // Proxmox VE 8 is disarmed by stopping the LRMs, and its status then lists their nodes as dead.
    const isStopped = !state.ha.isDisarmed && isHaDisarmed(nodes);
    const stopped = { maintenance: true, online: members.map(({ name }) => name) };
    const guests = state.guests.filter((guest) => guest.state === 'running' || guest.state === 'paused');
    return {
      ha: state.ha.services.length === 0 ? null : isStopped ? stopped : readHaState(proxmoxHaView(state)),
      workloads: listWorkloads(
        guests.map((guest) => ({ ...guest, name: guestName(guest) })),
        [],
      ),
    };
  }
  if (!nodes.some(({ facts }) => facts.running.pacemaker)) return UNKNOWN;
  const view = (await askPacemakerHaOn(members))?.view;
  if (view === undefined) return UNKNOWN;
  // Without our agent nobody lists the guests, so a VM counts as the resource that it is.
  const resources = view.resources.filter(isResourceUp).map((resource) => ({ ...resource, vmid: null }));
  return { ha: readHaState(view), workloads: listWorkloads([], resources) };
}
