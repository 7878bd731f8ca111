/** Runs all rules on a file. */
import { visibleText } from '../visible-text.ts';
import { parse, type ConfDocument } from './syntax.ts';
import { checkCharacters } from './rules/characters.ts';
import { checkRings, forCorosync2 } from './rules/corosync2.ts';
import { checkAddresses } from './rules/addresses.ts';
import { checkBraces, checkLines, checkNames, checkTrailing, wrongLineEnds } from './rules/lines.ts';
import { checkRareKeys, checkDotted, checkSections } from './rules/rare-keys.ts';
import { checkEnvironment } from './rules/environment.ts';
import { checkForming, checkTotem } from './rules/totem.ts';
import { checkNodes } from './rules/nodes.ts';
import { checkProxmox } from './rules/proxmox.ts';
import { checkQuorum } from './rules/quorum.ts';
import type { Diagnostic, Dialect, Environment, Mistake, Report } from './rules/report.ts';
import { exceeded } from './rules/limits.ts';
import { checkRequired, checkValues } from './rules/values.ts';

/** Errors that a reload does not check (seen on running clusters): it accepts the file, and the next start fails. */
const TIME_BOMBS = new Set([
  ...[
    'totem-version',
    'totem-missing',
    'link-number',
    'ttl-needs-udp',
    'nodeid-twice',
    'nodelist-missing',
    'local-missing',
  ],
  ...[
    'two-node-device',
    'device-excludes',
    'tie-breaker-odd',
    'device-votes',
    'device-majority',
    'priority',
    'state-dir',
  ],
]);

/** Rules that need only a line and the section around it. */
const LINE_RULES = [checkCharacters, checkLines, checkBraces, checkNames, checkTrailing, checkValues, checkSections];
/** Rules that need all sections in their places. */
const FILE_RULES = [
  ...[checkRequired, checkNodes, checkAddresses, checkTotem, checkForming, checkDotted, checkQuorum, checkRareKeys],
  ...[checkRings, checkEnvironment, checkProxmox],
];

/** A report for rules, and the list that it fills. */
export function collector(): { readonly found: Diagnostic[]; readonly report: Report } {
  const found: Diagnostic[] = [];
  const add =
    (severity: Diagnostic['severity']) =>
    ({ rule, at, message, why, fix = null, timeBomb = TIME_BOMBS.has(rule) }: Mistake): void => {
      // Messages quote the file, which may contain characters that change the direction of the text around them.
      const words = { message: visibleText(message), why: visibleText(why) };
      const key = 'key' in at ? at.key : null;
      found.push({ rule, severity, ...at, key, ...words, fix, timeBomb: timeBomb && severity === 'error' });
    };
  const report: Report = { error: add('error'), warn: add('warning'), info: add('info') };
  return { found, report };
}

/** All findings, in the order of their places. Never throws. */
export function diagnose(
  text: string,
  options: {
    readonly dialect?: Dialect;
    readonly environment?: Environment;
    readonly proxmox?: boolean;
    readonly hasTree?: boolean;
  } = {},
): Diagnostic[] {
  const {
    dialect = 'corosync3',
    environment = null,
    proxmox = false,
    hasTree = !proxmox && dialect !== 'corosync2',
  } = options;
  const subject = { document: parse(text), dialect, environment, proxmox, hasTree };
  const { found, report: plain } = collector();
  const report = dialect === 'corosync2' ? forCorosync2(plain) : plain;
  const limit = exceeded(subject.document) ?? wrongLineEnds(subject.document);
  if (limit !== null) {
    plain.error(limit);
    return found;
  }
  for (const check of LINE_RULES) check(subject, report);
  // Other findings may only result from the broken syntax. An unseen character, or a "}" that became a name, may be its cause.
  const broken = new Set(found.filter(isSyntaxError).map(({ line }) => line));
  const isCause = ({ rule, line }: Diagnostic): boolean =>
    rule === 'name-not-stored' || (rule === 'strange-character' && broken.has(line));
  if (broken.size > 0) return inOrder(found.filter((one) => isSyntaxError(one) || isCause(one)));
  for (const check of FILE_RULES) check(subject, report);
  return inOrder(found);
}

/** The findings that need only a line and its section, also those that `diagnose` holds back behind a syntax error. For Corosync 3. */
export function findingsOfLines(text: string): Diagnostic[] {
  const { found, report } = collector();
  const subject = {
    document: parse(text),
    dialect: 'corosync3',
    environment: null,
    proxmox: false,
    hasTree: false,
  } as const;
  for (const check of LINE_RULES) check(subject, report);
  return found;
}

/** With these errors the sections of a file are not known. */
const SYNTAX_RULES = new Set([
  ...['missing-closing-brace', 'section-open-at-end', 'stray-closing-brace', 'section-without-name'],
  ...['text-after-brace', 'text-after-closing-brace', 'not-a-line', 'nul-byte', 'line-ends'],
  ...['file-too-large', 'sections-too-deep'],
]);

const isSyntaxError = ({ rule, severity }: Diagnostic): boolean => severity === 'error' && SYNTAX_RULES.has(rule);

/** Tells it without the other rules. */
export function parses(document: ConfDocument, dialect: Dialect): boolean {
  if ((exceeded(document) ?? wrongLineEnds(document)) !== null) return false;
  const { found, report } = collector();
  const subject = { document, dialect, environment: null, proxmox: false, hasTree: false };
  for (const check of [checkLines, checkBraces])
    check(subject, dialect === 'corosync2' ? forCorosync2(report) : report);
  return !found.some(isSyntaxError);
}

/** The first error by which a text does not parse; null when it parses. */
export const syntaxErrorOf = (problems: readonly Diagnostic[]): Diagnostic | null =>
  problems.find(isSyntaxError) ?? null;

function inOrder(found: Diagnostic[]): Diagnostic[] {
  return found.sort((a, b) => a.line - b.line || a.column - b.column);
}
