/** The high availability that is active on an adopted cluster. node-scripts/ha.sh disarms it for a trial. */
import type { ActiveHa } from '../../api.ts';

/**
 * `proxmox`: with "ha-manager crm-command disarm-ha". `proxmox-services`: by stopping the HA services, where that command is missing.
 */
export type ProxmoxDisarming = 'proxmox' | 'proxmox-services';

/** How HA is disarmed for a change. `before`: the former value of maintenance-mode, '' for none. */
export type Disarmed = { readonly by: ProxmoxDisarming } | { readonly by: 'pacemaker'; readonly before: string };

/** A plan knows this of the HA that is active on an adopted cluster. */
export interface Fencing extends ActiveHa {
  /** The way to disarm it; null where that would not help. */
  readonly disarm: Disarmed | null;
}
