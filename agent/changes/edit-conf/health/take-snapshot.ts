/** Takes a snapshot of the whole cluster from one node, in a limited time and also without quorum. */
import { versionOf } from '../../../core/conf/read-model.ts';
import { nameOfMember, type EngineStatus, type MemberStatus } from '../../../core/engine/engine.ts';
import { allPublished } from '../../../guests/reports/published-guests.ts';
import { readMembership, type ClusterSnapshot, type NodeSnapshot } from '../../../core/health/baseline/snapshot.ts';
import { listWorkloads } from '../../../core/health/baseline/workloads.ts';
import type { Node } from '../../../node/node.ts';
import type { Clock } from '../../../core/procedure.ts';
import { allFacts } from '../../../rollout/store.ts';
import { askQuestion } from '../tree-questions.ts';
import { HEALTH, NO_HA, readHa, type HealthAnswer } from './local-health.ts';

export type HealthPorts = Pick<Node, 'clock' | 'tree'> & { readonly engine: Pick<Node['engine'], 'status'> };

/** `expected`: the corosync.conf that every node should run. */
export async function takeSnapshot(ports: HealthPorts, expected: string, withinMs: number): Promise<ClusterSnapshot> {
  const { clock, engine, tree } = ports;
  const facts = await allFacts(tree);
  const canAnswer = (nodeId: number): boolean => facts.get(nodeId)?.answersHealth === true;
  const onlineIds = (): number[] => listOnline(engine.status()).map(({ nodeId }) => nodeId);
  const nodeIds = onlineIds().filter(canAnswer);
  const isWritable = async (): Promise<boolean> => (await tree.status())?.writability.kind === 'writable';
  const answers = new Map<number, HealthAnswer>();
  if (await isWritable()) {
    const isAwaited = (nodeId: number): boolean => onlineIds().includes(nodeId);
    const asked = askQuestion(ports, HEALTH, { expected }, { nodeIds, withinMs, answers, isAwaited });
    await settleWithin(clock, withinMs, asked);
  }
  const status = engine.status();
  if (status === null) return { nodes: [], ha: null, workloads: null };
  const writable = await isWritable();
  const version = versionOf(expected) ?? 0;
  const isStalled = writable && nodeIds.length > 0 && answers.size === 0;
  const nodes = status.members.flatMap((member): NodeSnapshot | [] => {
    if (member.state !== 'member' && !member.local) return [];
    const answer = answers.get(member.nodeId);
    if (answer !== undefined) return answer.node;
    // Others have answered, so this node is not responding.
    if (answers.size > 0 && nodeIds.includes(member.nodeId)) return [];
    const seen = inferNode(status, member);
    // A node that answers no questions publishes the version that it runs.
    const running = writable && !canAnswer(member.nodeId) ? (facts.get(member.nodeId)?.running ?? version) : version;
    const rejected =
      running === version ? [] : [`the cluster engine is running version ${running} instead of ${version}`];
    return { ...seen, rejected, writable: writable ? null : false, tokenSeen: isStalled ? false : null };
  });
  const { ha, resources } =
    answers.size > 0
      ? ([...answers.values()].find((answer) => answer.ha !== null) ?? NO_HA)
      : ((await settleWithin(clock, LOCAL_HA_MS, readHa(status))) ?? NO_HA);
  return { nodes, ha, workloads: [...(await listGuests(ports, status)), ...(resources ?? [])] };
}

const LOCAL_HA_MS = 2_000;

const listOnline = (status: EngineStatus | null): MemberStatus[] =>
  status === null || status.state.kind === 'down' ? [] : status.members.filter(({ state }) => state === 'member');

/** All members of a ring share its membership and quorum. */
function inferNode(
  status: EngineStatus,
  member: MemberStatus,
): Omit<NodeSnapshot, 'rejected' | 'tokenSeen' | 'writable'> {
  const links = member.local ? status.links : [];
  const membership = readMembership({ ...status, localNode: member.nodeId, links });
  return { ...membership, name: nameOfMember(member), services: [] };
}

async function listGuests({ tree }: HealthPorts, status: EngineStatus): Promise<ReturnType<typeof listWorkloads>> {
  const online = listOnline(status).map(nameOfMember);
  const guests = [...(await allPublished(tree))].flatMap(([node, report]) =>
    Object.entries(online.includes(node) ? report.guests : {})
      .filter(([, { state }]) => state === 'running')
      .map(([vmid]) => ({ vmid: Number(vmid), name: `Guest ${vmid}`, node })),
  );
  return listWorkloads(guests, []);
}

/** Null when the work fails or takes longer. It goes on then. */
async function settleWithin<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | null> {
  const done = new AbortController();
  try {
    return await Promise.race([work.catch(() => null), clock.sleep(ms, done.signal).then(() => null)]);
  } finally {
    done.abort();
  }
}
