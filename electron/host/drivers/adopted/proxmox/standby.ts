/** Puts a node of Proxmox VE into standby, which its HA calls maintenance. */
import { quote } from '../../../../../agent/shell-word.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { StandbyNode } from '../../driver.ts';
import { HA_IN_MAINTENANCE_MODE } from '../maintenance-mode.ts';
import { silentNodes } from '../members.ts';
import { ABSENT, requestOnAnyNode, type Look } from '../standby.ts';
import type { Survey } from '../survey.ts';
import { haSilentOn } from './ha-view.ts';
import { proxmoxState } from './ha.ts';
import { proxmoxBegins, proxmoxEnds } from './standby-progress.ts';

export async function requestProxmoxStandby(
  fleet: Fleet,
  survey: Survey,
  node: StandbyNode,
  begins: boolean,
): Promise<Look> {
  const { name } = node;
  const { ha } = await proxmoxState(fleet, survey.view.id, false);
  const hasServices = ha.services.length > 0;
  // The manager ignores the request in both cases, and ha-manager ends with 0: update_crm_commands in Manager.pm.
  if (begins && ha.isDisarmed && hasServices) throw new Error(HA_IN_MAINTENANCE_MODE);
  if (begins && survey.view.members.some((one) => one.name === name && one.state === 'absent')) return null;
  if (begins && hasServices && silentNodes(survey.view).has(name)) throw new Error(haSilentOn(name));
  const script = `command -v ha-manager >/dev/null || { echo ${ABSENT}; exit 0; }
limited 30 ha-manager crm-command node-maintenance ${begins ? 'enable' : 'disable'} ${quote(name)} 2>&1`;
  // Without services there is nothing to move, and no manager may be awake to read the request.
  if ((await requestOnAnyNode(survey, node, script)) === null || !hasServices) return null;
  const progress = proxmoxBegins(name);
  return async () => {
    const state = await proxmoxState(fleet, survey.view.id, begins);
    return begins ? progress(state) : proxmoxEnds(state, name);
  };
}
