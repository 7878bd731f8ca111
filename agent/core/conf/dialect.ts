/** Finds out which program a corosync.conf was written for. Corosync 2 and 3 read the same syntax, and differ in their keys. */
import { visibleText } from '../visible-text.ts';
import { storedEntries } from './cmap.ts';
import { collector, findEngineErrors, isRejection, parses, syntaxErrorOf } from './diagnose.ts';
import { model, type CorosyncConf } from './model.ts';
import { remembered } from './remembered.ts';
import { isNewKey, OLD_SECTIONS } from './rules/corosync2.ts';
import { checkProxmox } from './rules/proxmox.ts';
import type { Diagnostic, Dialect } from './rules/report.ts';
import {
  allSections,
  entryAt,
  nameRange,
  parse,
  placeOfSection,
  sectionsAt,
  type ConfDocument,
  type Range,
} from './syntax.ts';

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

const PROXMOX_ORDER = ['logging', 'nodelist', 'quorum', 'totem'];

/** The writer of Proxmox VE gives every node quorum_votes, which pcs and crmsh do not. */
function hasProxmoxNodes(document: ConfDocument): boolean {
  const nodes = sectionsAt(document, 'nodelist.node');
  const written = nodes.filter(({ entries }) => entries.some(({ name }) => name === 'quorum_votes'));
  return written.length > 0 && written.length * 2 >= nodes.length;
}

/** It also sorts the sections by name. */
function hasProxmoxLayout(document: ConfDocument): boolean {
  const order = new Set(document.root.sections.map(({ name }) => name).filter((name) => PROXMOX_ORDER.includes(name)));
  return [...order].join() === PROXMOX_ORDER.join() && hasProxmoxNodes(document);
}

/** Was the file written by Proxmox VE? Our agent uses the same layout, but always adds `transport`. */
export const isFromProxmox = remembered((text): boolean => {
  const document = parse(text);
  return hasProxmoxLayout(document) && entryAt(document, 'totem', 'transport') === null;
});

/** An administrator may have added `transport`, or moved or removed a section. */
export function mayBeFromProxmox(text: string): boolean {
  const document = parse(text);
  return hasProxmoxNodes(document) && entryAt(document, 'totem', 'config_version') !== null;
}

/** For a file that was not taken for one of Proxmox VE, but may be one. A wrong guess must not hide the harm that it would do there. */
export function listProxmoxDoubts(text: string): Diagnostic[] {
  if (!mayBeFromProxmox(text)) return [];
  const document = parse(text);
  const { found, report } = collector();
  const subject = {
    document,
    dialect: 'corosync3',
    builds: [],
    environment: null,
    pacemaker: false,
    hasTree: false,
  } as const;
  checkProxmox({ ...subject, proxmox: true }, report);
  return found
    .filter(
      ({ rule, severity }) => severity !== 'info' && (rule === 'proxmox-recovery-time' || hasProxmoxLayout(document)),
    )
    .map((doubt) => ({
      ...doubt,
      severity: 'warning',
      timeBomb: false,
      why: `This applies if the cluster runs Proxmox VE. ${doubt.why}`,
    }));
}

/** A text without nodes may be half typed. */
function isOfOtherCluster(baseline: ConfDocument, document: ConfDocument): boolean {
  const listMarks = ({ nodelist, totem }: CorosyncConf): string[] =>
    [totem.clusterName, ...nodelist.flatMap(({ addresses }) => addresses.map(({ address }) => address))].filter(
      (mark) => mark !== null,
    );
  const old = listMarks(model(baseline));
  const conf = model(document);
  return conf.nodelist.length > 0 && !listMarks(conf).some((mark) => old.includes(mark));
}

/**
 * The program that a file is validated for while it is edited. An edit does not change the cluster that will read it, so the
 * baseline decides, unless that cannot be parsed or the text has been replaced by the file of another cluster.
 */
export function detectProgram(baseline: string, text: string): Dialect | 'proxmox' {
  const old = parse(baseline);
  const isUsable = sectionsAt(old, 'totem').length > 0 && isParsable(baseline) && !isOfOtherCluster(old, parse(text));
  const source = isUsable ? baseline : text;
  const { dialect } = recogniseDialect(source);
  return dialect === 'corosync3' && isFromProxmox(source) ? 'proxmox' : dialect;
}

const isParsable = remembered((text): boolean => parses(parse(text), 'corosync2'));

/** Explains the errors of a text that an edit has turned into a file for Corosync 3. */
export function noteKeptDialect(text: string, dialect: Dialect): Diagnostic[] {
  const document = parse(text);
  const sign = dialect === 'corosync2' ? signOfThree(document) : undefined;
  if (sign === undefined) return [];
  const { found, report } = collector();
  report.info({
    rule: 'dialect-kept',
    at: placeOfSection(sectionsAt(document, 'totem')[0]),
    message: 'This file is validated for Corosync 2, like the file that it is compared with.',
    why: `Only Corosync 3 has ${sign}. If the nodes are being upgraded, validate the file for Corosync 3.`,
  });
  return found;
}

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
