/** Runs the functions of node-scripts/qdevice.sh on nodes and on the QDevice server. */
import { listNames } from '../../../../../agent/core/conf/named-node.ts';
import { QDEVICE_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { until } from '../wait.ts';

export const SETTLE_MS = 60_000;
const SCRIPT_MS = 120_000;

export const runQDeviceShell = (host: TrialHost, script: string, input = ''): Promise<string> =>
  host.shell(`${STACK_SHELL}${QDEVICE_SHELL}\n${script}`, SCRIPT_MS, input);

/** Waits until the shell condition holds on every node. */
export const waitOnAll = (nodes: readonly TrialHost[], condition: string, failure: string): Promise<void> =>
  until(SETTLE_MS, async () => {
    const answers = await Promise.all(nodes.map((node) => runQDeviceShell(node, `if ${condition}; then echo yes; fi`)));
    const late = nodes.filter((_node, index) => answers[index] !== 'yes');
    return late.length === 0 ? null : `${failure} on ${listNames(late)}`;
  });
