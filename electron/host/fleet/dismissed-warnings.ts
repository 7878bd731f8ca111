/** Turns the warnings that an administrator has dismissed into notes. Pure. */
import { withFindings } from '../../../agent/core/health/full-check/checkup.ts';
import { isDismissible, worstFirst, type Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterCheckup } from '../api.ts';

/** A line of evidence names one event, so a later event brings the warning back. */
const listEvents = ({ evidence }: Finding): string[] => evidence.map(({ node, text }) => `${node}: ${text}`);

export const listDismissibleEvents = ({ findings }: ClusterCheckup): string[] =>
  findings.filter(isDismissible).flatMap(listEvents);

export function withoutDismissed(checkup: ClusterCheckup, dismissed: ReadonlySet<string>): ClusterCheckup {
  const demote = (found: Finding): Finding =>
    isDismissible(found) && listEvents(found).every((event) => dismissed.has(event))
      ? { ...found, severity: 'info' }
      : found;
  if (checkup.findings.every((found) => demote(found) === found)) return checkup;
  const verdict = checkup.silent.length > 0 ? 'incomplete' : 'healthy';
  const news = worstFirst(checkup.news.map(demote));
  return withFindings<ClusterCheckup>({ ...checkup, verdict, findings: [], news }, checkup.findings.map(demote));
}
