/** A health check: the assessment of a cluster whose observations also have the facts that are collected on demand. Pure. */
import { listed } from '../../conf/named-node.ts';
import { lowerFirst, withFullStop } from '../../typography.ts';
import { assessCluster, type ObservedCluster } from '../cluster/assess.ts';
import type { ObservedHost } from '../cluster/identify.ts';
import { entryOf } from '../faults/catalogue.ts';
import { worstFirst, type Finding } from '../finding.ts';
import type { Observation } from '../observation/observation.ts';
import { listUnchecked, type Unchecked } from './unchecked.ts';

export interface ExaminedNode {
  /** The id of its host in the assessed cluster. */
  readonly id: string;
  readonly name: string;
  readonly observation: Observation;
}

interface SilentNode {
  readonly name: string;
  readonly reason: string;
}

export interface Checkup {
  /** `incomplete`: nothing was found, but a node did not answer. Notes do not count. */
  readonly verdict: 'healthy' | 'incomplete' | 'warning' | 'error';
  /** The worst first. */
  readonly findings: readonly Finding[];
  /** The names of the nodes that answered. */
  readonly examined: readonly string[];
  readonly silent: readonly SilentNode[];
  readonly unchecked: readonly Unchecked[];
}

/** Assesses the cluster again, with the observations of the examined nodes in place of the live ones. */
export function checkUp(
  cluster: ObservedCluster<ObservedHost>,
  nodes: readonly (ExaminedNode | SilentNode)[],
): Checkup {
  const examined = nodes.filter((node) => 'observation' in node);
  const silent = nodes.filter((node) => 'reason' in node);
  const hosts = cluster.hosts.map((host) => ({ ...host, ...examined.find(({ id }) => id === host.id) }));
  const found = assessCluster({ ...cluster, hosts })?.allFindings ?? [];
  const checkup = {
    verdict: silent.length > 0 ? 'incomplete' : 'healthy',
    findings: [],
    examined: examined.map(({ name }) => name),
    silent,
    unchecked: examined.flatMap(({ name, observation }) => listUnchecked(name, observation)),
  } as const;
  // `silent` says what these two say.
  return withFindings<Checkup>(
    checkup,
    found.filter(({ id }) => id !== 'unseen' && id !== 'unreachable').map(withNode),
  );
}

export function withFindings<Made extends Checkup>(checkup: Made, more: readonly Finding[]): Made {
  const added = more.filter(({ message }) => !checkup.findings.some((found) => found.message === message));
  const findings = worstFirst([...checkup.findings, ...added]);
  const worst = findings[0]?.severity ?? 'info';
  return { ...checkup, findings, verdict: worst === 'info' ? checkup.verdict : worst };
}

/** The findings that count until the next health check, because the observer who has `live` cannot see them. */
export function listNews({ findings }: Pick<Checkup, 'findings'>, live: readonly Finding[]): Finding[] {
  const keyOf = ({ id, nodes }: Finding): string => `${id} ${nodes.join()}`;
  const seen = new Set(live.map(keyOf));
  return findings.filter((found) => entryOf(found).healthCheck !== undefined && !seen.has(keyOf(found)));
}

/** A node words its own findings for a reader who knows which node it is. Their evidence is its report. */
function withNode(found: Finding): Finding {
  const { detail, evidence, isFromNode, nodes, summary } = found;
  const [node] = nodes;
  if (summary === undefined || node === undefined) return found;
  const lead = isFromNode === true && detail === undefined ? `On ${node}, ${lowerFirst(found.lead)}` : found.lead;
  return {
    ...found,
    lead,
    message: detail === undefined ? lead : `${lead} ${detail}`,
    evidence: evidence.length > 0 ? evidence : [{ node, text: `It reports: ${summary}.` }],
  };
}

/** `1 error, 2 warnings, 1 note`, or `No warning`. */
export function verdictWords({ findings }: Pick<Checkup, 'findings'>): string {
  const counted = (severity: Finding['severity'], word: string): string[] => {
    const { length } = findings.filter((one) => one.severity === severity);
    return length === 0 ? [] : [`${length} ${word}${length === 1 ? '' : 's'}`];
  };
  const faults = [...counted('error', 'error'), ...counted('warning', 'warning')];
  return [...(faults.length === 0 ? ['No warnings'] : faults), ...counted('info', 'note')].join(', ');
}

/** A sentence for each node that did not answer, and for each check that could not be made. */
export function uncheckedWords({ silent, unchecked }: Pick<Checkup, 'silent' | 'unchecked'>): string[] {
  const same = [...Map.groupBy(unchecked, ({ check, reason }) => `${check} ${reason}`).values()];
  return [
    ...silent.map(({ name, reason }) => withFullStop(`All checks on ${name}: ${reason}`)),
    ...same.flatMap(([first, ...more]) => {
      if (first === undefined) return [];
      return withFullStop(`On ${listed([first, ...more].map(({ node }) => node))}, ${first.check}: ${first.reason}`);
    }),
  ];
}
