/**
 * The result of a check before a change, in the form that agents of all releases send and that --json prints. Unlike a finding,
 * it also names what has passed.
 */
import { finding, type Finding, type Severity } from './finding.ts';

interface CheckResult {
  readonly id: string;
  readonly title: string;
  readonly state: 'pass' | 'warn' | 'fail';
  readonly detail: string;
}

const SEVERITY: Readonly<Record<CheckResult['state'], Severity>> = { pass: 'info', warn: 'warning', fail: 'error' };

/** The detail of a check ends with its remedy. */
export const findingOfCheck = ({ detail, id, state, title }: CheckResult): Finding<string> =>
  finding(id, SEVERITY[state], detail, { summary: title });
