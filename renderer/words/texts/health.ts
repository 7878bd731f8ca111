/** The texts of renderer/health. The findings themselves come from agent/health, which the commands use too. */
import type { Shown } from './shown.ts';

export const texts = {
  findings: 'Findings',
  evidence: 'Evidence',
  severity: { error: 'error', warning: 'warning', info: 'note' },
  outcome: { error: 'failed', warning: 'warning', info: 'passed' },
  showAll: (count: Shown) => `Show all ${count}`,
  bringBack: (name: Shown) => `Bring ${name} back`,
  couldNotBringBack: 'The node could not be brought back',
} as const;
