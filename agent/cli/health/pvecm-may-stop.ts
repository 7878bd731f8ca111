/** `pvecm may-stop`: tells whether some nodes may be switched off now, and what would stop with them. */
import type { Command } from 'commander';
import { CEPH_SCRIPT_MS } from '../../core/ceph/script.ts';
import { nodeNamed } from '../../core/conf/named-node.ts';
import { answerText } from '../../core/may-stop/answer-text.ts';
import { mayStop } from '../../core/may-stop/may-stop.ts';
import {
  describeScene,
  forecastLoss,
  reportForecast,
  toNodeLoss,
  type Simulation,
} from '../../core/health/forecast/forecast.ts';
import { shutdownOf } from '../../core/health/forecast/membership.ts';
import { assessCluster } from '../../core/health/cluster/assess.ts';
import type { Facts } from '../../core/health/cluster/facts.ts';
import { reconcileStandby } from '../../core/health/cluster/standby.ts';
import { failureScript, readFailureSimulation } from '../../core/pacemaker/simulate-failure.ts';
import { messageOf } from '../../core/result.ts';
import { visibleText } from '../../core/visible-text.ts';
import {
  answer,
  downError,
  EXIT_USAGE,
  jsonOption,
  type JsonOption,
  type PvecmContext,
  type NodeState,
} from '../pvecm-context.ts';
import { complain } from '../terminal.ts';
import type { EngineStatus, MemberStatus } from '../../core/engine/engine.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { ownStorages } from '../../core/guests/storages/own-storages.ts';
import { settingsOf } from '../../guests/reports/report-guests.ts';
import { nodeLayout } from '../../os/layout.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { MembershipControl } from '../../core/pmxcfs/control.ts';
import { failureOf, runProgram } from '../../os/run-program.ts';
import { publishedBy } from '../../guests/reports/published-guests.ts';
import { stopFacts, type ListedGuest } from '../../core/may-stop/collect.ts';
import type { StopFacts } from '../../core/may-stop/facts.ts';
import { askWork, type NodeWork } from '../../core/may-stop/gates/list.ts';
import { Peers, Unreachable } from '../../node/peers/peers.ts';
import { measuredByPmxcfs } from '../../core/may-stop/measured.ts';
import { changeUnderWay } from '../../rollout/store.ts';
import { readMarkedOperation } from '../../node/marked-operation.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { readStandby } from '../../node/standby.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { armedWatchdog } from '../../pacemaker/fencing/own-sbd.ts';
import { printedAnswer } from './printed-findings.ts';
import { observeNodes } from './observe-nodes.ts';
import { ownFacts, ownVerdict } from './own-facts.ts';

export function addMayStopCommand(program: Command, context: PvecmContext): void {
  program
    .command('may-stop <node...>')
    .description('check whether nodes can be shut down safely, and show which guests and services would stop')
    .addOption(jsonOption)
    .action(async (wanted: string[], options: JsonOption) => {
      try {
        await pollStores();
        const state = await context.look();
        if (state.status.state.kind !== 'operational') throw downError(state);
        const stopping = [...new Set(wanted.map((name) => findMember(state.status, name)))];
        const works = await Promise.all(stopping.map((member) => readWork(context.node, state.status, member)));
        const said = mayStop(...(await readStopFacts(context.node, state, stopping, works)));
        const nodes = stopping.map((member) => ({ node: nameOf(member), nodeId: member.nodeId }));
        answer(options, { ...nodes[0], nodes, ...printedAnswer(said) }, visibleText(answerText(said)));
        if (said.answer === 'no') context.exitCode = 1;
      } catch (error) {
        complain(`pvecm: ${messageOf(error)}\n`);
        context.exitCode = EXIT_USAGE;
      }
    });
}

const nameOf = ({ name, nodeId }: MemberStatus): string => name ?? `node ${nodeId}`;

function findMember({ members }: EngineStatus, name: string): MemberStatus {
  const found = nodeNamed(members, name);
  if (!found.ok) throw new Error(found.error);
  return found.value;
}

const POLL_MS = 10_000;

/** By itself, pmxcfs takes up to 16 s to notice that another one is frozen. If this one does not respond, the status says so. */
async function pollStores(): Promise<void> {
  const client = await connectSocket<Required<MembershipControl>>(nodeLayout().fileSystemSocket, {}, POLL_MS).catch(
    () => null,
  );
  await client?.remote.pollStores().catch(() => undefined);
  client?.close();
}

/**
 * Reads on a node what `pvecm may-stop` needs beside the facts of the cluster. Changes nothing.
 * Rejects while this node's /etc/pve does not answer, because it has the guests and the open changes.
 */
export async function readStopFacts(
  node: Node,
  state: NodeState,
  stopping: readonly MemberStatus[],
  works: readonly (NodeWork | undefined)[] = [],
): Promise<StopFacts[]> {
  const { tree } = node;
  const nodeIds = stopping.map(({ nodeId }) => nodeId);
  const [rrd, guests, underWay, standby, { health: verdict }, operation] = await Promise.all([
    readOrNull(tree, '.rrd'),
    Promise.all(stopping.map((member) => guestsOn(tree, nameOf(member)))),
    changeUnderWay(tree),
    readStandby(tree),
    ownVerdict(node, state),
    readMarkedOperation(),
  ]);
  const simulating = simulateShutdown(ownFacts(node, state, underWay), nodeIds);
  const status = (await simulating.catch(() => null))?.status ?? null;
  const drained = reconcileStandby(standby, status, underWay !== null);
  const own = ownFacts(node, state, underWay, drained, await armedWatchdog());
  const facts = operation === null ? own : { ...own, cluster: { ...own.cluster, operation } };
  const details = {
    ...measuredByPmxcfs(rrd ?? ''),
    pacemaker: await simulating
      .then((simulation) => simulation && forecastResources(node, state, facts, nodeIds, simulation))
      .catch(messageOf),
    ownStorages: {},
  };
  return nodeIds.map((nodeId, index) =>
    stopFacts(
      { cluster: facts.cluster, verdict, guests: guests.flat(), details: { ...details, work: works[index] } },
      nodeId,
      'off',
      nodeIds.filter((other) => other !== nodeId),
    ),
  );
}

/** Asks the nodes through SSH, which needs nothing of their agents. Never rejects. */
async function readWork(
  node: Node,
  { localNode, members }: EngineStatus,
  wanted: MemberStatus,
): Promise<NodeWork | undefined> {
  // The nodes of a lab without root have no SSH between them.
  if (node.ssh === null) return undefined;
  const limit = { timeoutMs: CEPH_SCRIPT_MS };
  const nodes = members.map((member) => ({
    name: nameOf(member),
    isInRing: member.state === 'member',
    shell: async (script: string): Promise<string> => {
      if (member.nodeId === localNode) return runProgram('sh', ['-c', script], { ...limit, cwd: '/' });
      const ran = await new Peers(node).run(nameOf(member), script, limit).catch((error: unknown) => {
        throw error instanceof Unreachable ? new Error(error.reason) : error;
      });
      if (ran.code !== 0) throw failureOf('ssh', ran);
      return ran.stdout;
    },
  }));
  return askWork(nodes, nameOf(wanted), { isProxmox: false });
}

async function guestsOn(tree: TreeAccess, node: string): Promise<ListedGuest[]> {
  const [files, published, storages] = await Promise.all([
    guestFiles(tree, node),
    publishedBy(tree, node),
    storagesOf(tree),
  ]);
  return files.map((file) => {
    const { conf, kind, vmid } = file;
    const { memory: startedMemory, state = 'off' } = published.guests[vmid] ?? {};
    return {
      ...settingsOf(file),
      vmid,
      kind,
      node,
      state,
      startedMemory,
      ownStorages: ownStorages(conf, kind, storages),
    };
  });
}

/** Null where no Pacemaker runs. */
async function simulateShutdown({ cluster }: Facts, nodeIds: readonly number[]): Promise<Simulation | null> {
  const script = failureScript(toNodeLoss(cluster, shutdownOf(nodeIds)));
  return readFailureSimulation(await runProgram('sh', ['-c', script]));
}

/** Only the other nodes know whether they have what a resource needs, so they are asked too. */
async function forecastResources(
  node: Node,
  state: NodeState,
  own: Facts,
  nodeIds: readonly number[],
  simulation: Simulation,
) {
  const needsEvidence = simulation.transition.actions.length > 0;
  const observed = needsEvidence ? assessCluster(await observeNodes(node, state, false)) : null;
  const scene = describeScene(observed?.facts ?? own);
  return reportForecast(scene, forecastLoss(scene, shutdownOf(nodeIds), simulation)).effects;
}
