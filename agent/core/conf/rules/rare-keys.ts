/** Rules for rarely used keys. Each was seen to keep Corosync 3.1.7 from starting. */
import { requiresEncryption } from '../builds.ts';
import { readIpv4 } from '../address.ts';
import { model, wholeNumber } from '../model.ts';
import { checkAddress } from './nodes.ts';
import {
  type ConfDocument,
  type Section,
  allSections,
  entryAt,
  lineRange,
  nameRange,
  sectionsAt,
  valueRange,
} from '../syntax.ts';
import { type Report, type Subject, removingLine } from './report.ts';
import { transportOf } from '../defaults.ts';
import { MIN_KEY_LENGTH } from '../encryption.ts';
import { keyFact } from '../keys.ts';

/** The greatest length of a cluster key in corosync.conf itself, in characters. */
const MAX_KEY_LENGTH = 4096;

export function checkRareKeys(subject: Subject, report: Report): void {
  const { document } = subject;
  const { totem } = model(document);
  const usesKey = totem.secauth === 'on' || (totem.cryptoHash ?? 'none') !== 'none';
  checkKey({ document }, usesKey || subject.builds.some(requiresEncryption), report);
  const group = entryAt(document, 'totem.interface', 'mcastaddr');
  // Corosync checks the address with every transport (measured).
  if (group !== null) checkAddress(group, report);
  if (transportOf(subject) === 'udp') checkMulticast({ document }, totem, report);
  const stateDir = entryAt(document, 'system', 'state_dir');
  if (stateDir !== null && !/^[./]/.test(stateDir.value)) {
    report.error({
      rule: 'state-dir',
      at: valueRange(stateDir),
      message: `state_dir must be the absolute path of a directory, not "${stateDir.value}".`,
      why: 'Corosync does not start if the directory does not exist.',
    });
  }
  const priority = entryAt(document, 'system', 'priority');
  if (priority !== null && !/^(max|min|[+-]?[0-9]+)$/.test(priority.value)) {
    report.error({
      rule: 'priority',
      at: valueRange(priority),
      message: `priority must be "max", "min" or a whole number, not "${priority.value}".`,
      why: 'Corosync does not start with this setting.',
    });
  }
}

function checkKey({ document }: Pick<Subject, 'document'>, used: boolean, report: Report): void {
  const key = entryAt(document, 'totem', 'key');
  if (key === null || !used || (key.value.length >= MIN_KEY_LENGTH && key.value.length <= MAX_KEY_LENGTH)) return;
  report.error({
    rule: 'key-length',
    at: valueRange(key),
    message: `An inline key must have ${MIN_KEY_LENGTH} to ${MAX_KEY_LENGTH} characters, but this one has ${key.value.length}.`,
    why: 'Corosync rejects the file. It is safer to keep the key in a separate file (keyfile).',
  });
}

function checkMulticast(
  { document }: Pick<Subject, 'document'>,
  totem: ReturnType<typeof model>['totem'],
  report: Report,
): void {
  const [section] = sectionsAt(document, 'totem');
  const address = entryAt(document, 'totem.interface', 'mcastaddr');
  const isBroadcast = entryAt(document, 'totem.interface', 'broadcast')?.value === 'yes';
  if (address === null && !isBroadcast && totem.clusterName === null && section !== undefined) {
    report.error({
      rule: 'multicast-missing',
      at: nameRange(section),
      message: 'The udp transport needs a cluster_name or an mcastaddr.',
      why: 'Corosync derives the default multicast address from the name, and rejects a file that has neither.',
    });
  }
  const bits = readIpv4(address?.value ?? '');
  // 224.0.0.0/4
  if (address !== null && bits !== null && (bits < 0xe0_00_00_00 || bits > 0xef_ff_ff_ff)) {
    report.error({
      rule: 'multicast-address',
      at: valueRange(address),
      message: `${address.value} is not a multicast address (224.0.0.0 to 239.255.255.255).`,
      why: 'Corosync rejects the file.',
    });
  }
}

/** Sections that need a certain key, or allow only one. */
export function checkSections({ document }: Subject, report: Report): void {
  for (const section of allSections(document.root)) checkSection(section, document, report);
}

function checkSection(section: Section, document: ConfDocument, report: Report): void {
  const lacks = (name: string): boolean => !section.entries.some((entry) => entry.name === name);
  const needed =
    // Nested sections follow the same rule.
    section.path.startsWith('logging.logger_subsys')
      ? 'subsys'
      : section.path.startsWith('logging.logging_daemon')
        ? 'name'
        : null;
  if (needed !== null && lacks(needed)) {
    report.error({
      rule: 'section-needs-key',
      // Corosync reports the line where the section ends.
      at: section.closeLine === null ? nameRange(section) : lineRange(document, section.closeLine),
      message: `This ${section.name} section needs a "${needed}" key.`,
      why: 'Corosync rejects the file.',
    });
  }
  for (const entry of section.entries) {
    if (section.path === 'totem.interface.member' && entry.name !== 'memberaddr') {
      report.error({
        rule: 'member-key',
        at: nameRange(entry),
        message: 'Only memberaddr is allowed in a member section.',
        why: 'Corosync rejects the file. Corosync 3 takes its members from the nodelist.',
      });
    }
    const isPoll = entry.name === 'poll_period' && section.path.startsWith('resources.');
    if (isPoll && wholeNumber(entry.value) === null) {
      report.error({
        rule: 'poll-period',
        at: valueRange(entry),
        message: `poll_period must be a whole number, not "${entry.value}".`,
        why: 'Corosync crashes on this value.',
      });
    }
  }
}

/** Keys of one node or link, by its position: `nodelist.node.2.nodeid`. */
const NODE = /^nodelist\.node\.\d+\.[^.]+$/;
const LINK = /^totem\.interface\.\d+\.[^.]+$/;

/**
 * Keys with dots outside of all sections: `totem.link_mode: active` has the same effect as the key in its section. Numbers
 * written in that way are stored as text and not read (seen with corosync -t and at real starts).
 */
export function checkDotted({ document }: Subject, report: Report): void {
  for (const entry of document.root.entries) {
    const dot = entry.name.lastIndexOf('.');
    if (dot < 0) continue;
    const fix = removingLine(entry);
    if (NODE.test(entry.name) || LINK.test(entry.name)) {
      const isNode = NODE.test(entry.name);
      (isNode ? report.error : report.warn)({
        rule: 'dotted-place',
        at: nameRange(entry),
        message: `"${entry.name}" overrides a value in the corresponding ${isNode ? 'node' : 'link'} section.`,
        why: isNode
          ? 'In this dotted notation, setting a nodeid prevents Corosync from starting, and setting an address disconnects the node. Move the value into the node section.'
          : 'Corosync ignores numeric values in dotted notation here and uses the default. Move the value into the section.',
        fix,
      });
      continue;
    }
    const fact = keyFact(entry.name.slice(0, dot), entry.name.slice(dot + 1));
    if (fact?.type.kind === 'number') {
      report.warn({
        rule: 'dotted-number',
        at: nameRange(entry),
        message: `"${entry.name}" has no effect: Corosync reads numeric options only inside their own section.`,
        why: 'If this line comes after the section, Corosync also ignores the value set in the section and uses the default.',
        fix,
      });
    } else if (fact?.type.kind === 'choice' && !fact.type.values.includes(entry.value)) {
      report.error({
        rule: 'choice',
        at: valueRange(entry),
        message: `${entry.name} must be one of ${fact.type.values.map((value) => `"${value}"`).join(', ')}, not "${entry.value}".`,
        why: 'Corosync treats this line as a key inside the section and does not start.',
      });
    }
  }
}
