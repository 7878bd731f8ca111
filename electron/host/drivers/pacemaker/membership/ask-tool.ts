/** Asks the members which tool manages their cluster. The observation may lack an answer, because crmsh starts slowly on a busy node. */
import { TOOL_SIGNS } from '../../../../../agent/core/read-host/observation/questions.ts';
import { readToolSigns } from '../../../../../agent/core/read-host/observation/read-observation.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import type { AdoptedManager } from '../../../api.ts';
import { chooseTool } from '../../../read-host/cluster-tool.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import type { PacemakerTool } from './member-facts.ts';

const ASK_MS = 60_000;

/** Rejects when no member responds: the app must not edit the files itself behind a tool that it failed to see. */
export async function askTool(
  manager: AdoptedManager,
  members: readonly Pick<TrialHost, 'shell'>[],
): Promise<PacemakerTool | null> {
  if (manager !== 'pacemaker') return null;
  const results = await Promise.allSettled(
    members.map((member) => member.shell(`${TOOL_SIGNS}\nprintf '\\f'\ncrm --version 2>/dev/null\nexit 0`, ASK_MS)),
  );
  const signs = results.flatMap((result) => {
    const [printed = null, crmVersion = null] = result.status === 'fulfilled' ? result.value.split('\f') : [];
    return printed === null ? [] : [readToolSigns(printed, crmVersion)];
  });
  if (signs.length === 0) {
    const reasons = results.flatMap((result) => (result.status === 'rejected' ? messageOf(result.reason) : []));
    throw new Error(['No node has reported whether pcs or crmsh manages the cluster.', ...reasons].join(' '));
  }
  const tool = chooseTool(manager, signs);
  return tool === 'pvecm' ? null : tool;
}
