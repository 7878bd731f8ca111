/** Generates the entries of agent/manual/findings.md from the catalogue of faults and the proofs in test/fixes. */
import { CATALOGUE } from '../../agent/core/health/faults/catalogue.ts';
import { reportFault, type Fault } from '../../agent/core/health/faults/fault.ts';
import { CHECK_IDS, CHECK_TITLES } from '../../agent/core/health/finding.ts';
import type { Unprovoked } from '../../test/fixes/proof.ts';

const SEVERITY_NAMES = { error: 'error', warning: 'warning', info: 'note' } as const;

const escapeMarkdown = (text: string): string => text.replace(/[\\*<`~[]/g, '\\$&');

function describeEffect(fault: Fault): string {
  const subject = `This ${SEVERITY_NAMES[fault.severity]}`;
  const check = `the check *${CHECK_TITLES[fault.check]}*`;
  switch (reportFault(fault, { message: '' }).impact) {
    case 'advice':
      return `${subject} is listed under ${check}, but does not fail it.`;
    case 'off':
      return `${subject} is listed under ${check}. It does not fail the check, because an administrator has chosen this state.`;
    case 'unknown':
      return `${subject} makes the result of ${check} unknown.`;
    default:
      return `${subject} fails ${check}.`;
  }
}

const describeProof = (untested: Unprovoked | undefined): string =>
  untested === undefined
    ? 'The fix is tested.'
    : `**The fix is untested.** Reason: ${escapeMarkdown(untested.reason)} The advice is based on: ${escapeMarkdown(untested.source).replace(/\.?$/, '.')}`;

function formatEntry(fault: Fault, unprovoked: readonly Unprovoked[]): string {
  const { explanation, id, releasedId = id } = fault;
  const facts = [
    describeEffect(fault),
    ...(releasedId === id ? [] : [`In JSON output, its \`id\` is \`${releasedId}\`.`]),
    describeProof(unprovoked.find((entry) => entry.fault === id)),
  ];
  return `### ${id}\n\n${escapeMarkdown(explanation)} **Fix:** ${fault.fixSummary}\n${facts.join(' ')}`;
}

/** `unprovoked`: the faults without a proof. test/unit/health/fix-proofs.test.ts makes sure that all others have one. */
export function formatFindings(unprovoked: readonly Unprovoked[]): string {
  const sections = CHECK_IDS.flatMap((check) => [
    `## ${CHECK_TITLES[check]}`,
    ...CATALOGUE.filter((fault) => fault.check === check)
      .toSorted((a, b) => a.id.localeCompare(b.id, 'en'))
      .map((fault) => formatEntry(fault, unprovoked)),
  ]);
  return `\n\n${sections.join('\n\n')}\n\n`;
}
