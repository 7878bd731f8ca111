/** A cluster with sbd, for the tests of watchdog fencing. */
import type { Sbd } from '../../../agent/core/pacemaker/fencing/sbd.ts';

export const sbd = (more: Partial<Sbd> = {}): Sbd => ({
  runs: true,
  isEnabled: true,
  hasDisk: false,
  timeoutS: 5,
  hasTimeoutOption: false,
  isStale: false,
  ...more,
});

export function confOf(nodes: number): string {
  const node = (id: number): string =>
    `  node {\n    name: pve${id}\n    nodeid: ${id}\n    ring0_addr: 10.0.0.${id}\n  }\n`;
  const all = Array.from({ length: nodes }, (_, index) => node(index + 1)).join('');
  return `totem {\n  version: 2\n  cluster_name: c\n}\nnodelist {\n${all}}\nquorum {\n  provider: corosync_votequorum\n}\n`;
}
