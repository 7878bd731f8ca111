/** Reads which nodes Pacemaker or the HA of Proxmox VE has in standby. Pure. */
import * as z from 'zod';
import type { NodeStandby as Standby } from '../../health/observation/observation.ts';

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
    // drivers/pacemaker/standby.ts sets this attribute beside its own standby.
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
