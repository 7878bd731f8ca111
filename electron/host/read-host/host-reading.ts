/**
 * The result of reading a host over SSH. The observation has no secrets, so a procedure that writes or compares corosync.conf takes
 * the texts from here, with their inline key. These never leave the back end. Pure.
 */
import { isProxmox, runningKeysOf } from '../../../agent/core/health/observation/host-state.ts';
import type { Secrets } from '../../../agent/core/read-host/observation/read-observation.ts';
import { valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';

export interface HostReading {
  readonly observation: Observation;
  readonly secrets: Secrets;
}

const NO_SECRETS: Secrets = { conf: null, treeConf: null, totemKey: null };

/** A recorded observation has no secrets. */
export const toReading = (observation: Observation, secrets = NO_SECRETS): HostReading => ({ observation, secrets });

/** /etc/corosync/corosync.conf; null when it is missing or unreadable. */
export const diskTextOf = ({ observation, secrets }: HostReading): string | null =>
  secrets.conf ?? valueOf(observation.diskConf);

/** /etc/pve/corosync.conf of Proxmox VE; null when it is missing or unreadable. */
export const sharedTextOf = ({ observation, secrets }: HostReading): string | null =>
  isProxmox(observation) ? (secrets.treeConf ?? valueOf(observation.sharedConf)) : null;

/** The file in which the cluster's settings are kept on this host. pmxcfs does not install an empty one. */
export const clusterTextOf = (reading: HostReading): string | null => sharedTextOf(reading) || diskTextOf(reading);

/** The keys of the running Corosync, including `totem.key`. */
export function runningKeysWithSecret({
  observation,
  secrets: { totemKey },
}: HostReading): ReadonlyMap<string, string> {
  const keys = runningKeysOf(observation);
  return totemKey === null ? keys : new Map([...keys, ['totem.key', totemKey]]);
}
