/** Takes a host into a cluster of Proxmox VE, whose own pvecm writes corosync.conf (join.ts). */
import { addNode } from '../../../../../agent/conf/index.ts';
import { checkPlainName } from '../../../../../agent/conf/valid-names.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import { describeNewNode, reachesMembers, type PreparedJoin } from '../new-node.ts';
import { couldNotReturn } from '../plan.ts';
import { selfFencingChecks } from '../self-fencing.ts';
import { absentOf, type Survey } from '../survey.ts';
import type { Watch } from '../watch.ts';
import { checkNewcomer, lookAtNewcomer } from './join-rules.ts';
import { joinProxmox, loginCheck } from './join.ts';

export async function prepareProxmoxJoin(fleet: Fleet, clusterId: string, link: RemoteHost): Promise<PreparedJoin> {
  const node = await describeNewNode(fleet, clusterId, link, whyNotWithAbsent);
  const { addresses, facts, survey, host, name, nodeId } = node;
  const version = facts?.versions.proxmox ?? null;
  const runsCorosync = facts?.running.corosync ?? false;
  const checks = [
    ...node.checks,
    ...checkNewcomer(survey.present, { name, version, runsCorosync, ...(await lookAtNewcomer(host)) }),
    await reachesMembers(node),
    await loginCheck(survey, host),
  ];
  // The file that pvecm will write, as far as the timeouts go.
  const added = checkPlainName(name).ok ? addNode(survey.present, { nodeId, name, votes: 1, addresses }) : null;
  if (added?.ok === true) {
    const step = { before: survey.present, after: added.value, restarts: false };
    checks.push(...(await selfFencingChecks(survey, step, { host, startsPacemaker: false })));
  }
  const run = (watch: Watch): Promise<void> => joinProxmox({ survey, name, nodeId, addresses, version }, host, watch);
  return { nodeId, addresses, checks, run };
}

/** pvecm raises config_version, and asks nobody who is off. */
function whyNotWithAbsent(survey: Survey): string | null {
  const away = absentOf(survey).map(({ name }) => name);
  return away.length > 0 ? couldNotReturn(away.join(', '), away.length) : null;
}
