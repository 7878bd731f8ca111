/**
 * Decides which faults a failure drill or a cluster shutdown causes on purpose. They become notes, and the status stays calm. As soon
 * as a node, a link or the QDevice fails that the operation has not announced, it explains nothing. Pure.
 */
import { entryOf } from '../faults/catalogue.ts';
import { CHANGING } from '../faults/changes.ts';
import { reportFault } from '../faults/fault.ts';
import { withEffects, worstFirst, type Finding } from '../finding.ts';
import { isDoubleStart, type Reset } from '../harms.ts';
import { describeOperation, type Expectation } from '../observation/operation-mark.ts';
import type { ReportedFacts } from './facts.ts';

const SHUTDOWN_LABELS = { stopping: 'Shutting down', off: 'Shut down', starting: 'Starting' } as const;

/** Both of two nodes have quorum until the isolated one is fenced, and each reports the other as lost (drill/fence-race.ts). */
const isPlannedRace = ({ contest, nodes, operation, quorum }: ReportedFacts): boolean =>
  operation?.expects?.kind === 'node' &&
  contest?.kind === 'split-brain' &&
  nodes.length === 2 &&
  quorum.flags.includes('2Node');

/** Returns the expectation of the running operation, if it covers all that the membership lacks. */
function findExpectation(cluster: ReportedFacts): Expectation | null {
  const { contest, linksDown, nodes, operation, qdeviceAway, quorum, reporter } = cluster;
  const expects = operation?.expects;
  if (expects === undefined || expects.kind === 'shutdown') return expects ?? null;
  if (isPlannedRace(cluster)) return expects;
  const target = expects.kind === 'qdevice' ? null : expects.node;
  const targetId = nodes.find(({ name }) => name === target)?.nodeId;
  const isAnnounced = ({ link, nodes: ends }: (typeof linksDown)[number]): boolean =>
    (expects.kind === 'node' || (expects.kind === 'link' && expects.link === link)) &&
    (target === null || ends.some((nodeId) => nodeId === targetId));
  const isCovered =
    reporter.isLive &&
    quorum.quorate &&
    contest === undefined &&
    nodes.every(({ name, state }) => state !== 'absent' || (expects.kind === 'node' && name === target)) &&
    linksDown.every(isAnnounced) &&
    (!qdeviceAway || expects.kind === 'qdevice');
  return isCovered ? expects : null;
}

function isPlanned(found: Finding, expects: Expectation): boolean {
  const { fault, id, impact, links = [], nodes, resets = [], severity, workloads = [] } = found;
  if (severity === 'info' || id === 'split-brain' || workloads.some(isDoubleStart)) return false;
  if (expects.kind === 'shutdown') return resets.length === 0;
  if (impact === 'data' || entryOf(found).during === 'never') return false;
  switch (expects.kind) {
    case 'link':
      return links.length > 0 && links.every((link) => link === expects.link);
    case 'qdevice':
      return fault === 'witness-no-vote';
    case 'node': {
      const failsOver = workloads.every((own) => own.fate === 'unprotected' || expects.workloads.includes(own.id));
      const isOfNode = nodes.length > 0 && nodes.every((name) => name === expects.node);
      // With two nodes, the finding of a link cannot tell which end has failed.
      const isOfItsLinks = links.length > 0 && (nodes.length === 0 || nodes.includes(expects.node));
      return failsOver && (isOfNode || isOfItsLinks || workloads.length > 0);
    }
  }
}

/** Replaces the planned faults of each check by one note, so that the check neither fails nor passes. */
export function excusePlannedFaults(findings: readonly Finding[], cluster: ReportedFacts): readonly Finding[] {
  const expects = findExpectation(cluster);
  if (expects === null) return findings;
  const isExcused = (found: Finding): boolean =>
    isPlannedRace(cluster)
      ? found.severity !== 'info' && !found.workloads?.some(isDoubleStart)
      : isPlanned(found, expects);
  const planned = findings.filter((found) => withEffects(found).every(isExcused));
  const notes = [...Map.groupBy(worstFirst(planned), ({ check = CHANGING.check }) => check)].map(([check, same]) => {
    const message = expects.kind === 'shutdown' ? expects.message : `Expected during the drill: ${same[0]?.lead}`;
    return { ...reportFault(CHANGING, { message, severity: 'info', impact: 'off' }), check };
  });
  return [...findings.filter((found) => !planned.includes(found)), ...notes];
}

/** Returns the label and the sentence of a calm status, or null if the operation does not explain the state of the cluster. */
export function describePlannedState(cluster: ReportedFacts, faults: readonly Finding[], reset: Reset | null) {
  const { operation } = cluster;
  const expects = findExpectation(cluster);
  const isResetPlanned = reset?.nodes.every((name) => expects?.kind === 'node' && name === expects.node) ?? true;
  if (operation === undefined || expects === null || faults.length > 0 || !isResetPlanned) return null;
  if (expects.kind !== 'shutdown') return { label: 'Failure drill', sentence: describeOperation(operation) };
  const owner = operation.isOwn ? '' : ` The shutdown was started by ${operation.author}.`;
  return { label: SHUTDOWN_LABELS[expects.phase], sentence: `${expects.message}${owner}` };
}
