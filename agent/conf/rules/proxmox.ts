/**
 * On clusters of Proxmox VE two programs read the file: Corosync, line by line, and Proxmox VE's tools, word by word
 * (parse_conf and verify_conf of PVE::Corosync in pve-cluster). When the tools cannot read it, `pvecm` and the cluster pages
 * of the web interface fail, while Corosync keeps running.
 */
import { linkOfKey, model, wholeNumber } from '../model.ts';
import {
  allSections,
  entryAt,
  lineRange,
  nameRange,
  sectionsAt,
  type ConfDocument,
  type Line,
  type Section,
} from '../syntax.ts';
import { findVersionMatches, HARMLESS_WORDS } from '../pmxcfs-version.ts';
import { addInterface } from '../edits.ts';
import { editing, removingLines, replacing, type Report, type Subject } from './report.ts';

const STOPS = "Corosync takes it. Proxmox VE's own tools cannot read the file then: pvecm and the cluster pages fail.";

export function checkProxmox({ document, proxmox }: Subject, report: Report): void {
  if (!proxmox) return;
  for (const line of document.lines) checkWords(document, line, report);
  checkRepeatedSections(document, report);
  checkInterfaces(document, report);
  checkVersionMatches(document, report);
}

function checkVersionMatches(document: ConfDocument, report: Report): void {
  const real = entryAt(document, 'totem', 'config_version');
  for (const { at, version } of findVersionMatches(document.text)) {
    if (real !== null && at.line >= real.line) return;
    const isComment = document.lines[at.line - 1]?.kind === 'comment';
    report.error({
      rule: 'proxmox-version',
      at,
      message: `Proxmox VE would take ${version} from this ${isComment ? 'comment' : 'line'} as the config_version.`,
      why: 'pmxcfs uses the first "config_version: N" anywhere in the file, and does not install a file whose number seems lower.',
      fix: isComment
        ? replacing(`Write "${HARMLESS_WORDS}"`, at, HARMLESS_WORDS)
        : removingLines('Remove the line', at.line, at.line),
    });
  }
}

/** Words as Proxmox VE's parser splits them: a comment may begin anywhere in a line. */
const wordsOf = (text: string): string[] =>
  text
    .replace(/#.*$/, '')
    .split(/\s+/)
    .filter((word) => word !== '');

function checkWords(document: ConfDocument, line: Line, report: Report): void {
  if (line.kind !== 'key' && line.kind !== 'open') return;
  const words = wordsOf(line.text);
  const wanted = line.kind === 'key' ? `${line.name}:` : line.name;
  const [name, second, third] = words;
  if (name === wanted && second !== undefined && third === undefined) return;
  const at = lineRange(document, line.line);
  const found = (message: string, fixed: string | null): void =>
    report.error({
      rule: 'proxmox-words',
      at,
      message,
      why: STOPS,
      fix: fixed === null ? null : replacing(`Write "${fixed}"`, at, fixed),
    });
  if (line.kind === 'open') {
    return found(`Proxmox VE wants the section as "${line.name} {", with one blank.`, `${line.name} {`);
  }
  const value = wordsOf(line.value);
  if (value.length === 0) return found(`${line.name} has no value: Proxmox VE takes the next word for it.`, null);
  if (value.length > 1)
    return found(`The value of ${line.name} has a blank in it, which Proxmox VE cannot read.`, null);
  found(`Proxmox VE wants "${line.name}:", one blank, and the value.`, `${line.name}: ${line.value}`);
}

/** Sections that may be repeated. */
const SEVERAL = new Set(['node', 'interface']);

function checkRepeatedSections({ root }: ConfDocument, report: Report): void {
  for (const parent of [root, ...allSections(root)]) {
    const first = new Map<string, Section>();
    for (const section of parent.sections) {
      const before = first.get(section.name);
      if (before === undefined) first.set(section.name, section);
      else if (!SEVERAL.has(section.name)) {
        report.error({
          rule: 'proxmox-repeated-section',
          at: nameRange(section),
          message: `There is a section "${section.name}" on line ${before.line} already: put both into one.`,
          why: STOPS,
        });
      }
    }
  }
}

const REFUSES =
  'Corosync takes it. Proxmox VE wants a section for every link of the nodes, and for no other: pvecm addnode refuses.';

/** When there is an interface section, every link of the nodes needs one, and no other link may have one. */
function checkInterfaces(document: ConfDocument, report: Report): void {
  const [totem] = sectionsAt(document, 'totem');
  const sections = sectionsAt(document, 'totem.interface');
  if (totem === undefined || sections.length === 0) return;
  const numberOf = ({ entries }: Section): number | null => {
    const value = (name: string): string | null => entries.findLast((entry) => entry.name === name)?.value ?? null;
    return wholeNumber(value('linknumber') ?? value('ringnumber'));
  };
  const present = new Set(sections.map(numberOf));
  const keys = sectionsAt(document, 'nodelist.node').flatMap(({ entries }) => entries);
  const used = new Set(model(document).nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  for (const section of sections) {
    const number = numberOf(section);
    if (number === null || used.has(number) || section.closeLine === null) continue;
    report.error({
      rule: 'proxmox-interface-unused',
      at: nameRange(section),
      message: `This section is for link ${number}, and no node has an address on it.`,
      why: REFUSES,
      fix: removingLines('Remove the section', section.line, section.closeLine),
    });
  }
  for (const link of [...used].sort((a, b) => a - b)) {
    const key = keys.find(({ name }) => linkOfKey(name) === link);
    if (present.has(link) || key === undefined) continue;
    report.error({
      rule: 'proxmox-interface-missing',
      at: nameRange(key),
      message: `Nodes have an address on link ${link}, and there is no interface section with linknumber ${link}.`,
      why: REFUSES,
      fix: editing(`Add the section for link ${link}`, document, (text) => addInterface(text, link, {})),
    });
  }
}
