/** Asks the members which tool manages their cluster. The periodic inspection allows a question 4 s, and crmsh may need longer to start. */
import { messageOf } from '../../../../../agent/result.ts';
import type { AdoptedManager } from '../../../api.ts';
import { chooseTool, TOOL_SIGNS } from '../../../inspect/cluster-tool.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import type { PacemakerTool } from './member-facts.ts';

const ASK_MS = 60_000;

/** Rejects when no member responds: the app must not edit the files itself behind a tool that it failed to see. */
export async function askTool(
  manager: AdoptedManager,
  members: readonly Pick<TrialHost, 'shell'>[],
): Promise<PacemakerTool | null> {
  if (manager !== 'pacemaker') return null;
  const results = await Promise.allSettled(members.map((member) => member.shell(`${TOOL_SIGNS}\nexit 0`, ASK_MS)));
  const signs = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.split(/\s+/)] : []));
  if (signs.length === 0) {
    const reasons = results.flatMap((result) => (result.status === 'rejected' ? messageOf(result.reason) : []));
    throw new Error(['No node has reported whether pcs or crmsh manages the cluster.', ...reasons].join(' '));
  }
  const tool = chooseTool(manager, signs);
  return tool === 'pvecm' ? null : tool;
}
