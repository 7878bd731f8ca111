/** Shared by the commands of pvecm: the node they act on, their output, and the parsing of numbers. */
import { InvalidArgumentError, Option } from 'commander';
import { readOpenSummaries } from '../changes/set-aside/record.ts';
import type { SetAsideSummary } from '../core/health/set-aside.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import type { NodeLayout } from '../os/layout.ts';
import { withinOr } from '../os/wait.ts';
import { guestsWaiting } from '../guests/power/boot-starts.ts';
import { NodeEngine } from '../node/node-engine.ts';
import type { Node } from '../node/node.ts';
import { throwIfCancelled, type Watcher } from '../core/procedure.ts';
import { readLeftCluster, removedWords, WAYS_ON } from '../node/left-cluster/left-cluster.ts';
import { openTrial } from '../rollout/trial-disk.ts';
import { thisNode } from '../node/this-node.ts';
import { nodeInspector } from '../inspect/inspect-node.ts';
import { quorateWithTree } from '../pmxcfs/quorate.ts';
import { unusedDatabase } from '../migrations/move-database.ts';
import type { NodeFinding } from '../core/health/node/fault.ts';
import { healthProblemOf, type HealthProblem } from '../core/health/node/reported.ts';
import { explainStoreFaults, type StoreFault } from '../core/health/node/store-fault.ts';
import { presentStatus } from '../inspect/present-status.ts';
import { waysOut } from '../inspect/ways-out.ts';
import { TreeClient } from '../node/tree/tree-client.ts';
import { notSupervised } from '../rpc/report.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import { healthProblemWords } from './pvecm-output.ts';
import { complain, print } from './terminal.ts';

/** How long a command waits for the engine's first answer. */
export const ANSWER_MS = 3_000;

/** A command that needs the engine waits so long for one that is starting, or that runs and is silent. */
const SLOW_ENGINE_MS = 20_000;

/** This node is in no cluster, or the command line is wrong. */
export const EXIT_USAGE = 2;

export interface PvecmContext extends AsyncDisposable {
  readonly node: Node;
  /** Rejects with a sentence when this node is in no cluster or its engine does not run. */
  clusterStatus(): Promise<EngineStatus>;
  /** Resolves even while the engine does not run. Rejects when this node is in no cluster. */
  look(): Promise<NodeState>;
  /** Prints the steps of a procedure to standard error; with --json only failed ones. */
  watcher(options: JsonOption): Watcher;
  /** The exit code; 0 unless a command sets another one. */
  exitCode: number;
}

export interface NodeState {
  readonly status: EngineStatus;
  /** Null when pmxcfs does not answer. */
  readonly tree: FileSystemStatus | null;
  readonly findings: readonly NodeFinding[];
  /** The summary of `findings`. */
  readonly trouble: HealthProblem | null;
  /** A second database of the tree (migrations/move-database.ts), or null. */
  readonly unusedDatabase: string | null;
  /** Why guests of this node have not started, or null. */
  readonly guestsWaiting: string | null;
  /** Sentences on how a node without quorum gets out of that. */
  readonly waysOut: readonly string[];
  /** The merges whose discarded changes are not dismissed. Missing when /etc/pve cannot be read. */
  readonly setAside?: readonly SetAsideSummary[];
}

/** The reason why an engine is down. */
export const downError = ({ status, trouble, waysOut: ways }: NodeState): Error =>
  new Error(
    [
      `this node is not an active cluster member: ${trouble === null ? reasonIn(status) : healthProblemWords(trouble)}`,
      ...ways,
    ].join('\n'),
  );

const listBlockingFaults = (tree: FileSystemStatus | null): readonly StoreFault[] =>
  tree?.stores?.hasQuorum === true ? tree.stores.faults : [];

export function withoutQuorumWords({ tree, trouble, waysOut: ways }: NodeState): string {
  const faults = listBlockingFaults(tree);
  if (faults.length > 0) return `/etc/pve is read-only on this node. ${explainStoreFaults(faults)}`;
  return [`this node has no quorum${trouble === null ? '.' : `: ${healthProblemWords(trouble)}`}`, ...ways].join('\n');
}

const reasonIn = ({ state }: EngineStatus): string =>
  'reason' in state ? state.reason : 'a new membership is forming';

export function openContext(layout: NodeLayout, signal: AbortSignal): PvecmContext {
  const engine = new NodeEngine(layout);
  const tree = new TreeClient(layout);
  const node = thisNode(layout, engine, tree, { onTrial: () => openTrial(layout) });
  const engineStatus = async (): Promise<EngineStatus> => {
    const status = await engine.settled(ANSWER_MS);
    const left = readLeftCluster(layout);
    if (left?.state === 'removed') throw new NotInCluster(`${removedWords(left)}. ${WAYS_ON}`);
    if (left !== null)
      throw new NotInCluster(
        `this node is leaving the cluster ${left.clusterName}. If the operation does not finish, run "pvecm leave" to make the node standalone.`,
      );
    if (status === null && node.files.readConf() !== null)
      throw new NotInCluster(
        'this node is not in a cluster: its corosync.conf is the example file from the corosync package. Create or join a cluster first.',
      );
    if (status === null) throw new NotInCluster();
    return status;
  };
  const look = async (): Promise<NodeState> => {
    const first = await engineStatus();
    const [fileSystem, services] = await Promise.all([
      withinOr(tree.status(), ANSWER_MS, null),
      node.services.list().catch(notSupervised),
    ]);
    // A slow engine may have answered meanwhile.
    const status = engine.status() ?? first;
    const findings = await nodeInspector(layout, node)({ status, services, fileSystem });
    const trouble = healthProblemOf(findings);
    const present = quorateWithTree(presentStatus(status, trouble), fileSystem);
    const summaries = fileSystem === null ? null : readOpenSummaries(tree).catch(() => null);
    const setAside = summaries && (await withinOr(summaries, ANSWER_MS, null));
    return {
      ...(setAside !== null && { setAside }),
      status: present,
      tree: fileSystem,
      findings,
      trouble,
      unusedDatabase: unusedDatabase(layout),
      guestsWaiting: guestsWaiting(layout, present),
      // A ring that has its votes is not helped by removing nodes or by leaving it.
      waysOut: listBlockingFaults(fileSystem).length > 0 ? [] : await waysOut(node, present, findings),
    };
  };
  return {
    node,
    look,
    clusterStatus: async () => {
      const status = await engineStatus();
      if (status.state.kind !== 'down') return status;
      for (const end = node.clock.monotonic() + SLOW_ENGINE_MS; ; await node.clock.sleep(100)) {
        const seen = await look();
        if (seen.status.state.kind !== 'down') return seen.status;
        const isSlow = seen.findings.some(({ id }) => id === 'starting' || id === 'silent');
        throwIfCancelled(signal);
        if (!isSlow || node.clock.monotonic() >= end) throw downError(seen);
      }
    },
    watcher: ({ json = false }) => ({
      signal,
      onStep: (step) => {
        if (json && step.state !== 'failed') return;
        if (step.state === 'running' && step.output.length === 0) complain(`${step.title} ...\n`);
        if (step.state === 'done') for (const text of step.output) complain(`  ${text}\n`);
      },
    }),
    exitCode: 0,
    [Symbol.asyncDispose]: async () => {
      tree.close();
      await engine.close();
    },
  };
}

export class NotInCluster extends Error {
  constructor(why = 'this node is not in a cluster: there is no corosync.conf. Create or join a cluster first.') {
    super(why);
  }
}

export interface JsonOption {
  readonly json?: boolean;
}
export const jsonOption = new Option('--json', 'print the result as JSON');

/** Prints `value` with --json, else `text`. */
export const answer = ({ json = false }: JsonOption, value: unknown, text: string): void =>
  print(json ? `${JSON.stringify(value)}\n` : text);

/** Reads an option or argument that is a whole number. */
export function wholeNumberFrom(least: number, most = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    // Number() alone would also read 0x10, 1e3 and 10.000, the last one as 10.
    const value = Number(text);
    if (/^-?\d+$/.test(text.trim()) && value >= least && value <= most) return value;
    const to = most === Number.MAX_SAFE_INTEGER ? '' : ` to ${most}`;
    throw new InvalidArgumentError(`It must be a whole number from ${least}${to}.`);
  };
}
