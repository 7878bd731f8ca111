/** `ringmaster may-stop`: the forecast for a shutdown of some nodes. It changes nothing. */
import { nodeNamed } from '../../agent/core/conf/named-node.ts';
import { findingText } from '../../agent/core/health/finding.ts';
import { answerText } from '../../agent/core/may-stop/answer-text.ts';
import { stopFacts } from '../../agent/core/may-stop/collect.ts';
import type { StopEnding } from '../../agent/core/may-stop/facts.ts';
import { mayStop, type StopAnswer } from '../../agent/core/may-stop/may-stop.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { ClusterMember } from '../host/api.ts';
import type { Client } from './back-end.ts';
import type { LoginOptions } from './options.ts';
import { EXIT, print, printJson } from './output.ts';
import { Session } from './session.ts';

interface MayStopOptions extends LoginOptions {
  readonly target?: readonly string[];
  readonly reboot?: boolean;
  readonly powerOff?: boolean;
  readonly json?: boolean;
}

const EXIT_CODES = { yes: EXIT.ok, 'yes-but': EXIT.warning, no: EXIT.critical } as const;

const NEEDS_ROOT =
  'The votes allow it, but a monitoring key cannot ask whether the workloads can move, or whether a backup or a storage needs the node. Log in as root for that.';

export const checkMayStop = (nodes: readonly string[], options: MayStopOptions): Promise<void> =>
  answer(nodes, options).catch((error: unknown) => {
    const headline = `Unknown: ${messageOf(error)}`;
    if (options.json === true) printJson({ answer: 'unknown', headline, findings: [] });
    else print(`${headline}\n`);
    process.exitCode = EXIT.unknown;
  });

async function answer(wanted: readonly string[], options: MayStopOptions): Promise<void> {
  const session = new Session(options.target ?? wanted, options);
  try {
    await session.connect();
    const { cluster } = session.requireCluster();
    const nameOf = (node: string): string => (options.target === undefined && session.findNodeName(node)) || node;
    const findNode = (node: string): ClusterMember => {
      const found = nodeNamed(cluster.members, nameOf(node));
      if (!found.ok) throw new Error(found.error);
      return found.value;
    };
    const members = [...new Set(wanted.map(findNode))];
    await session.examine();
    const nodeIds = members.map(({ nodeId }) => nodeId);
    const ending = options.reboot === true ? 'reboot' : options.powerOff === true ? 'power-off' : 'either';
    const said = await session.inTime(askMayStop(session, cluster.id, nodeIds, ending));
    const { gaps, isComplete } = session.requireCluster();
    if (!isComplete && said.answer !== 'no') throw new Error(gaps.join(' '));
    if (cluster.capabilities.isMonitored === true && said.answer !== 'no') throw new Error(NEEDS_ROOT);
    if (options.json === true) {
      const findings = said.findings.map((one) => ({ id: one.id, severity: one.severity, text: findingText(one) }));
      const nodes = members.map(({ name }) => name);
      printJson({ answer: said.answer, headline: said.headline, cluster: cluster.name, nodes, findings });
    } else print(answerText(said));
    process.exitCode = EXIT_CODES[said.answer];
  } finally {
    session.close();
  }
}

export async function askMayStop(
  client: Client,
  clusterId: string,
  nodeIds: readonly number[],
  ending: StopEnding = 'either',
): Promise<StopAnswer> {
  const readCluster = () => client.snapshot().clusters.find(({ id }) => id === clusterId);
  const othersOf = (nodeId: number): number[] => nodeIds.filter((other) => other !== nodeId);
  // Without quorum the guests may be unknown, and the answer says so.
  const isMonitored = readCluster()?.capabilities.isMonitored === true;
  const [listed, details] = isMonitored
    ? [null, []]
    : await Promise.all([
        readCluster()?.capabilities.listGuests === true
          ? client.api.guests(clusterId).catch(() => null)
          : { guests: [] },
        Promise.all(nodeIds.map((nodeId) => client.api.askBeforeStop(clusterId, nodeId, othersOf(nodeId)))),
      ]);
  const cluster = readCluster();
  if (cluster === undefined) throw new Error('This cluster no longer exists.');
  const known = { cluster: cluster.facts, verdict: cluster.health, guests: listed?.guests ?? null };
  return mayStop(
    ...nodeIds.map((nodeId, at) => ({
      ...stopFacts({ ...known, details: details[at] ?? null }, nodeId, 'off', othersOf(nodeId)),
      ending,
    })),
  );
}
