/** Runs all rules on a file. */
import type { Builds } from './builds.ts';
import { visibleText } from '../visible-text.ts';
import { applyEdits } from './edits.ts';
import { model } from './model.ts';
import { remembered } from './remembered.ts';
import { keepingComments } from './rules/report.ts';
import { parse, parseUncached, type ConfDocument } from './syntax.ts';
import { checkBuilds, checkParser, withoutIgnoredSections } from './rules/builds.ts';
import { checkCharacters, explainByCharacters } from './rules/characters.ts';
import { checkRings, forCorosync2 } from './rules/corosync2.ts';
import { checkAddressPatterns } from './rules/address-patterns.ts';
import { checkAddresses } from './rules/addresses.ts';
import { checkBraces } from './rules/braces.ts';
import { checkLines, checkNames, checkTrailing, wrongLineEnds } from './rules/lines.ts';
import { checkRareKeys, checkDotted, checkSections } from './rules/rare-keys.ts';
import { checkEnvironment } from './rules/environment.ts';
import { explainByTemplate } from './rules/templates.ts';
import { checkTimers } from './rules/timers.ts';
import { checkTotem } from './rules/totem.ts';
import { checkNodes } from './rules/nodes.ts';
import { explainByPastedLines } from './rules/pasted-lines.ts';
import { checkProxmox } from './rules/proxmox.ts';
import { checkQDevice } from './rules/qdevice.ts';
import { checkQuorum } from './rules/quorum.ts';
import { checkRecommendations } from './rules/recommendations.ts';
import { mergeRepeats } from './rules/repeats.ts';
import type { Diagnostic, Dialect, Environment, Fix, Mistake, Report, Subject } from './rules/report.ts';
import { checkRequired } from './rules/required.ts';
import { exceeded } from './rules/limits.ts';
import { checkValues } from './rules/values.ts';
import { describeWeakening } from './weakening.ts';

/** Errors that a reload does not check (seen on running clusters): it accepts the file, and the next start fails. Their `why` says so. */
const TIME_BOMBS = new Set([
  'totem-version',
  'totem-missing',
  'link-number',
  'ttl-needs-udp',
  'nodeid-twice',
  'nodelist-missing',
  'local-missing',
  'two-node-device',
  'device-excludes',
  'tie-breaker-odd',
  'device-votes',
  'device-majority',
  'priority',
  'state-dir',
]);

/** Rules that need only a line and the section around it. */
const PARSER_RULES = [checkCharacters, checkLines, checkBraces, checkNames, checkParser];
/** Rules for single lines that skip the sections which Corosync ignores. */
const VALUE_RULES = [checkTrailing, checkValues, checkSections];
/** Rules that need all sections in their places. */
const FILE_RULES = [
  checkRequired,
  checkNodes,
  checkAddresses,
  checkAddressPatterns,
  checkTotem,
  checkBuilds,
  checkTimers,
  checkDotted,
  checkQuorum,
  checkQDevice,
  checkRareKeys,
  checkRings,
  checkEnvironment,
  checkProxmox,
  checkRecommendations,
];

/** The fixes to try when the first fix of a finding would cause another error. */
const fallbacksOf = new WeakMap<Diagnostic, readonly Fix[]>();

/** A report for rules, and the list that it fills. `text` is the file whose comments the fixes must keep. */
export function collector(text = ''): { readonly found: Diagnostic[]; readonly report: Report } {
  const found: Diagnostic[] = [];
  const add =
    (severity: Diagnostic['severity']) =>
    ({
      rule,
      at,
      message,
      why,
      fix = null,
      fallbacks,
      folder,
      rejectedBy,
      topic,
      timeBomb = TIME_BOMBS.has(rule),
    }: Mistake): void => {
      const finding: Diagnostic = {
        rule,
        severity,
        ...at,
        key: 'key' in at ? at.key : null,
        // Messages quote the file, which may contain characters that change the direction of the text around them.
        message: visibleText(message),
        why: visibleText(why),
        fix: fix && keepingComments(text, fix),
        timeBomb: timeBomb && severity === 'error',
        ...(rejectedBy !== undefined && { rejectedBy }),
        ...(folder !== undefined && { folder }),
        ...(topic !== undefined && { topic }),
      };
      if (fallbacks !== undefined)
        fallbacksOf.set(
          finding,
          fallbacks.map((fallback) => keepingComments(text, fallback)),
        );
      found.push(finding);
    };
  const report: Report = { error: add('error'), warn: add('warning'), info: add('info') };
  return { found, report };
}

export interface DiagnoseOptions {
  readonly dialect?: Dialect;
  readonly builds?: Builds | undefined;
  readonly environment?: Environment;
  readonly proxmox?: boolean;
  readonly pacemaker?: boolean;
  readonly hasTree?: boolean;
}

/** Leaves out the builds of nodes that the file removes. Keeps all builds if a node has no name, or if no name matches. */
function listReaders(document: ConfDocument, builds: Builds): Builds {
  if (builds.length < 2) return builds;
  const names = model(document).nodelist.map(({ name }) => name);
  const listed = builds.filter(({ node }) => node === undefined || names.includes(node));
  return listed.length > 0 && !names.includes(null) ? listed : builds;
}

function subjectOf(document: ConfDocument, options: DiagnoseOptions): Subject {
  const { dialect = 'corosync3', environment = null, proxmox = false, hasTree = dialect === 'bundled' } = options;
  const builds = dialect === 'corosync3' ? listReaders(document, options.builds ?? []) : [];
  return { document, dialect, builds, environment, proxmox, pacemaker: options.pacemaker === true, hasTree };
}

/** In characters. Testing a fix validates the whole file again, and the editor validates at every keystroke. */
const FIX_TEST_BUDGET = 40_000;

/**
 * All findings, in the order of the file. A fix is offered only if it removes its finding and adds no error, and its title says
 * so if it weakens the cluster. Fixes beyond FIX_TEST_BUDGET are offered untested. Never throws.
 */
export function diagnose(text: string, options: DiagnoseOptions = {}): Diagnostic[] {
  const subject = subjectOf(parse(text), options);
  const found = collectFindings(subject);
  let budget = FIX_TEST_BUDGET;
  return found.map((finding) => {
    for (const fix of [finding.fix ?? [], fallbacksOf.get(finding) ?? []].flat()) {
      budget -= text.length;
      const tested = budget < 0 ? fix : testFix(subject, found, finding, fix);
      if (tested !== null) return { ...finding, fix: tested };
    }
    return { ...finding, fix: null };
  });
}

/** The errors that stop Corosync or the bundled engine. Those that only corosync-qdevice or Proxmox VE has are left out. */
export const findEngineErrors = (text: string, options: DiagnoseOptions = {}): Diagnostic[] =>
  collectFindings(subjectOf(parse(text), options)).filter(
    ({ severity, rejectedBy }) => severity === 'error' && rejectedBy === undefined,
  );

/** One repair plan validates the same few files dozens of times. */
const rememberErrors = (dialect: Dialect) => remembered((text) => findEngineErrors(text, { dialect }), 16);
const ENGINE_ERRORS: Readonly<Record<Dialect, (text: string) => readonly Diagnostic[]>> = {
  bundled: rememberErrors('bundled'),
  corosync2: rememberErrors('corosync2'),
  corosync3: rememberErrors('corosync3'),
};

/** Like `findEngineErrors`, but it keeps its results for the last texts. */
export const engineErrorsOf = (text: string, dialect: Dialect): readonly Diagnostic[] => ENGINE_ERRORS[dialect](text);

/** An error that `after` has, and `before` does not. */
export const findNewError = (
  before: ConfDocument,
  after: ConfDocument,
  options: DiagnoseOptions,
): Diagnostic | undefined =>
  findAdded(collectFindings(subjectOf(before, options)), collectFindings(subjectOf(after, options)));

const countOf = (found: readonly Diagnostic[], wanted: string): number =>
  found.filter(({ rule }) => rule === wanted).length;

function findAdded(before: readonly Diagnostic[], after: readonly Diagnostic[]): Diagnostic | undefined {
  // Corosync accepts one address on two links, but no fix may leave a node with that.
  const isHarmful = ({ rule, severity }: Diagnostic): boolean =>
    severity === 'error' || rule === 'address-on-two-links';
  const old = before.filter(isHarmful);
  const errors = after.filter(isHarmful);
  return errors.find(({ rule }) => countOf(errors, rule) > countOf(old, rule));
}

function testFix(subject: Subject, found: readonly Diagnostic[], { rule }: Diagnostic, fix: Fix): Fix | null {
  const document = parseUncached(applyEdits(subject.document.text, fix.edits));
  const left = collectFindings({ ...subject, document });
  if (countOf(left, rule) >= countOf(found, rule)) return null;
  // A syntax error hides other errors, which appear once it is fixed.
  if (found.some(isSyntaxError)) return fix;
  if (findAdded(found, left) !== undefined) return null;
  const weakening = describeWeakening(subject.document, document, subject);
  return weakening === null ? fix : { ...fix, title: `${fix.title} (warning: ${weakening})` };
}

function collectFindings(subject: Subject): Diagnostic[] {
  const { document } = subject;
  const found = explainByCharacters(document, runRules(subject), (text) =>
    runRules({ ...subject, document: parseUncached(text) }),
  );
  const explained = explainByTemplate(document, explainByPastedLines(document, found));
  return mergeRepeats(explained.sort((a, b) => a.line - b.line || a.column - b.column));
}

function runRules(subject: Subject): Diagnostic[] {
  const { found, report: plain } = collector(subject.document.text);
  const report = subject.dialect === 'corosync2' ? forCorosync2(plain) : plain;
  const limit = exceeded(subject.document) ?? wrongLineEnds(subject.document);
  if (limit !== null) {
    plain.error(limit);
    return found;
  }
  for (const check of PARSER_RULES) check(subject, report);
  const asRead = { ...subject, document: withoutIgnoredSections(subject) };
  for (const check of VALUE_RULES) check(asRead, report);
  // Other findings may only result from the broken syntax. An invisible character, or a "}" that became a name, may be its cause.
  const mayBeCause = ({ rule }: Diagnostic): boolean =>
    ['name-not-stored', 'strange-character', 'text-after-brace'].includes(rule);
  if (found.some(isSyntaxError)) return found.filter((finding) => isSyntaxError(finding) || mayBeCause(finding));
  for (const check of FILE_RULES) check(asRead, report);
  // The findings for Proxmox VE say that Corosync accepts the line, which is untrue where Corosync has an error of its own.
  const rejected = new Set(found.flatMap((finding) => (isRejection(finding) ? finding.line : [])));
  return found.filter(({ line, rejectedBy }) => rejectedBy !== 'Proxmox VE' || !rejected.has(line));
}

/** With these errors Corosync starts, and the cluster does not work. */
const NOT_CHECKED_BY_COROSYNC = new Set([
  'address-twice',
  'address-unreachable',
  'encryption-differs',
  'knet-mtu',
  'name-twice',
  'quorum-out-of-reach',
  'votes-none',
]);

/** Does Corosync itself refuse the file for this finding? */
export const isRejection = ({ rejectedBy, rule, severity }: Diagnostic): boolean =>
  severity === 'error' && rejectedBy === undefined && !NOT_CHECKED_BY_COROSYNC.has(rule);

/** The findings that need only a line and its section, also those that `diagnose` holds back behind a syntax error. For Corosync 3. */
export function findingsOfLines(text: string): Diagnostic[] {
  const { found, report } = collector();
  for (const check of [...PARSER_RULES, ...VALUE_RULES]) check(subjectOf(parse(text), {}), report);
  return found;
}

/** With these errors the sections or keys of a file are not known. */
const SYNTAX_RULES = new Set([
  'missing-closing-brace',
  'section-open-at-end',
  'stray-closing-brace',
  'section-without-name',
  'text-after-brace',
  'text-after-closing-brace',
  'not-a-line',
  'nul-byte',
  'line-ends',
  'file-too-large',
  'sections-too-deep',
  'strange-character',
  'template',
]);

const isSyntaxError = ({ rule, severity, rejectedBy }: Diagnostic): boolean =>
  severity === 'error' && rejectedBy === undefined && SYNTAX_RULES.has(rule);

/** Checks only the lines and braces. */
export function parses(document: ConfDocument, dialect: Dialect): boolean {
  if ((exceeded(document) ?? wrongLineEnds(document)) !== null) return false;
  const { found, report } = collector();
  for (const check of [checkLines, checkBraces])
    check(subjectOf(document, { dialect }), dialect === 'corosync2' ? forCorosync2(report) : report);
  return !found.some(isSyntaxError);
}

/** The first syntax error, or null. */
export const syntaxErrorOf = (problems: readonly Diagnostic[]): Diagnostic | null =>
  problems.find(isSyntaxError) ?? null;
