/** Every finding that the assessment makes of the recorded real clusters. */
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { listRecordings, viewOfPhase } from '../../broken-states/recorded-views.ts';

export const listRecordedFindings = (): Finding[] =>
  (['pcs', 'proxmox'] as const)
    .flatMap(listRecordings)
    .flatMap(({ broken, restored }) => [broken ?? [], restored].flat())
    .flatMap((phase) => viewOfPhase(phase) ?? [])
    .flatMap(({ findings, health, members }) => [
      ...findings,
      ...listFindings(health.checks, 'no'),
      ...members.flatMap((member) => member.findings ?? []),
    ])
    .flatMap(withEffects);
