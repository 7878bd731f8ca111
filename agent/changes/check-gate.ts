/** Probes the first two checks for health/change-gate.ts from one node, without SSH and in a limited time. */
import { VersionMismatch } from '../core/agent-version.ts';
import { listedNodes } from '../core/engine/settings.ts';
import { nameOfMember, type EngineStatus } from '../core/engine/engine.ts';
import { reportProbed, whyChangeRefused, type ChangeStage } from '../core/health/change-gate.ts';
import type { Finding } from '../core/health/finding.ts';
import { whyOperationRefuses } from '../core/health/observation/operation-mark.ts';
import { readMarkedOperation } from '../node/marked-operation.ts';
import type { Node } from '../node/node.ts';
import { engineStatus } from '../node/wait-for.ts';
import { withinOr } from '../os/wait.ts';
import { askAll, proofOf, proofWithoutKey } from '../rollout/news/exchange.ts';
import { keepOnline, listOtherAgents } from '../rollout/other-agents.ts';
import { isOpen } from '../core/rollout/record.ts';
import { allFacts, lastRollout } from '../rollout/store.ts';
import { HEALTH, type HealthAnswer } from './edit-conf/health/local-health.ts';
import { askQuestion } from './edit-conf/tree-questions.ts';

const LOCAL_ANSWER_MS = 10_000;
const OFFLINE_ANSWER_MS = 1_500;
/** A node that was still synchronizing may miss a question, so it gets several. */
const QUESTION_MS = [3_000, 7_000];

/** Rejects when the local pmxcfs hangs. Anything that reads /etc/pve would hang with it. */
export async function checkLocalFileSystem(node: Node): Promise<void> {
  const status = node.tree.status().catch(() => null);
  if ((await withinOr(status, LOCAL_ANSWER_MS, 'late')) !== 'late') return;
  const faults = [describeSilentNode(node, node.hostname)];
  throwIfRefused(whyChangeRefused({ quoratePartitions: [], faults }, 'start'));
}

/** Rejects while an online node has the agent of another release. */
export async function checkVersions(node: Node): Promise<void> {
  // The change has its own refusal for a /etc/pve that does not answer.
  const listed = await withinOr(
    listOtherAgents(node.tree).catch(() => []),
    LOCAL_ANSWER_MS,
    [],
  );
  const others = listed.length === 0 ? [] : keepOnline(listed, (await engineStatus(node))?.members ?? []);
  if (others.length > 0) throw new VersionMismatch(others);
}

/**
 * Rejects while an app runs a drill or a shutdown. Its other operations take the cluster's lock or a rollout, and may run pvecm
 * themselves.
 */
export async function checkPlannedFaults(): Promise<void> {
  const mark = await readMarkedOperation();
  if (mark?.expects !== undefined && mark.admitsRepair !== true) throwIfRefused(whyOperationRefuses(mark));
}

/** Rejects when the cluster cannot carry a change. Only a `start` writes to /etc/pve for that. */
export async function checkGate(node: Node, stage: ChangeStage): Promise<void> {
  const status = await engineStatus(node);
  // The change has its own refusal for a node without quorum, or restores quorum itself.
  if (status === null || status.state.kind === 'down' || !status.quorum.quorate) return;
  const quoratePartitions = await findQuoratePartitions(node, status);
  const faults = stage === 'start' && quoratePartitions.length < 2 ? await findSilentNodes(node) : [];
  throwIfRefused(whyChangeRefused({ quoratePartitions, faults }, stage));
}

function throwIfRefused(refusal: string | null): void {
  if (refusal !== null) throw new Error(refusal);
}

const listOnline = (status: EngineStatus | null): EngineStatus['members'] =>
  status?.members.filter(({ state }) => state === 'member') ?? [];

/** A node answers the question for news only while it has quorum, except to say that it has none. */
async function findQuoratePartitions(node: Node, { localNode, members }: EngineStatus): Promise<string[][]> {
  const conf = node.files.readConf();
  const offline = members.filter(({ state }) => state === 'absent');
  if (conf === null || offline.length === 0) return [];
  const key = node.files.readAuthkey();
  const proof = key === null ? proofWithoutKey(listedNodes(conf).clusterName) : proofOf(Buffer.from(key, 'base64'));
  const addresses = offline.map((member) => member.addresses.map(({ address }) => address));
  const answers = await askAll(addresses, { nodeId: localNode, name: node.hostname }, proof, OFFLINE_ANSWER_MS);
  // The partitions may have merged meanwhile.
  const online = listOnline(node.engine.status()).map(nameOfMember);
  const others = answers.flatMap(({ from, kind }) => (kind === 'fruitless' || online.includes(from) ? [] : from));
  return others.length === 0 ? [] : [online, others];
}

/** Asks every online node a question through /etc/pve. Its answer proves that it can read and write there. */
async function findSilentNodes(node: Node): Promise<Finding[]> {
  const { engine, files, tree } = node;
  const isWritable = async (): Promise<boolean> => (await tree.status())?.writability.kind === 'writable';
  if (!(await isWritable()) || isOpen(await lastRollout(tree))) return [];
  const facts = await allFacts(tree);
  const answers = new Map<number, HealthAnswer>();
  const listSilent = (): EngineStatus['members'] =>
    listOnline(engine.status()).filter(
      ({ nodeId }) => facts.get(nodeId)?.answersHealth === true && !answers.has(nodeId),
    );
  const isAwaited = (id: number): boolean => listSilent().some(({ nodeId }) => nodeId === id);
  for (const withinMs of QUESTION_MS) {
    const nodeIds = listSilent().map(({ nodeId }) => nodeId);
    const question = { expected: files.readConf() ?? '' };
    const asked = askQuestion(node, HEALTH, question, { answers, isAwaited, nodeIds, withinMs }).then(
      () => 'asked',
      () => 'refused',
    );
    // A refused write says nothing about the other nodes, and the change will report it.
    if ((await withinOr(asked, withinMs + 1_000, 'late')) === 'refused') return [];
  }
  const silent = (await isWritable()) ? listSilent() : [];
  // A write waits for a majority of the nodes, so the local node cannot answer while too many others hang.
  const others = silent.filter(({ local }) => !local);
  return (others.length > 0 ? others : silent).map((member) => describeSilentNode(node, nameOfMember(member)));
}

function describeSilentNode({ services }: Node, name: string): Finding {
  const remedy = `Run "pvecm status" there to see the cause. If it names none, run "${services.command('restart', 'pmxcfs')}".`;
  return reportProbed(name, true, 'pmxcfs has not responded for 10 s.', remedy);
}
