/** Rules for single values: types and ranges, unknown and repeated keys, sections in the wrong place. */
import { hasStrictParser, holdsForAll } from '../builds.ts';
import type { KeyFact } from '../key-facts.ts';
import { SECTIONS, isOpenSection, keyFact, keysOf } from '../keys.ts';
import { linkOfKey, wholeNumber } from '../model.ts';
import { type StoredEntry, storedEntries } from '../cmap.ts';
import { QDEVICE_KEYS } from '../qdevice-faults.ts';
import { type Entry, type Section, allSections, lineRange, nameRange, valueRange } from '../syntax.ts';
import { isNewKey, isOldValue, OLD_SECTIONS } from './corosync2.ts';
import { dscpOf } from '../dscp.ts';
import { describeInvalidValue, suggestValue } from './invalid-values.ts';
import { type Report, type Subject, nearest, removingLine, replacing } from './report.ts';

export function checkValues(subject: Subject, report: Report): void {
  for (const section of allSections(subject.document.root)) {
    if (subject.dialect !== 'corosync2' || !OLD_SECTIONS.has(section.path)) checkPlace(section, report);
    if (!isOpenSection(section.path)) checkRepeats(subject, section, report);
  }
  for (const stored of storedEntries(subject.document)) {
    const { entry, section, path } = stored;
    const fact = keyFact(path, entry.name);
    if (fact === null) {
      if (Object.hasOwn(SECTIONS, section.path) && !isOpenSection(section.path))
        reportUnknownKey(section, entry, report);
    } else if (subject.dialect === 'corosync2' && isNewKey(path, entry.name))
      report.warn({
        rule: 'unknown-key',
        at: nameRange(entry),
        message: `${entry.name} is a Corosync 3 option.`,
        why: 'Corosync 2 silently ignores it.',
      });
    // qdevice.ts checks the keys of corosync-qdevice.
    else if (!QDEVICE_KEYS.includes(fact)) checkType(stored, fact, subject, report);
  }
  for (const entry of subject.document.root.entries) {
    if (entry.name === 'compatibility' || entry.name.includes('.')) continue;
    report.warn({
      rule: 'key-outside-section',
      at: nameRange(entry),
      message: `"${entry.name}" is not inside any section.`,
      why: 'Corosync ignores it.',
    });
  }
}

const describePath = (path: string): string => path.replaceAll('.', ' > ');
const lastName = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

function checkPlace(section: Section, report: Report): void {
  if (Object.hasOwn(SECTIONS, section.path) || isOpenSection(section.path) || section.name === '') return;
  const known = Object.keys(SECTIONS);
  const parent = section.path.slice(0, -section.name.length);
  // The unknown section around it has the finding.
  if (parent !== '' && !known.includes(parent.slice(0, -1)) && !OLD_SECTIONS.has(parent.slice(0, -1))) return;
  const elsewhere = known.find((path) => lastName(path) === section.name);
  const name = nearest(section.name, known.filter((path) => path === parent + lastName(path)).map(lastName));
  report.warn({
    rule: 'unknown-section',
    at: nameRange(section),
    message:
      elsewhere === undefined
        ? `Unknown section "${section.path}".${name === null ? '' : ` Did you mean "${name}"?`}`
        : `The "${section.name}" section is valid only as ${describePath(elsewhere)}.`,
    why: 'Corosync silently ignores the section and its contents. Check for a missing or misplaced "}".',
    fix: elsewhere === undefined && name !== null ? replacing(`Change to "${name}"`, nameRange(section), name) : null,
  });
}

const unusedKeys = new WeakMap<Section, string[]>();

/** The candidates for a misspelled key. A second line of a key would silently override the first. */
function listUnusedKeys(section: Section): string[] {
  return unusedKeys.getOrInsertComputed(section, () =>
    keysOf(section.path).flatMap(({ name }) => (section.entries.some((entry) => entry.name === name) ? [] : name)),
  );
}

function reportUnknownKey(section: Section, entry: Entry, report: Report): void {
  if (section.path === 'nodelist.node' && linkOfKey(entry.name) !== null) return;
  if (section.path === 'quorum.device.heuristics' && entry.name.startsWith('exec_')) return;
  if (section.path === 'uidgid') {
    report.error({
      rule: 'uidgid-key',
      at: nameRange(entry),
      message: `Only uid and gid are allowed in uidgid, not "${entry.name}".`,
      why: 'Corosync rejects the file.',
    });
    return;
  }
  const near = nearest(entry.name, listUnusedKeys(section));
  report.warn({
    rule: 'unknown-key',
    at: nameRange(entry),
    message: `Unknown key "${entry.name}" in ${describePath(section.path)}.${near === null ? '' : ` Did you mean "${near}"?`}`,
    why: `${section.path.startsWith('quorum.device.') ? 'corosync-qdevice' : 'Corosync'} silently ignores it.`,
    fix: near === null ? null : replacing(`Change to "${near}"`, nameRange(entry), near),
  });
}

function checkConfigVersion(entry: Entry, { hasTree, proxmox }: Subject, report: Report): void {
  const at = valueRange(entry);
  // An unsigned number of 64 bits (measured).
  if (!/^[ \t\v\f\r]*[+-]?[0-9]+$/.test(entry.value) || BigInt(entry.value.trim().replace('+', '')) >= 2n ** 64n) {
    const digits = /^["']?([0-9]{1,15})(?![0-9])/.exec(entry.value)?.[1];
    report.error({
      rule: 'config-version-number',
      at,
      message: `config_version must be a whole number, not "${entry.value}".`,
      why: 'Corosync before 3.1.10 crashes on every node that reads this file, even during a reload.',
      fix: digits === undefined ? null : replacing(`Change to ${digits}`, at, digits),
    });
  } else if (Number(entry.value) < 1) {
    const finding = {
      rule: 'config-version-positive',
      at,
      message: `config_version ${proxmox ? 'must' : 'should'} be 1 or higher.`,
      fix: replacing('Change to 1', at, '1'),
    };
    if (proxmox)
      report.error({ ...finding, why: 'pmxcfs does not install the file on the nodes.', rejectedBy: 'Proxmox VE' });
    else
      report.warn({
        ...finding,
        why: hasTree
          ? '/etc/pve accepts a new file only with a higher config_version.'
          : 'Corosync treats a config_version of 0 as not set.',
      });
  }
}

function checkType({ entry, wins }: StoredEntry, fact: KeyFact, subject: Subject, report: Report): void {
  if (subject.dialect === 'corosync2' && isOldValue(entry.name, entry.value)) return;
  const at = valueRange(entry);
  const { type } = fact;
  if (fact.section === 'totem' && fact.name === 'config_version') return checkConfigVersion(entry, subject, report);
  if (fact.section === 'totem' && fact.name === 'ip_dscp' && dscpOf(entry.value) === null) {
    const lower = entry.value.toLowerCase();
    (holdsForAll(subject.builds, (build) => !hasStrictParser(build)) ? report.warn : report.error)({
      rule: 'dscp',
      at,
      message: `ip_dscp must be a number from 0 to 63, cs0 to cs7, af11 to af43, or ef, not "${entry.value}".`,
      why: 'Corosync 3.1.10 and 3.2 reject the file. Older versions ignore the key, but would not start after an upgrade.',
      fix: dscpOf(lower) === null ? null : replacing(`Change to ${lower}`, at, lower),
    });
  }
  // The newer parser no longer knows the timers of the redundant rings.
  if (type.kind === 'number' && !(fact.name.startsWith('rrp_') && holdsForAll(subject.builds, hasStrictParser))) {
    const least = fact.name === 'linknumber' || fact.name === 'nodeid' ? 0 : type.min;
    const most = fact.name === 'linknumber' ? 255 : type.max;
    const value = wholeNumber(entry.value);
    if (value !== null && value >= least && value <= most) return;
    const meant = suggestValue(fact, entry.value);
    (isUnchecked(fact) ? report.warn : report.error)({
      rule: 'number',
      at,
      message: describeInvalidValue(fact, entry.value),
      why: fact.section.startsWith('resources.') ? 'Corosync uses the default instead.' : 'Corosync rejects the file.',
      fix: meant === null ? null : replacing(`Change to ${meant}`, at, meant),
    });
  } else if (type.kind === 'choice' && !type.values.includes(normalizeChoice(fact, entry.value))) {
    if (wins || CHECKED_WHEN_READ.has(`${fact.section}.${fact.name}`)) reportChoice(entry, fact, subject, report);
  }
}

/** Corosync also accepts priorities in capitals, and `error` for `err` (tried). */
function normalizeChoice({ name }: KeyFact, value: string): string {
  if (!/_priority$|^syslog_level$/.test(name)) return value;
  const word = value.toLowerCase();
  return word === 'error' ? 'err' : word;
}

/** Keys whose every line is checked. For all others Corosync checks only the value in effect (tried with corosync -t). */
const CHECKED_WHEN_READ = new Set([
  'totem.crypto_cipher',
  'totem.crypto_hash',
  'totem.crypto_model',
  'totem.ip_version',
  'totem.knet_compression_model',
  'system.qb_ipc_type',
  'system.sched_rr',
  'system.move_to_root_cgroup',
  'system.allow_knet_handle_fallback',
]);

/** Keys for which Corosync silently accepts any word (each tried with corosync -t). */
const UNCHECKED = new Set([
  'totem.rrp_mode',
  'totem.clear_node_high_bit',
  'totem.interface.broadcast',
  'totem.block_unlisted_ips',
  'totem.cancel_token_hold_on_retransmit',
  ...['timestamp', 'fileline', 'function_name', 'blackbox'].map((name) => `logging.logger_subsys.${name}`),
]);
const isUnchecked = ({ section, name }: KeyFact): boolean =>
  UNCHECKED.has(`${section}.${name}`) || section === 'logging.logging_daemon' || section.startsWith('resources.');

function reportChoice(entry: Entry, fact: KeyFact, { dialect }: Subject, report: Report): void {
  const at = valueRange(entry);
  const meant = suggestValue(fact, entry.value);
  const fix = meant === null ? null : replacing(`Change to "${meant}"`, at, meant);
  const message = describeInvalidValue(fact, entry.value);
  if (fact.name === 'secauth') {
    const isOld = dialect === 'corosync2';
    const why = isOld
      ? 'Corosync 2 silently treats any value other than "off" as on.'
      : 'Corosync silently treats any value other than "on" as off, which leaves cluster traffic unencrypted.';
    report.warn({ rule: 'secauth-word', at, message, why, fix: isOld ? replacing('Change to "on"', at, 'on') : fix });
  } else if (
    (isUnchecked(fact) && (fact.name !== 'rrp_mode' || dialect !== 'corosync2')) ||
    (fact.name === 'knet_compression_model' && dialect !== 'corosync3') ||
    (fact.name === 'transport' && dialect === 'corosync2')
  ) {
    report.warn({ rule: 'choice-ignored', at, message, why: 'Corosync silently uses the default instead.', fix });
  } else {
    const isProvider = fact.name === 'provider';
    const accepted = isOldValue(entry.name, entry.value) ? ' Only Corosync 2 accepts this value.' : '';
    report.error({
      rule: isProvider ? 'quorum-provider' : 'choice',
      at,
      message,
      why: isProvider ? 'Corosync does not start with this setting.' : `Corosync rejects the file.${accepted}`,
      fix,
      // Corosync checks these values only when it starts (seen).
      timeBomb: fact.name === 'link_mode' || isProvider || fact.section.startsWith('logging'),
    });
  }
}

function checkRepeats({ document }: Subject, section: Section, report: Report): void {
  // Each line of uidgid adds a user or a group.
  if (section.path === 'uidgid') return;
  const seen = new Map<string, Entry>();
  const firstWins = ['logging.logger_subsys', 'logging.logging_daemon'].includes(section.path);
  for (const entry of section.entries) {
    const before = seen.get(entry.name);
    seen.set(entry.name, entry);
    if (before === undefined) continue;
    const [ignored, used] = firstWins ? [entry, before] : [before, entry];
    report.warn({
      rule: 'repeated-key',
      at: lineRange(document, ignored.line),
      message: `"${entry.name}" is also set on line ${used.line}.`,
      why: `Only the ${firstWins ? 'first' : 'last'} value takes effect.`,
      fix: removingLine(ignored),
    });
  }
}
