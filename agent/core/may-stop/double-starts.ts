/** Finds the services that a node starts by itself at its next boot, while Pacemaker runs them elsewhere. Pure. */
import type { Finding } from '../health/finding.ts';

export const listDoubleStarts = (findings: readonly Finding[], booting: readonly string[]): Finding[] =>
  findings.filter(
    ({ id, nodes, severity }) =>
      id === 'unit-enabled-at-boot' && severity !== 'info' && nodes.some((name) => booting.includes(name)),
  );
