/** Tells from the state of Proxmox VE's HA how far the standby of a node has come. Pure. */
import { words } from '../../../../words/index.ts';
import { failed, IDLE_MS, MIGRATION_MS, queued, SEEN, START_STOP_MS, working, type Progress } from '../until-seen.ts';
import { whyBarred } from './ha-rules.ts';
import { isMigrating, type Service } from './ha-status.ts';
import type { ProxmoxState } from './state.ts';

/** The manager tries a migration that fails again and again. */
const MAX_TRIES = 3;

/** Give the returned function each state after the request, in order. */
export function proxmoxBegins(node: string): (state: ProxmoxState) => Progress {
  let stalls = 0;
  let wasMigrating = false;
  let count = Infinity;
  const ran = new Set<string>();
  return ({ ha }) => {
    if (ha.isDisarmed) return failed(words.haInMaintenanceMode);
    for (const one of ha.services) if (one.node === node && one.state !== 'error') ran.add(one.sid);
    if (!ha.nodes.some(({ name, state }) => name === node && state === 'standby')) return queued(words.haQueued);
    // Services that are stopped, or in error, stay on the node: next_state_stopped in src/PVE/HA/Manager.pm.
    const left = ha.services.filter(
      (one) => one.node === node && !one.isIgnored && (isMigrating(one) || one.state === 'started'),
    );
    if (left.length === 0) return arrival(ha.services.filter(({ sid }) => ran.has(sid)));
    const names = left.map(({ sid }) => sid);
    const migrates = left.some(isMigrating);
    stalls = left.length < count ? 0 : stalls + Number(wasMigrating && !migrates);
    [wasMigrating, count] = [migrates, left.length];
    if (stalls >= MAX_TRIES) return failed(words.stillRunOn(names, node));
    if (migrates) return working(words.haMigratesAway(names, node), MIGRATION_MS);
    const others = ha.nodes.filter(({ name }) => name !== node);
    const isTied = (one: Service): boolean => others.every(({ name }) => whyBarred(ha, one, name) !== null);
    return left.every(isTied)
      ? failed(words.noOtherNodeFor(names, node))
      : working(words.stillRunOn(names, node), IDLE_MS);
  };
}

function arrival(moved: readonly Service[]): Progress {
  const lost = moved.find(({ state }) => state === 'error');
  if (lost !== undefined) return failed(`${lost.sid}: ${words.haGaveUp(lost.sid)}`);
  const starting = moved.filter((one) => one.verbose === 'starting' || isMigrating(one)).map(({ sid }) => sid);
  return starting.length === 0 ? SEEN : working(words.haStarts(starting), START_STOP_MS);
}

/** A node that is off keeps the mode "maintenance" until it is back; the manager has dropped the request by then. */
export const proxmoxEnds = ({ ha, maintained }: ProxmoxState, node: string): Progress =>
  maintained.includes(node) || ha.nodes.some(({ name, state }) => name === node && state === 'standby')
    ? queued(words.haQueued)
    : SEEN;
