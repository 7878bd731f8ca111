/**
 * Rules for what Corosync 3.2 refuses or reads differently than 3.1 (coroparse.c and totemconfig.c). A finding is an error where a
 * build that will read the file refuses it, and otherwise a warning.
 */
import {
  describeBuilds,
  hasStrictParser,
  holdsForAll,
  requiresEncryption,
  type Builds,
  type CorosyncBuild,
} from '../builds.ts';
import { transportOf } from '../defaults.ts';
import { encryptionOf } from '../encryption.ts';
import { model } from '../model.ts';
import {
  allSections,
  entryAt,
  lineRange,
  nameRange,
  parseUncached,
  placeOfKey,
  placeOfSection,
  sectionsAt,
  valueRange,
  type ConfDocument,
  type Section,
} from '../syntax.ts';
import { removingLine, removingLines, type Fix, type Mistake, type Report, type Subject } from './report.ts';
import { switchingToKnet } from './totem.ts';

export const BUILD_RULES = [
  'transport-not-knet',
  'no-crypto',
  'encryption-differs',
  'key-without-name',
  'subsection-refused',
  'subsection-ignored',
  'last-byte-dropped',
  'dscp',
];

interface Refusal extends Omit<Mistake, 'message'> {
  /** Completes a sentence that begins with the name of the program. */
  readonly clause: string;
  readonly isRefusedBy: (build: CorosyncBuild) => boolean;
}

function reportRefusal({ clause, isRefusedBy, why, ...mistake }: Refusal, builds: Builds, report: Report): void {
  const refusing = builds.filter(isRefusedBy);
  if (refusing.length > 0) report.error({ ...mistake, message: `${describeBuilds(refusing)} ${clause}.`, why });
  else
    report.warn({
      ...mistake,
      message: `Corosync 3.2 ${clause}.`,
      why: `A node would not start after the upgrade. ${why}`,
    });
}

export function checkBuilds(subject: Subject, report: Report): void {
  if (subject.dialect !== 'corosync3') return;
  checkTransport(subject, report);
  checkEncryption(subject, report);
}

function checkTransport(subject: Subject, report: Report): void {
  const transport = transportOf(subject);
  if (transport !== 'udp' && transport !== 'udpu') return;
  const refusal: Refusal = {
    rule: 'transport-not-knet',
    at: placeOfKey(subject.document, 'totem', 'transport'),
    clause: `rejects the ${transport} transport`,
    isRefusedBy: ({ hasUdpu }) => !hasUdpu,
    why: `The default build has only knet${subject.proxmox ? ', and Proxmox VE supports nothing else' : ''}. Switching restarts Corosync on all nodes.`,
    fix: switchingToKnet(subject),
    timeBomb: true,
  };
  reportRefusal(refusal, subject.builds, report);
}

function checkEncryption(subject: Subject, report: Report): void {
  const { builds, document } = subject;
  const { totem } = model(document);
  const old = encryptionOf(totem);
  // The parser refuses "none" also in a line that a later one overrides.
  const none = sectionsAt(document, 'totem')
    .flatMap(({ entries }) => entries)
    .find(({ name, value }) => /^crypto_(cipher|hash)$/.test(name) && value === 'none');
  const isOff = old.cipher === 'none' && (totem.secauth !== null || totem.cryptoCipher !== null);
  if (none !== undefined || isOff) {
    const entry = none ?? entryAt(document, 'totem', 'secauth');
    const refusal: Refusal = {
      rule: 'no-crypto',
      at: entry === null ? placeOfSection(sectionsAt(document, 'totem')[0]) : valueRange(entry),
      clause: `rejects ${entry === null ? 'unencrypted traffic' : `"${entry.name}: ${entry.value}"`}`,
      isRefusedBy: requiresEncryption,
      why: 'The default build requires encryption, which needs the knet transport and the same authkey on every node.',
      fix: none !== undefined && old.cipher !== 'none' ? removingLine(none) : switchingToKnet(subject),
    };
    return reportRefusal(refusal, builds, report);
  }
  if (old.cipher !== 'none') return;
  const place = {
    at: { ...placeOfSection(sectionsAt(document, 'totem')[0]), key: 'totem.secauth' },
    fix: switchingToKnet(subject),
  };
  const { encrypting = [], plain = [] } = Object.groupBy(builds, (build) =>
    requiresEncryption(build) ? 'encrypting' : 'plain',
  );
  if (encrypting.length === 0)
    report.warn({
      ...place,
      rule: 'no-crypto',
      message: 'This file does not turn on encryption, but Corosync 3.2 encrypts by default.',
      why: 'An upgraded node would not rejoin the others, and would not start without an authkey. "corosync -t" does not detect the mismatch. Turn on encryption before the upgrade.',
    });
  else if (plain.length > 0)
    report.error({
      ...place,
      rule: 'encryption-differs',
      message: `${describeBuilds(encrypting)} encrypts by default, unlike ${describeBuilds(plain)}.`,
      why: 'With this file, these nodes cannot form one cluster. Turn on encryption in the file.',
    });
  else
    (encrypting.some(({ node }) => node !== undefined) ? report.info : report.warn)({
      ...place,
      rule: 'encryption-differs',
      message: 'Corosync 3.2 encrypts by default, but older versions do not.',
      why: 'With this file, every node needs an authkey, and a node with an older version cannot join. Turn on encryption in the file.',
    });
}

/** The outermost sections whose keys Corosync before 3.1.10 reads as those of the section around them. */
const listIgnoredSections = (document: ConfDocument): Section[] =>
  ['nodelist.node', 'totem.interface', 'logging.logger_subsys', 'logging.logging_daemon']
    .flatMap((path) => sectionsAt(document, path))
    .flatMap(({ sections }) => sections)
    .filter(({ path }) => path !== 'totem.interface.member');

/** The file without the sections that all its builds ignore. Every line keeps its number. */
export function withoutIgnoredSections({ builds, document }: Subject): ConfDocument {
  const ignored = holdsForAll(builds, hasStrictParser) ? listIgnoredSections(document) : [];
  if (ignored.length === 0) return document;
  const isIgnored = (at: number): boolean =>
    ignored.some(({ line, closeLine }) => at >= line && at <= (closeLine ?? 0));
  return parseUncached(document.lines.map(({ line, text }) => (isIgnored(line) ? '' : text)).join('\n'));
}

const removingSection = ({ closeLine, line }: Section): Fix | null =>
  closeLine === null ? null : removingLines('Remove the section', line, closeLine);

/** The byte at which UTF-8 ends a character such as "à". It is the no-break space of Latin-1. */
const NO_BREAK_SPACE = 0xa0;

export function checkParser({ builds, dialect, document }: Subject, report: Report): void {
  if (dialect !== 'corosync3') return;
  const refuse = (mistake: Omit<Refusal, 'isRefusedBy' | 'why'>): void =>
    reportRefusal(
      { ...mistake, isRefusedBy: hasStrictParser, why: 'Only versions before 3.1.10 accept this.' },
      builds,
      report,
    );
  for (const line of document.lines) {
    if (line.kind !== 'key') continue;
    // With a space after the colon, the colon itself becomes the name.
    if (line.name === '' && line.valueColumn === line.nameColumn + 1) {
      const at = lineRange(document, line.line);
      refuse({ rule: 'key-without-name', at, clause: 'rejects a key without a name', fix: removingLine(line) });
    } else if (/[^\0-\x7f]$/u.test(line.value) && new TextEncoder().encode(line.value).at(-1) === NO_BREAK_SPACE)
      report.warn({
        rule: 'last-byte-dropped',
        at: valueRange(line),
        message: 'Corosync 3.2 cuts off the last character of this value.',
        why: 'Since 3.1.8, Corosync takes its last byte for a space. Nodes with older versions read another value.',
      });
  }
  for (const { name, path, sections } of allSections(document.root))
    for (const section of path === 'uidgid' || path === 'totem.interface.member' ? sections : [])
      refuse({
        rule: 'subsection-refused',
        at: nameRange(section),
        clause: `rejects a section inside ${name}`,
        fix: removingSection(section),
      });
  for (const section of listIgnoredSections(document))
    report.warn({
      rule: 'subsection-ignored',
      at: nameRange(section),
      message: `Corosync 3.2 ignores the contents of "${section.name}" here.`,
      why: 'Versions before 3.1.10 read them as part of the enclosing section. Check for a missing or misplaced "}".',
    });
}
