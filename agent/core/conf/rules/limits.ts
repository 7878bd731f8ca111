/** A corosync.conf must not exceed these limits. A larger one gets one finding at once, and no other rule reads it. */
import { MAX_CONF_BYTES } from '../bytes.ts';
import { type ConfDocument, MAX_PATH_LENGTH, allSections, lineRange, nameRange, print, sectionsAt } from '../syntax.ts';
import type { Mistake } from './report.ts';

/** PROCESSOR_COUNT_MAX of Corosync's totem.h. It does not check the number, and writes beyond its memory (seen with 390). */
export const MAX_NODES = 384;

export const LIMITS = [
  `At most ${MAX_NODES} nodes.`,
  'At most 510 bytes per line.',
  `The dotted path of a nested section must be shorter than ${MAX_PATH_LENGTH} characters.`,
  'At most 1 MiB in total.',
];

/** Null for a file within the limits. */
export function exceeded(document: ConfDocument): Mistake | null {
  if (new TextEncoder().encode(print(document)).length > MAX_CONF_BYTES) {
    return {
      rule: 'file-too-large',
      at: lineRange(document, 1),
      message: 'This file is larger than 1 MiB.',
      why: '/etc/pve cannot store a file this large. Ringmaster does not check the contents of such a file.',
    };
  }
  for (const section of allSections(document.root)) {
    // Corosync takes one character less for a section that is in no other.
    const longest = section.path === section.name ? MAX_PATH_LENGTH - 2 : MAX_PATH_LENGTH - 1;
    if (section.path.length <= longest) continue;
    return {
      rule: 'sections-too-deep',
      at: nameRange(section),
      message: `The path of this nested section is longer than ${longest} characters.`,
      why: 'Corosync rejects the file. Check for missing closing braces further up.',
    };
  }
  const nodes = sectionsAt(document, 'nodelist.node');
  const extra = nodes[MAX_NODES];
  if (extra === undefined) return null;
  return {
    rule: 'too-many-nodes',
    at: nameRange(extra),
    message: `The nodelist has ${nodes.length} nodes, but the maximum is ${MAX_NODES}.`,
    why: 'Corosync does not check this limit and fails unpredictably.',
  };
}
