/** A check-up: the findings of the live view, and those for which every node has to be examined. */
import { listed } from '../../conf/named-node.ts';
import { withEntry } from '../faults/catalogue.ts';
import { applyRules, worstFirst, type Finding } from '../finding.ts';
import type { CheckupFacts, SilentNode, Unchecked } from './facts.ts';
import { FENCING_RULES } from './fencing-rules.ts';
import { FILE_RULES } from './file-rules.ts';
import { GUEST_RULES } from './guest-rules.ts';
import { MACHINE_RULES } from './machine-rules.ts';
import { NAME_RULES } from './name-rules.ts';
import { NETWORK_RULES } from './network-rules.ts';
import { PACEMAKER_RULES } from './pacemaker-rules.ts';
import { SBD_RULES } from './sbd-rules.ts';
import { SSH_RULES } from './ssh-rules.ts';
import { SYSTEM_RULES } from './system-rules.ts';
import { TOKEN_RULES } from './token-rules.ts';
import { memberFindings, VOTE_RULES } from './vote-rules.ts';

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

/** Among findings of one severity, those that lose data come first, then those that stop the cluster. */
const RULES = [
  ...FENCING_RULES,
  ...SBD_RULES,
  ...PACEMAKER_RULES,
  ...FILE_RULES,
  ...MACHINE_RULES,
  ...TOKEN_RULES,
  ...NAME_RULES,
  ...VOTE_RULES,
  ...NETWORK_RULES,
  ...SSH_RULES,
  ...GUEST_RULES,
  ...SYSTEM_RULES,
];

/** The findings that the live view does not have. */
export const examinationFindings = (facts: CheckupFacts): Finding[] =>
  applyRules(RULES, facts).map(withNode).map(withEntry);

export function checkUp(facts: CheckupFacts): Checkup {
  const { examined, live, silent } = facts;
  const findings = worstFirst([
    ...live.map(withNode),
    ...examinationFindings(facts),
    ...memberFindings(facts).map(withEntry),
  ]);
  const worst = findings[0]?.severity ?? 'info';
  return {
    verdict: worst !== 'info' ? worst : silent.length > 0 ? 'incomplete' : 'healthy',
    // `silent` and `unchecked` say what these two say.
    findings: findings.filter(({ id }) => id !== 'unseen' && id !== 'unreachable'),
    examined: examined.map(({ name }) => name),
    silent,
    unchecked: examined.flatMap(({ unchecked }) => unchecked),
  };
}

/** Adds findings that were made after the examination. */
export function withFindings<Made extends Checkup>(checkup: Made, more: readonly Finding[]): Made {
  const findings = worstFirst([...checkup.findings, ...more]);
  const worst = findings[0]?.severity ?? 'info';
  return { ...checkup, findings, verdict: worst === 'info' ? checkup.verdict : worst };
}

/** A node words its own findings for a reader who knows which node it is. Their evidence is its report. */
function withNode(found: Finding): Finding {
  const {
    evidence,
    message,
    nodes: [node],
    summary,
  } = found;
  if (summary === undefined || node === undefined) return found;
  return {
    ...found,
    message: message.includes(node)
      ? message
      : `On ${node}, ${message.replace(/^[A-Z](?=[a-z]* )/, (letter) => letter.toLowerCase())}`,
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
  const sentence = (clause: string): string => `${clause.replace(/\.$/, '')}.`;
  const same = [...Map.groupBy(unchecked, ({ check, reason }) => `${check} ${reason}`).values()];
  return [
    ...silent.map(({ name, reason }) => sentence(`All checks on ${name}: ${reason}`)),
    ...same.flatMap(([first, ...more]) => {
      if (first === undefined) return [];
      return sentence(`On ${listed([first, ...more].map(({ node }) => node))}, ${first.check}: ${first.reason}`);
    }),
  ];
}
