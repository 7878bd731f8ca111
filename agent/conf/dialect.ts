/** Finds out which program a corosync.conf was written for. Corosync 2 and 3 read the same syntax, and differ in their keys. */
import { visibleText } from '../visible-text.ts';
import { storedEntries } from './cmap.ts';
import { findEngineErrors, isRejection, syntaxErrorOf } from './diagnose.ts';
import { remembered } from './remembered.ts';
import { isNewKey, OLD_SECTIONS } from './rules/corosync2.ts';
import type { Diagnostic, Dialect } from './rules/report.ts';
import { allSections, entryAt, nameRange, parse, sectionsAt, type ConfDocument, type Range } from './syntax.ts';

function signOfThree(document: ConfDocument): string | undefined {
  for (const { entry, path } of storedEntries(document)) {
    const { name, value } = entry;
    if (isNewKey(path, name) || /^ring[2-7]_addr$/.test(name)) return name;
    if (/^(?:transport knet|ip_version ipv(?:4-6|6-4))$/.test(`${name} ${value}`)) return `${name}: ${value}`;
  }
  return undefined;
}

/**
 * Finds a key or section that only Corosync 2 has. A value is no sign, because it may be a mistake. Upgraded clusters keep
 * `rrp_mode: none` and `ringnumber: 0`, but each of them has a nodelist.
 */
function signOfTwo(document: ConfDocument): { readonly words: string; readonly at: Range } | undefined {
  const hasNodes = sectionsAt(document, 'nodelist').length > 0;
  const entry = storedEntries(document).find(
    ({ entry: { name, value } }) =>
      (name === 'rrp_mode' && (value !== 'none' || !hasNodes)) ||
      (name === 'ringnumber' && (value !== '0' || !hasNodes)),
  )?.entry;
  if (entry !== undefined) return { words: `${entry.name}: ${entry.value}`, at: nameRange(entry) };
  const section = [...allSections(document.root)].find(({ path }) => OLD_SECTIONS.has(path) || path === 'service');
  return section && { words: `a ${section.name} section`, at: nameRange(section) };
}

const errorsOf = (text: string, dialect: Dialect): Diagnostic[] =>
  findEngineErrors(text, { dialect }).filter(isRejection);

/** Returns the dialect and the reason for it, as a clause such as "because it has rrp_mode: passive". */
export const recogniseDialect = remembered((text): { readonly dialect: Dialect; readonly why: string } => {
  const document = parse(text);
  const three = signOfThree(document);
  if (three !== undefined) return { dialect: 'corosync3', why: `because it has ${three}` };
  const two = signOfTwo(document);
  const isRefused = errorsOf(text, 'corosync3').length > 0;
  if (two === undefined) {
    const isOnlyForTwo = isRefused && errorsOf(text, 'corosync2').length === 0;
    const hint = isOnlyForTwo ? '; Corosync 2 would accept it (--dialect corosync2)' : '';
    return { dialect: 'corosync3', why: `because it does not use any option specific to Corosync 2${hint}` };
  }
  // Corosync 3 runs with some old lines, and a cluster that was upgraded may have gained links since.
  if (!isRefused && errorsOf(text, 'corosync2').length > 0)
    return { dialect: 'corosync3', why: `which accepts the file although it contains ${two.words}` };
  const other = isRefused ? 'Corosync 3 would reject it' : 'Corosync 3 accepts it too';
  return { dialect: 'corosync2', why: `because it has ${two.words}; ${other} (--dialect corosync3)` };
});

/**
 * Was the file written by Proxmox VE? Its writer sorts the sections by name and gives every node quorum_votes, which pcs and crmsh
 * do not. Our agent uses the same layout, but always adds `transport`.
 */
export const isFromProxmox = remembered((text): boolean => {
  const document = parse(text);
  const order = new Set(document.root.sections.map(({ name }) => name).filter((name) => PROXMOX_ORDER.includes(name)));
  const nodes = sectionsAt(document, 'nodelist.node');
  const written = nodes.filter(({ entries }) => entries.some(({ name }) => name === 'quorum_votes'));
  return (
    [...order].join() === PROXMOX_ORDER.join() &&
    written.length > 0 &&
    written.length * 2 >= nodes.length &&
    entryAt(document, 'totem', 'transport') === null
  );
});

const PROXMOX_ORDER = ['logging', 'nodelist', 'quorum', 'totem'];

/** Warns when the file was taken for one of Corosync 2, and Corosync 3 would reject it. For a dialect of `recogniseDialect` only. */
export function dialectWarning(text: string): Diagnostic | null {
  const sign = signOfTwo(parse(text));
  if (sign === undefined || recogniseDialect(text).dialect !== 'corosync2') return null;
  const ofTwo = errorsOf(text, 'corosync2');
  if (syntaxErrorOf(ofTwo) !== null) return null;
  const error = errorsOf(text, 'corosync3').find(
    ({ line, rule }) => !ofTwo.some((other) => other.rule === rule && other.line === line),
  );
  if (error === undefined) return null;
  return {
    ...error,
    rule: 'dialect-inferred',
    severity: 'warning',
    message: `Corosync 3 would reject this file: ${error.message}`,
    why: `The file was validated for Corosync 2, because line ${sign.at.line} contains ${visibleText(sign.words)}.`,
    fix: null,
    timeBomb: false,
  };
}
