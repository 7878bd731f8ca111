/** Reads which nodes Pacemaker or the HA of Proxmox VE has in standby, and on which the latter has armed the watchdog. Pure. */
import * as z from 'zod';
import type { ArmedWatchdog } from '../../../agent/health/cluster/facts.ts';
import type { Standby } from '../../../agent/rpc/api.ts';

/** The values that Pacemaker takes for true: crm_str_to_boolean in its lib/common/strings.c. */
const IS_ON = "contains(' on true yes y 1 ', concat(' ', translate(@value, 'ONTRUEYS', 'ontrueys'), ' '))";
const HAS_STANDBY = `[instance_attributes/nvpair[@name='standby' and ${IS_ON}]]`;

/** A standby until the next reboot is in the status section. cibadmin ends with 105 when nothing matches (seen on 2.1.5). */
export const CIB_STANDBY = `cibadmin --query --xpath "//nodes/node${HAS_STANDBY} | //transient_attributes${HAS_STANDBY}" 2>/dev/null || [ $? = 105 ]`;

/** Both elements have Corosync's node id as their id. */
export function pacemakerStandby(printed: string): Standby[] {
  const found = [...printed.matchAll(/<(node|transient_attributes)\s[^>]*?(?<![\w-])id="(\d+)".*?<\/\1>/gs)];
  return [...Map.groupBy(found, ([, , id]) => Number(id))].map(([nodeId, elements]) => ({
    nodeId,
    sinceMs: null,
    by: null,
    // drivers/adopted/pacemaker/standby.ts sets this attribute beside its own standby.
    isForeign: !elements.every(([element]) => element.includes('name="ringmaster-standby"')),
  }));
}

/** flush_master_status in src/PVE/HA/Manager.pm. */
const managerStatus = z.looseObject({
  node_request: z.record(z.string(), z.looseObject({ maintenance: z.unknown().optional() })).nullish(),
});

/** The names of the nodes whose maintenance the manager has accepted. Throws when the text is not /etc/pve/ha/manager_status. */
export function nodesInMaintenance(text: string): string[] {
  const requests = managerStatus.parse(JSON.parse(text.trim() || '{}')).node_request ?? {};
  return Object.keys(requests).filter((node) => Boolean(requests[node]?.maintenance));
}

/** Undefined when the file cannot be read. */
export function proxmoxStandby(
  text: string,
  members: readonly { readonly name: string | null; readonly nodeId: number }[],
): Standby[] | undefined {
  try {
    const names = nodesInMaintenance(text);
    return members.flatMap(({ name, nodeId }) =>
      names.includes(name ?? '') ? [{ nodeId, sinceMs: null, by: null }] : [],
    );
  } catch {
    return undefined;
  }
}

const managerWork = z.looseObject({
  disarm: z.looseObject({ state: z.string() }).nullish(),
  service_status: z.record(
    z.string(),
    z.looseObject({ node: z.string().nullish(), target: z.string().nullish(), state: z.string().nullish() }),
  ),
});

/** In every other state a service keeps the LRMs of its node and of its target active (count_active_services in src/PVE/HA/Tools.pm). */
const IDLE_STATES = ['stopped', 'freeze', 'error', 'request_start'];

/**
 * Follows pve-ha-manager 5.2.0. An active LRM feeds the watchdog, which fires after 60 s (CLIENT_WATCHDOG_TIMEOUT in
 * src/watchdog-mux.c). The manager alone resets no node: it closes its watchdog when it loses its lock (work in src/PVE/HA/CRM.pm).
 * Only the state `disarmed` says that all LRMs have heard of a request to disarm (handle_disarm in src/PVE/HA/Manager.pm).
 * Null on the other nodes, although an LRM that has been active may still be: the file does not tell that.
 */
export function proxmoxWatchdog(text: string, node: string): ArmedWatchdog | null {
  try {
    const { disarm, service_status: services } = managerWork.parse(JSON.parse(text));
    const active = Object.values(services).filter(({ state }) => !IDLE_STATES.includes(state ?? 'stopped'));
    const isArmed = disarm?.state !== 'disarmed' && active.some((one) => one.node === node || one.target === node);
    return isArmed ? { by: 'Proxmox VE', timeoutS: 60 } : null;
  } catch {
    return null;
  }
}
