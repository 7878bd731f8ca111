/**
 * On Proxmox VE three programs read the file: Corosync line by line, Proxmox VE's tools word by word (parse_conf and verify_conf of
 * PVE::Corosync in pve-cluster), and pmxcfs with a regular expression. When the tools cannot parse it, `pvecm` and the cluster pages
 * of the web interface fail, while Corosync keeps running.
 */
import { findComment } from '../comments.ts';
import { effectiveTimers } from '../defaults.ts';
import { linkOfKey, linksOf } from '../model.ts';
import {
  allSections,
  entryAt,
  lineRange,
  nameRange,
  parse,
  placeOfKey,
  sectionsAt,
  valueRange,
  type ConfDocument,
  type Line,
  type Section,
} from '../syntax.ts';
import { findVersionMatches, HARMLESS_WORDS } from '../pmxcfs-version.ts';
import { addInterface, setInSection, setValue } from '../edits.ts';
import { adviseOnRecovery, LOW_COEFFICIENT, RECOVERY_LIMITS_S } from '../watchdogs/proxmox-limits.ts';
import { editing, removingLine, removingLines, replacing, type Report, type Subject } from './report.ts';

const NO_JOIN =
  'Corosync accepts this, but Proxmox VE needs exactly one interface section per link and otherwise refuses to add nodes.';

export function checkProxmox({ document, proxmox }: Subject, plain: Report): void {
  if (!proxmox) return;
  const report: Report = { ...plain, error: (mistake) => plain.error({ ...mistake, rejectedBy: 'Proxmox VE' }) };
  for (const line of document.lines) checkWords(document, line, report);
  for (const section of [document.root, ...allSections(document.root)]) checkRepeatedNames(section, report);
  checkInterfaces(document, report);
  checkVersionMatches(document, report);
  checkRecoveryTime(document, report);
}

const recoveryMs = (document: ConfDocument): number => {
  const { consensus, token } = effectiveTimers(document);
  return token + consensus;
};

function checkRecoveryTime(document: ConfDocument, report: Report): void {
  const ms = recoveryMs(document);
  const advice = adviseOnRecovery(ms);
  if (advice === null) return;
  const lower = (text: string): string => setValue(text, 'totem', 'token_coefficient', String(LOW_COEFFICIENT));
  const lowered = recoveryMs(parse(lower(document.text)));
  const [cause] = ['consensus', 'token', 'token_coefficient'].flatMap((key) => entryAt(document, 'totem', key) ?? []);
  // The coefficient is no fix where the token or the consensus timeout alone is too long.
  const fix =
    adviseOnRecovery(lowered) !== advice && lowered < ms
      ? editing(`Set "token_coefficient: ${LOW_COEFFICIENT}"`, document, lower)
      : null;
  report[ms > RECOVERY_LIMITS_S.recommended * 1000 ? 'warn' : 'info']({
    rule: 'proxmox-recovery-time',
    at: cause === undefined ? placeOfKey(document, 'totem', 'token_coefficient') : valueRange(cause),
    message: `A new membership takes ${Number((ms / 1000).toFixed(1))} s after a node failure (token plus consensus).`,
    why: `${advice} Its watchdog resets healthy nodes that have to wait for 60 s.`,
    fix,
  });
}

function checkVersionMatches(document: ConfDocument, report: Report): void {
  const real = entryAt(document, 'totem', 'config_version');
  if (real !== null && /^\+0*[1-9]\d*$/.test(real.value))
    report.error({
      rule: 'proxmox-version',
      at: valueRange(real),
      message: 'pmxcfs cannot read a config_version with a plus sign.',
      why: 'As a result, the file is not installed on the nodes.',
      fix: replacing(`Change to ${real.value.slice(1)}`, valueRange(real), real.value.slice(1)),
    });
  for (const { at, version } of findVersionMatches(document.text)) {
    if (real !== null && at.line >= real.line) return;
    const isComment = (findComment(document.lines[at.line - 1]?.text ?? '')?.column ?? Infinity) < at.column;
    report.error({
      rule: 'proxmox-version',
      at,
      message: `Proxmox VE would read config_version ${version} from this ${isComment ? 'comment' : 'line'}.`,
      why: 'pmxcfs uses the first "config_version: N" anywhere in the file, and does not install the file if that version is lower than the current one.',
      fix: isComment ? replacing(`Change to "${HARMLESS_WORDS}"`, at, HARMLESS_WORDS) : removingLine(at),
    });
  }
}

/** Words as Proxmox VE's parser splits them: a comment may begin anywhere in a line. */
const wordsOf = (text: string): string[] =>
  text
    .replace(/#[^]*$/, '')
    .split(/[ \t\r\v\f]+/)
    .filter((word) => word !== '');

function checkWords(document: ConfDocument, line: Line, report: Report): void {
  if (line.kind !== 'key' && line.kind !== 'open') return;
  const wanted = line.kind === 'key' ? `${line.name}:` : line.name;
  const [name, second, third] = wordsOf(line.text);
  const at = lineRange(document, line.line);
  if (name === wanted && second !== undefined && third === undefined) {
    if (line.kind === 'key' && line.value.startsWith(`${second}#`))
      report.warn({
        rule: 'proxmox-comment',
        at,
        message: `Proxmox VE reads "${second}" here, and Corosync reads "${line.value}".`,
        why: 'Proxmox VE treats "#" as the start of a comment and drops the rest of the line the next time it writes the file.',
      });
    return;
  }
  const reject = (message: string, fixed: string | null): void =>
    report.error({
      rule: 'proxmox-words',
      at,
      message,
      why: 'Corosync accepts this, but Proxmox VE misreads the line or cannot parse the file at all, which causes pvecm to fail.',
      fix: fixed === null ? null : replacing(`Change to "${fixed}"`, at, fixed),
    });
  if (line.kind === 'open')
    return reject(
      `Proxmox VE requires a space before the opening brace of a section: "${line.name} {".`,
      `${line.name} {`,
    );
  const value = wordsOf(line.value);
  if (value.length === 0)
    return reject(`${line.name} has no value, so Proxmox VE reads the next word as its value.`, null);
  if (value.length > 1) return reject(`Proxmox VE does not support spaces in the value of ${line.name}.`, null);
  reject(`Proxmox VE needs "${line.name}:" followed by a space and the value.`, `${line.name}: ${line.value}`);
}

/** Sections that may be repeated. */
const REPEATABLE = new Set(['node', 'interface']);
/** The parser expects a section under these names, whether the file has one or not. */
const RESERVED = new Set(['.totem', '.nodelist', 'totem.interface', 'nodelist.node']);

/** The parser keeps the keys and the sections of a section in one hash. */
function checkRepeatedNames(parent: Section, report: Report): void {
  const first = new Map<string, Section>();
  for (const section of parent.sections) {
    const before = first.get(section.name);
    if (before === undefined) first.set(section.name, section);
    else if (!REPEATABLE.has(section.name)) {
      report.error({
        rule: 'proxmox-repeated-section',
        at: nameRange(section),
        message: `There is already a "${section.name}" section on line ${before.line}. Merge the two.`,
        why: 'Corosync accepts this, but Proxmox VE cannot parse the file: pvecm and the cluster pages fail.',
      });
    }
  }
  for (const entry of parent.entries) {
    if (!first.has(entry.name) && !RESERVED.has(`${parent.path}.${entry.name}`)) continue;
    report.error({
      rule: 'proxmox-key-as-section',
      at: nameRange(entry),
      message: `"${entry.name}" is the name of a section and cannot also be a key.`,
      why: 'Corosync accepts this, but Proxmox VE fails to parse the file or loses the section.',
      fix: removingLine(entry),
    });
  }
}

/** Once there is an interface section, every link of the nodes needs one, and no other link may have one. */
function checkInterfaces(document: ConfDocument, report: Report): void {
  const sections = sectionsAt(document, 'totem.interface');
  if (sections.length === 0) return;
  // The parser compares the numbers as text: "00" is not link 0.
  const numberOf = ({ entries }: Section): string | null => {
    const value = (name: string): string | undefined => entries.findLast((entry) => entry.name === name)?.value;
    return wordsOf(value('linknumber') ?? value('ringnumber') ?? '')[0] ?? null;
  };
  const numbers = sections.map(numberOf);
  const used = linksOf(document);
  for (const [index, section] of sections.entries()) {
    const number = numbers[index] ?? '';
    if (!/^[0-7]$/.test(number) || section.closeLine === null) continue;
    const later = sections[numbers.indexOf(number, index + 1)];
    if (!used.includes(Number(number)))
      report.error({
        rule: 'proxmox-interface-unused',
        at: nameRange(section),
        message: `This section is for link ${number}, but no node has an address on that link.`,
        why: NO_JOIN,
        fix: removingLines('Remove the section', section.line, section.closeLine),
      });
    else if (later !== undefined && section.entries.length > 1)
      report.warn({
        rule: 'proxmox-interface-twice',
        at: nameRange(section),
        message: `Link ${number} has another interface section on line ${later.line}. Merge the two.`,
        why: 'Proxmox VE keeps only the last of these sections the next time it writes the file, for example when a node joins.',
      });
  }
  const keys = sectionsAt(document, 'nodelist.node').flatMap(({ entries }) => entries);
  for (const link of used) {
    const key = keys.find(({ name }) => linkOfKey(name) === link);
    if (numbers.includes(String(link)) || key === undefined) continue;
    // Corosync applies a section without a number to link 0.
    const existing = sections.find((section) => Number(numberOf(section)) === link);
    report.error({
      rule: 'proxmox-interface-missing',
      at: nameRange(key),
      message: `Link ${link} has addresses, but no interface section with "linknumber: ${link}".`,
      why: NO_JOIN,
      fix:
        existing === undefined
          ? editing(`Add the section for link ${link}`, document, (text) => addInterface(text, link, {}))
          : editing(`Set "linknumber: ${link}"`, document, (text) =>
              setInSection(text, existing, 'linknumber', String(link)),
            ),
    });
  }
}
