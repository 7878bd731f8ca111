/** The facts of a health check about Pacemaker, Proxmox VE and their watchdogs. Pure. */
import { readCephConf } from '../../conf/ceph.ts';
import { storageServers } from '../../firewall/rules/service-flows.ts';
import { readStorages } from '../../guests/conf/storage-conf.ts';
import type { PacemakerFacts, ProxmoxFacts, Watchdog } from '../../health/checkup/facts.ts';
import { PROXMOX_WATCHDOG, RECOVERY_LIMITS_S } from '../../conf/watchdogs/proxmox-limits.ts';
import type { Inspection } from '../../health/observation/inspection.ts';
import { propertyName, readWatchdogWait } from '../../conf/watchdogs/fencing-properties.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';

/** Null where Pacemaker does not run, or has not responded. */
export function summarizeFencing(observation: Observation): PacemakerFacts | null {
  const status = valueOf(observation.pacemaker);
  const { fenceDevices = [], options } = valueOf(observation.cib) ?? {};
  if (status === null || options === undefined) return null;
  const runs = (id: string): boolean => status.resources.some((found) => found.id === id && found.nodes.length > 0);
  const cib = options.fencing ?? { properties: {} };
  return {
    resources: status.resources.filter(({ isFenceDevice }) => !isFenceDevice).length,
    isFencingEnabled: options.isFencingEnabled,
    enabledProperty: propertyName(cib, 'enabled'),
    usesWatchdog: readWatchdogWait(cib) !== 0,
    isActing: status.isQuorate && !status.isPaused,
    devices: fenceDevices.map(({ id, targets }) => ({ id, targets, runs: runs(id) })),
    // Pacemaker fences a guest node by stopping its resource.
    nodes: status.nodes.flatMap(({ name, nodeId }) => (nodeId === null ? [] : name)),
    unfenced: status.unfenced ?? [],
  };
}

/** `tree`: the parts of the answer about /etc/pve that follow the guests. */
export function readProxmox(facts: Inspection, tree: readonly string[]): ProxmoxFacts {
  const [storage = '', ceph = ''] = tree;
  const { cluster, public: front } = readCephConf(ceph);
  const networks = [...front.networks, ...cluster.networks];
  return {
    haResources: Object.keys(facts.ha?.requested ?? {}).length,
    storages: [...serversIn(storage), ...networks.map((address) => ({ name: 'Ceph', address }))],
  };
}

/** A backup server is left out, because guests do not keep their disks there. */
const serversIn = (text: string): ProxmoxFacts['storages'] =>
  readStorages(text)
    .filter(({ abilities, isDisabled }) => !isDisabled && !abilities.isForBackupsOnly)
    .flatMap((storage) =>
      [...new Set(storageServers(storage).map(({ host }) => host))].map((address) => ({
        name: `the storage ${storage.id}`,
        address,
      })),
    );

/** The watchdog that resets this node while a new membership forms, or null. The watchdog of sbd does not. */
export function watchdogOf(proxmox: ProxmoxFacts | null): Watchdog | null {
  return proxmox !== null && proxmox.haResources > 0
    ? { ...PROXMOX_WATCHDOG, mostRingS: RECOVERY_LIMITS_S.most }
    : null;
}
