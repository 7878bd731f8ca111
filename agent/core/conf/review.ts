/** The one review of a corosync.conf and of its change. The editor, the plan of an apply, the export and `pvecm conf` all show it. */
import type { Advice, DesignFacts } from './advice/advice.ts';
import { reviewDesign } from './advice/review-design.ts';
import { consequencesOf, type Consequence } from './consequences/consequences.ts';
import { engineErrorsOf, syntaxErrorOf } from './diagnose.ts';
import { dialectWarning, listProxmoxDoubts, noteKeptDialect, recogniseDialect } from './dialect.ts';
import { editOf } from './difference.ts';
import { editProblems } from './edit-problems.ts';
import { withoutVersion } from './edits.ts';
import { plannedChanges, reloadFindings, type PlannedChange } from './effects.ts';
import { createFixGuard, guardProblems } from './guard-fixes.ts';
import { tieToMisspellings } from './misspellings.ts';
import { wholeNumber } from './model.ts';
import { checkProfile, type ProfileId } from './profiles.ts';
import { isFileWarning } from './refusals/file-warnings.ts';
import type { Diagnostic, Environment } from './rules/report.ts';
import { entryAt, parse } from './syntax.ts';
import { listUpgradeWarnings } from './upgrade.ts';
import { checkVersionStep } from './version-step.ts';
import { checkDependentTimers } from './watchdogs/dependent-timers.ts';
import { buildTimeline, type FailureTimeline } from './watchdogs/failure-timeline.ts';

export interface ReviewFacts extends DesignFacts {
  readonly environment?: Environment;
  /** The dialect was detected from the text, and not chosen. */
  readonly isInferred?: boolean;
  /** Saving or applying the text raises its config_version above that of `running`. */
  readonly raisesVersion?: boolean;
  readonly profile?: ProfileId | undefined;
}

export interface ReviewedChange extends PlannedChange {
  /** An apply refuses the change, or may do so on the cluster of this file. Its effect then says nothing about its safety. */
  readonly obstacle?: 'refused' | 'doubtful';
}

export interface Review {
  /** Errors first, then warnings and notes, each in the order of the file. */
  readonly problems: readonly Diagnostic[];
  /** False when the text cannot be parsed. Then there is nothing but problems. */
  readonly isComplete: boolean;
  /** Without that of config_version. Null when there is nothing to compare with. */
  readonly changes: readonly ReviewedChange[] | null;
  readonly consequences: readonly Consequence[];
  readonly timeline: FailureTimeline | null;
  readonly advice: readonly Advice[];
}

/** The findings that say which changes a reload does not bring into effect. */
export const isAboutReload = ({ rule }: Pick<Diagnostic, 'rule'>): boolean =>
  rule === 'needs-restart' || rule === 'reload-refused' || rule === 'reload-destroys';

/** A file with too many nodes parses, but is not examined any further. */
export const findFatalError = (problems: readonly Diagnostic[]): Diagnostic | null =>
  syntaxErrorOf(problems) ?? problems.find(({ rule }) => rule === 'too-many-nodes') ?? null;

/** The program that the file was written for rejects it, also in a reload. */
export const cannotRun = (text: string): boolean =>
  engineErrorsOf(text, recogniseDialect(text).dialect).some(({ timeBomb }) => !timeBomb);

const SEVERITIES = ['error', 'warning', 'info'];

/** A forecast would use the default of such a timer, but the engine rejects the file. */
const hasUnreadableTimer = (text: string): boolean =>
  ['token', 'token_coefficient', 'consensus']
    .flatMap((name) => entryAt(parse(text), 'totem', name) ?? [])
    .some(({ value }) => wholeNumber(value) === null);

const addReviewProblems = (found: readonly Diagnostic[], text: string, facts: ReviewFacts): Diagnostic[] => [
  ...weighByChange(found, text, facts),
  ...(facts.isInferred === true ? listDoubts(text, facts, found) : []),
  ...(facts.running === null ? [] : checkChange(facts.running, text, facts, found)),
];

/** Never throws. */
export function reviewChange(text: string, facts: ReviewFacts): Review {
  const found = editProblems(text, facts);
  if (findFatalError(found) !== null)
    return { problems: found, isComplete: false, changes: null, consequences: [], timeline: null, advice: [] };
  const guard = createFixGuard(text, facts);
  const ofFile = tieToMisspellings(addReviewProblems(found, text, facts), text, (corrected) =>
    addReviewProblems(editProblems(corrected, facts), corrected, facts),
  );
  const ofProfile = facts.profile === undefined ? [] : checkProfile(text, facts.profile, facts);
  const problems = [...guardProblems(ofFile, text, guard), ...ofProfile.map(guard)].sort(
    (a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) || a.line - b.line,
  );
  const hasTimes = !hasUnreadableTimer(text);
  return {
    problems,
    isComplete: true,
    changes: facts.running === null ? null : listChanges(facts.running, text, facts, problems),
    consequences: consequencesOf(text, facts).rows.filter(({ topic }) => hasTimes || topic !== 'outage'),
    timeline: hasTimes ? buildTimeline(text, facts) : null,
    advice: reviewDesign(text, facts, problems).map(guard),
  };
}

/** The findings that a wrongly detected program would hide. */
function listDoubts(text: string, { dialect, proxmox }: ReviewFacts, found: readonly Diagnostic[]): Diagnostic[] {
  const ofThree = dialect === 'corosync2' ? dialectWarning(text) : null;
  const ofProxmox = proxmox === true ? [] : listProxmoxDoubts(text);
  return [
    ...(ofThree === null ? [] : [ofThree]),
    // These warnings get no fix, because it would break a cluster that runs Corosync 2.
    ...(dialect === 'corosync2' ? listUpgradeWarnings(text).map((warning) => ({ ...warning, fix: null })) : []),
    ...noteKeptDialect(text, dialect),
    ...ofProxmox.filter(({ line }) => !found.some((problem) => problem.severity === 'error' && problem.line === line)),
  ];
}

function checkChange(running: string, text: string, facts: ReviewFacts, found: readonly Diagnostic[]): Diagnostic[] {
  // An error on a line makes the effect of that line irrelevant.
  const isFree = ({ line }: Diagnostic): boolean =>
    !found.some((problem) => problem.severity === 'error' && problem.line === line);
  return [
    ...reloadFindings(running, text, facts.dialect).filter(
      (problem) => isFree(problem) || problem.rule === 'reload-refused',
    ),
    ...(facts.raisesVersion === true ? [] : checkVersionStep(running, text)),
    ...checkDependentTimers(running, text, facts),
  ];
}

/** Two notes on a file become warnings in an edit: the address was just typed, or the edit will be overwritten. */
function weighByChange(found: readonly Diagnostic[], text: string, { ring, running }: ReviewFacts): Diagnostic[] {
  const isNewAddress = (line: number, before: string): boolean =>
    editOf(parse(before), parse(text)).changes.some((change) =>
      change.kind === 'address'
        ? change.at.line === line
        : change.kind === 'node-added' &&
          change.node.addresses.some(({ address }) => parse(text).lines[line - 1]?.text.includes(address)),
    );
  return found.flatMap((problem): Diagnostic | never[] => {
    const { line, rule } = problem;
    // The hosts of a running cluster tell their real subnets.
    if (rule === 'address-outlier' && ring !== undefined) return [];
    const isRaised =
      running !== null &&
      ((rule === 'address-outlier' && isNewAddress(line, running)) ||
        (rule === 'managed-file' && withoutVersion(text) !== withoutVersion(running)));
    return isRaised ? { ...problem, severity: 'warning' } : problem;
  });
}

/** These rules name the first node, and hold for every node with such a change. */
const RULES_OF_ALL_NODES = new Set(['member-renumbered', 'proxmox-rename', 'pacemaker-rename', 'rename-risk']);

/** An apply reloads twice, and so does Proxmox VE where its Corosync needs that. */
function listChanges(
  running: string,
  text: string,
  facts: ReviewFacts,
  problems: readonly Diagnostic[],
): ReviewedChange[] {
  const reloadsTwice = facts.ring !== undefined || facts.proxmox === true || facts.hasTree;
  const { changes } = editOf(parse(running), parse(text));
  const kindAt = (line: number) => changes.find(({ at }) => at.line === line)?.kind;
  const concerns = ({ line, rule }: Diagnostic, changed: number): boolean =>
    line === changed || (RULES_OF_ALL_NODES.has(rule) && kindAt(line) === kindAt(changed));
  return plannedChanges(running, text, facts.dialect)
    .filter(({ series }) => series !== 'version')
    .map((change) => (reloadsTwice && change.needsSecondReload ? { ...change, advice: null } : change))
    .map((change): ReviewedChange => {
      const own = problems.filter((problem) => concerns(problem, change.at.line));
      // The advice of such a change tells how to make it, which would contradict the problem.
      if (own.some(({ isRefusal }) => isRefusal === true)) return { ...change, advice: null, obstacle: 'refused' };
      return own.some(isFileWarning) ? { ...change, advice: null, obstacle: 'doubtful' } : change;
    });
}
