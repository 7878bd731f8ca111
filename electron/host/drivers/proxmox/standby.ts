/** Puts a node of Proxmox VE into standby, which its HA calls maintenance. */
import { whyBarred } from '../../../../agent/core/health/cluster/ha-placement.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { StandbyNode } from '../driver.ts';
import { HA_IS_DISARMED, HA_QUEUED } from '../adopted/maintenance-mode.ts';
import { silentNodes } from '../adopted/members.ts';
import { ABSENT, haLeftOn, haMigratesAway, requestOnAnyNode, type Look } from '../adopted/standby.ts';
import type { Survey } from '../adopted/survey.ts';
import {
  failed,
  IDLE_MS,
  MIGRATION_MS,
  queued,
  SEEN,
  START_STOP_MS,
  working,
  type Progress,
} from '../adopted/until-seen.ts';
import { isMigrating, type Service } from './ha-status.ts';
import { haGaveUp, haSilentOn } from './ha-view.ts';
import { proxmoxState } from './ha.ts';
import type { ProxmoxState } from './state.ts';

// Tells from the state of Proxmox VE's HA how far the standby of a node has come.

/** The manager tries a migration that fails again and again. */
const MAX_TRIES = 3;

/** Give the returned function each state after the request, in order. */
export function proxmoxBegins(node: string): (state: ProxmoxState) => Progress {
  let stalls = 0;
  let wasMigrating = false;
  let count = Infinity;
  const ran = new Set<string>();
  return ({ ha }) => {
    if (ha.isDisarmed) return failed(HA_IS_DISARMED);
    for (const one of ha.services) if (one.node === node && one.state !== 'error') ran.add(one.sid);
    if (!ha.nodes.some(({ name, state }) => name === node && state === 'standby')) return queued(HA_QUEUED);
    // Services that are stopped, or in error, stay on the node: next_state_stopped in src/PVE/HA/Manager.pm.
    const left = ha.services.filter(
      (one) => one.node === node && !one.isIgnored && (isMigrating(one) || one.state === 'started'),
    );
    if (left.length === 0) return arrival(ha.services.filter(({ sid }) => ran.has(sid)));
    const names = left.map(({ sid }) => sid);
    const migrates = left.some(isMigrating);
    stalls = left.length < count ? 0 : stalls + Number(wasMigrating && !migrates);
    [wasMigrating, count] = [migrates, left.length];
    if (stalls >= MAX_TRIES) return failed(haLeftOn(names, node));
    if (migrates) return working(haMigratesAway(names, node), MIGRATION_MS);
    const others = ha.nodes.filter(({ name }) => name !== node);
    const isTied = (one: Service): boolean => others.every(({ name }) => whyBarred(ha, one, name) !== null);
    return left.every(isTied)
      ? failed(`${node} is still running ${names.join(', ')}: the HA rules allow no other node as a migration target.`)
      : working(haLeftOn(names, node), IDLE_MS);
  };
}

function arrival(moved: readonly Service[]): Progress {
  const lost = moved.find(({ state }) => state === 'error');
  if (lost !== undefined) return failed(`${lost.sid}: ${haGaveUp(lost.sid)}`);
  const starting = moved.filter((one) => one.verbose === 'starting' || isMigrating(one)).map(({ sid }) => sid);
  return starting.length === 0 ? SEEN : working(`HA is starting ${starting.join(', ')}.`, START_STOP_MS);
}

/** A node that is off keeps the mode "maintenance" until it is back; the manager has dropped the request by then. */
export const proxmoxEnds = ({ ha, maintained }: ProxmoxState, node: string): Progress =>
  maintained.includes(node) || ha.nodes.some(({ name, state }) => name === node && state === 'standby')
    ? queued(HA_QUEUED)
    : SEEN;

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
  if (begins && ha.isDisarmed && hasServices) throw new Error(HA_IS_DISARMED);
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
