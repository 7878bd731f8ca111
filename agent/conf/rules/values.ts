/** Rules for single values: types and ranges, unknown, repeated and missing keys, sections in the wrong place. */
import type { KeyFact } from '../key-facts.ts';
import { SECTIONS, isOpenSection, keyFact, keysOf } from '../keys.ts';
import { linkOfKey, wholeNumber } from '../model.ts';
import { type StoredEntry, storedEntries } from '../cmap.ts';
import { type Entry, type Section, allSections, entryAt, lineRange, nameRange, valueRange } from '../syntax.ts';
import { isNewKey, isOldValue, OLD_SECTIONS } from './corosync2.ts';
import { dscpOf } from '../dscp.ts';
import { setValue } from '../edits.ts';
import { editing, type Report, type Subject, nearest, removingLines, replacing } from './report.ts';
import { numberMeant, unitName } from './units.ts';

export function checkValues(subject: Subject, report: Report): void {
  for (const section of allSections(subject.document.root)) {
    if (subject.dialect !== 'corosync2' || !OLD_SECTIONS.has(section.path)) checkPlace(section, report);
    if (!isOpenSection(section.path)) checkRepeats(subject, section, report);
  }
  for (const stored of storedEntries(subject.document)) {
    const { entry, section, path } = stored;
    const fact = keyFact(path, entry.name);
    if (fact !== null && subject.dialect === 'corosync2' && isNewKey(path, entry.name))
      report.warn({
        rule: 'unknown-key',
        at: nameRange(entry),
        message: `${entry.name} is a key of Corosync 3.`,
        why: 'Corosync 2 ignores it without a message.',
      });
    else if (fact !== null) checkType(stored, fact, subject, report);
    else if (Object.hasOwn(SECTIONS, section.path) && !isOpenSection(section.path)) unknownKey(section, entry, report);
  }
  for (const entry of subject.document.root.entries) {
    if (entry.name === 'compatibility' || entry.name.includes('.')) continue;
    report.warn({
      rule: 'key-outside-section',
      at: nameRange(entry),
      message: `"${entry.name}" stands outside of every section.`,
      why: 'Corosync ignores it.',
    });
  }
}

function checkPlace(section: Section, report: Report): void {
  if (Object.hasOwn(SECTIONS, section.path) || isOpenSection(section.path) || section.name === '') return;
  const elsewhere = Object.keys(SECTIONS).find((path) => path.split('.').at(-1) === section.name);
  const near = nearest(section.path, Object.keys(SECTIONS));
  const name = near?.split('.').at(-1);
  report.warn({
    rule: 'unknown-section',
    at: nameRange(section),
    message:
      elsewhere === undefined
        ? `There is no section "${section.path}".${name === undefined ? '' : ` Did you mean "${name}"?`}`
        : `The section "${section.name}" counts only as ${elsewhere.replace('.', ' > ')}.`,
    why: 'Corosync ignores it and what is in it, without a message. Is a "}" missing or misplaced?',
    fix:
      elsewhere === undefined && name !== undefined ? replacing(`Change to "${name}"`, nameRange(section), name) : null,
  });
}

function unknownKey(section: Section, entry: Entry, report: Report): void {
  if (section.path === 'nodelist.node' && linkOfKey(entry.name) !== null) return;
  if (section.path === 'uidgid') {
    report.error({
      rule: 'uidgid-key',
      at: nameRange(entry),
      message: `"${entry.name}" may not stand in uidgid: only uid and gid may.`,
      why: 'Corosync refuses the file.',
    });
    return;
  }
  const near = nearest(
    entry.name,
    keysOf(section.path).map((fact) => fact.name),
  );
  report.warn({
    rule: 'unknown-key',
    at: nameRange(entry),
    message: `There is no key "${entry.name}" in ${section.path.replace('.', ' > ')}.${near === null ? '' : ` Did you mean "${near}"?`}`,
    why: 'Corosync ignores it without a message.',
    fix: near === null ? null : replacing(`Change to "${near}"`, nameRange(entry), near),
  });
}

function checkType({ entry, wins }: StoredEntry, fact: KeyFact, { dialect, hasTree }: Subject, report: Report): void {
  if (dialect === 'corosync2' && isOldValue(entry.name, entry.value)) return;
  const at = valueRange(entry);
  const { type } = fact;
  if (fact.section === 'totem' && fact.name === 'config_version') {
    // An unsigned number of 64 bits (measured).
    if (!/^[ \t\v\f\r]*[+-]?[0-9]+$/.test(entry.value) || BigInt(entry.value.trim().replace('+', '')) >= 2n ** 64n) {
      const digits = /^[0-9]{1,15}(?![0-9])/.exec(entry.value)?.[0];
      report.error({
        rule: 'config-version-number',
        at,
        message: `config_version must be a whole number, not "${entry.value}".`,
        why: 'Corosync before 3.1.10 crashes on it: every node that reads this file would go down, at a reload too.',
        fix: digits === undefined ? null : replacing(`Change to ${digits}`, at, digits),
      });
    } else if (Number(entry.value) < 1) {
      report.warn({
        rule: 'config-version-positive',
        at,
        message: 'config_version should be 1 or higher.',
        why: hasTree
          ? 'The configuration tree takes a new file over only when its config_version is higher than the old one.'
          : 'Corosync takes 0 for no version.',
      });
    }
    return;
  }
  if (fact.section === 'totem' && fact.name === 'ip_dscp' && dscpOf(entry.value) === null) {
    const lower = entry.value.toLowerCase();
    report.error({
      rule: 'dscp',
      at,
      message: `ip_dscp must be a number from 0 to 63, cs0 to cs7, af11 to af43, or ef, not "${entry.value}".`,
      why: 'Corosync refuses the file since 3.1.10. Older versions ignore the key, and would not start after an upgrade.',
      fix: dscpOf(lower) === null ? null : replacing(`Change to ${lower}`, at, lower),
    });
  }
  if (type.kind === 'number') {
    const least = fact.name === 'linknumber' || fact.name === 'nodeid' ? 0 : type.min;
    const fits = (text: string): boolean => {
      const value = wholeNumber(text);
      return value !== null && value >= least && value <= largest(fact, type.max);
    };
    if (fits(entry.value)) return;
    const digits = numberMeant(entry.value, fact);
    const words =
      type.max === 255 && fact.section === 'quorum' && /^(yes|on|true)$/i.test(entry.value)
        ? '1'
        : /^(no|off|false)$/i.test(entry.value)
          ? '0'
          : digits;
    const unit = unitName(fact);
    const say = isUnchecked(fact) && !fact.section.endsWith('device') ? report.warn : report.error;
    say({
      rule: 'number',
      at,
      message: `${fact.name} must be a whole number${unit === null ? '' : ` of ${unit}`} from ${type.min} to ${type.max}, not "${entry.value}".`,
      why: whyNoNumber(fact),
      fix: words === null || !fits(words) ? null : replacing(`Change to ${words}`, at, words),
    });
  } else if (type.kind === 'choice' && !type.values.includes(normal(fact, entry.value))) {
    if (wins || CHECKED_WHEN_READ.has(`${fact.section}.${fact.name}`)) {
      checkChoice(entry, fact, type.values, dialect, report);
    }
  }
}

const NO_QDEVICE = 'corosync-qdevice does not start with it.';

function whyNoNumber({ section }: KeyFact): string {
  if (section.startsWith('quorum.device.')) return NO_QDEVICE;
  return section.startsWith('resources.')
    ? 'Corosync does not take it: the default counts.'
    : 'Corosync refuses the file.';
}

/** Corosync also accepts priorities in capitals, and `error` for `err` (tried). */
const normal = ({ section, name, type }: KeyFact, value: string): string => {
  // utils_parse_bool_str (qdevices/utils.c of corosync-qdevice).
  if (section.startsWith('quorum.device.') && type.kind === 'choice' && type.values.includes('off'))
    return value
      .toLowerCase()
      .replace(/^(yes|1)$/, 'on')
      .replace(/^(no|0)$/, 'off');
  if (!/_priority$|^syslog_level$/.test(name)) return value;
  const word = value.toLowerCase();
  return word === 'error' ? 'err' : word;
};

/** Keys whose every line is checked. For all others Corosync checks only the value in effect (tried with corosync -t). */
const CHECKED_WHEN_READ = new Set([
  ...['totem.crypto_cipher', 'totem.crypto_hash', 'totem.crypto_model', 'totem.ip_version'],
  ...['totem.knet_compression_model', 'system.qb_ipc_type', 'system.sched_rr', 'system.move_to_root_cgroup'],
  'system.allow_knet_handle_fallback',
]);

const largest = (fact: KeyFact, max: number): number => (fact.name === 'linknumber' ? 255 : max);

/** Keys for which Corosync silently accepts any word (each tried with corosync -t). */
const UNCHECKED = new Set([
  ...['totem.rrp_mode', 'totem.clear_node_high_bit', 'totem.interface.broadcast', 'totem.block_unlisted_ips'],
  ...['totem.cancel_token_hold_on_retransmit', 'quorum.device.model'],
  ...['timestamp', 'fileline', 'function_name', 'blackbox'].map((name) => `logging.logger_subsys.${name}`),
]);
const isUnchecked = ({ section, name }: KeyFact): boolean =>
  UNCHECKED.has(`${section}.${name}`) ||
  section === 'logging.logging_daemon' ||
  section.startsWith('resources.') ||
  section.startsWith('quorum.device.');

/** The allowed word for on or off: some keys use on and off, others yes and no. */
function sameMeaning(word: string, values: readonly string[]): string | null {
  const meant = /^(yes|true|1|on|enabled?)$/i.test(word)
    ? ['on', 'yes']
    : /^(no|false|0|off|disabled?)$/i.test(word)
      ? ['off', 'no']
      : [];
  return meant.find((value) => values.includes(value)) ?? null;
}

function checkChoice(
  entry: Entry,
  fact: KeyFact,
  values: readonly string[],
  dialect: Subject['dialect'],
  report: Report,
): void {
  const at = valueRange(entry);
  const near =
    values.find((value) => value.toLowerCase() === entry.value.toLowerCase()) ??
    sameMeaning(entry.value, values) ??
    nearest(entry.value, values);
  const fix = near === null ? null : replacing(`Change to "${near}"`, at, near);
  const list = values.map((value) => `"${value}"`).join(', ');
  const message = `${fact.name} is ${values.length === 1 ? '' : 'one of '}${list}, not "${entry.value}".`;
  if (fact.name === 'secauth') {
    const on = replacing('Change to "on"', at, 'on');
    const isOld = dialect === 'corosync2';
    const why = isOld
      ? 'Any word but exactly "off" means on, without a message.'
      : 'Any word but exactly "on" means off, without a message: packets travel in the clear.';
    report.warn({
      rule: 'secauth-word',
      at,
      message,
      why,
      fix: isOld || /^(yes|true|1|on)$/i.test(entry.value) ? on : fix,
    });
  } else if (
    (isUnchecked(fact) && (fact.name !== 'rrp_mode' || dialect !== 'corosync2')) ||
    (fact.name === 'knet_compression_model' && dialect !== 'corosync3') ||
    (fact.name === 'transport' && dialect === 'corosync2')
  ) {
    report.warn({
      rule: 'choice-ignored',
      at,
      message,
      why: fact.section.startsWith('quorum.device')
        ? NO_QDEVICE
        : 'Corosync does not look at it and says nothing: it means the default.',
      fix,
    });
  } else {
    const start = fact.name === 'provider' ? 'Corosync does not start with it.' : 'Corosync refuses the file.';
    // Corosync checks these values only when it starts (seen).
    const timeBomb = fact.name === 'link_mode' || fact.name === 'provider' || fact.section.startsWith('logging');
    report.error({
      rule: fact.name === 'provider' ? 'quorum-provider' : 'choice',
      at,
      message,
      why: start,
      fix,
      timeBomb,
    });
  }
}

function checkRepeats({ document }: Subject, section: Section, report: Report): void {
  const seen = new Map<string, Entry>();
  const firstCounts = ['logging.logger_subsys', 'logging.logging_daemon'].includes(section.path);
  for (const entry of section.entries) {
    const before = seen.get(entry.name);
    seen.set(entry.name, entry);
    if (before === undefined) continue;
    const [idle, counts] = firstCounts ? [entry, before] : [before, entry];
    report.warn({
      rule: 'repeated-key',
      at: lineRange(document, idle.line),
      message: `"${entry.name}" stands here and on line ${counts.line}.`,
      why: `The ${firstCounts ? 'first' : 'last'} one counts.`,
      fix: removingLines('Remove this line', idle.line, idle.line),
    });
  }
}

export function checkRequired({ document, dialect, hasTree }: Subject, report: Report): void {
  const totem = document.root.sections.find((section) => section.name === 'totem');
  const at = totem === undefined ? lineRange(document, 1) : nameRange(totem);
  const version = entryAt(document, 'totem', 'version');
  const insert = (name: string, value: string) =>
    editing(`Add "${name}: ${value}"`, document, (text) => setValue(text, 'totem', name, value));
  if (totem === undefined) {
    report.error({
      rule: 'totem-missing',
      at,
      message: 'There is no totem section.',
      why: 'Corosync refuses a file without totem.version.',
    });
    return;
  }
  if (version === null || Number(version.value) !== 2) {
    report.error({
      rule: 'totem-version',
      at: version === null ? at : valueRange(version),
      message: version === null ? 'totem needs "version: 2".' : `totem.version must be 2, not "${version.value}".`,
      why: 'Corosync does not start without it, though a reload takes the file.',
      fix: version === null ? insert('version', '2') : replacing('Change to 2', valueRange(version), '2'),
    });
  }
  if (entryAt(document, 'totem', 'config_version') === null) {
    report.warn({
      rule: 'config-version-missing',
      at,
      message: 'config_version is missing.',
      why: `Nodes cannot tell an old file from a new one${hasTree ? ', and the configuration tree does not take the file over' : ''}.`,
      fix: insert('config_version', '1'),
    });
  }
  if (entryAt(document, 'totem', 'cluster_name') === null) {
    const finding = {
      rule: 'cluster-name-missing',
      at,
      message: 'cluster_name is missing.',
      why: 'It keeps apart the packets of clusters on one network.',
    };
    if (dialect === 'bundled') report.error(finding);
    else report.warn(finding);
  }
}
