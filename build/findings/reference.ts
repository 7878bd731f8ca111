/** Generates the entries of agent/manual/findings.md from the catalogue of faults and the proofs in test/fixes. */
import { CATALOGUE } from '../../agent/core/health/faults/catalogue.ts';
import { reportFault, type Fault } from '../../agent/core/health/faults/fault.ts';
import { CHECK_IDS, CHECK_TITLES } from '../../agent/core/health/finding.ts';
import type { Coverage } from '../../test/fixes/coverage.ts';

const SEVERITY_NAMES = { error: 'Error', warning: 'Warning', info: 'Note' } as const;

const escapeMarkdown = (text: string): string => text.replace(/[\\*<`~[]/g, '\\$&');

/** The introduction of the page explains these words. */
function describeEffect(fault: Fault): string {
  const severity = SEVERITY_NAMES[fault.severity];
  switch (reportFault(fault, { message: '' }).impact) {
    case 'advice':
      return `${severity}.`;
    case 'off':
      return `${severity}, intended state.`;
    case 'unknown':
      return `${severity}, check unknown.`;
    default:
      return `${severity}, check fails.`;
  }
}

function describeProof(id: string, { fixed, unprovoked }: Coverage): string {
  const untested = unprovoked.find(({ fault }) => fault === id);
  if (untested !== undefined)
    return `**Untested.** ${escapeMarkdown(untested.reason)} Source: ${escapeMarkdown(untested.source).replace(/\.?$/, '.')}`;
  return fixed.includes(id) ? 'Fix tested.' : '**Only detection tested.**';
}

export const formatCoverage = ({ detected, fixed, unprovoked }: Coverage): string =>
  `\n\nOf the ${CATALOGUE.length} findings, ${fixed.length} have a fix that is tested as shown. For ${detected.length}, only the detection is tested, and ${unprovoked.length} are untested.\n\n`;

function formatEntry(fault: Fault, coverage: Coverage): string {
  const { explanation, id, releasedId = id } = fault;
  const facts = [
    describeEffect(fault),
    ...(releasedId === id ? [] : [`JSON \`id\`: \`${releasedId}\`.`]),
    describeProof(id, coverage),
  ];
  return `### ${id}\n\n${escapeMarkdown(explanation)} **Fix:** ${fault.fixSummary}\n${facts.join(' ')}`;
}

/** test/unit/health/fix-proofs.test.ts makes sure that the coverage has each fault once. */
export function formatFindings(coverage: Coverage): string {
  const sections = CHECK_IDS.flatMap((check) => [
    `## ${CHECK_TITLES[check]}`,
    ...CATALOGUE.filter((fault) => fault.check === check)
      .toSorted((a, b) => a.id.localeCompare(b.id, 'en'))
      .map((fault) => formatEntry(fault, coverage)),
  ]);
  return `\n\n${sections.join('\n\n')}\n\n`;
}
