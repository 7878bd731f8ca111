/** Runs all rules on a file. */
import { visibleText } from '../visible-text.ts';
import { parse } from './syntax.ts';
import { checkCharacters } from './rules/characters.ts';
import { checkRings, forCorosync2 } from './rules/corosync2.ts';
import { checkAddresses } from './rules/addresses.ts';
import { checkBraces, checkLines, checkNames, checkTrailing } from './rules/lines.ts';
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
  const limit = exceeded(subject.document);
  if (limit !== null) {
    report.error(limit);
    return found;
  }
  for (const check of LINE_RULES) check(subject, report);
  if (found.some(({ rule }) => rule === 'missing-closing-brace')) {
    // Hide findings that only result from the missing brace.
    return inOrder(found.filter(({ rule }) => !FOLLOWS_FROM_BRACES.has(rule)));
  }
  for (const check of FILE_RULES) check(subject, report);
  return inOrder(found);
}

const FOLLOWS_FROM_BRACES = new Set(['unknown-section', 'unknown-key', 'repeated-key']);

function inOrder(found: Diagnostic[]): Diagnostic[] {
  return found.sort((a, b) => a.line - b.line || a.column - b.column);
}
