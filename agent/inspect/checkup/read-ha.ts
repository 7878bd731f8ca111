/** Reads the answers of a check-up about Pacemaker, Proxmox VE and their watchdogs. Pure. */
import { readCephConf } from '../../conf/ceph.ts';
import { storageServers } from '../../firewall/rules/service-flows.ts';
import { readStorages } from '../../guests/conf/storage-conf.ts';
import type { PacemakerFacts, ProxmoxFacts, Watchdog } from '../../health/checkup/facts.ts';
import { isTrue } from '../../conf/watchdogs/pacemaker-values.ts';
import { fencingOption, readConfiguration, watchdogWaitOf } from '../../pacemaker/configuration.ts';
import { PROXMOX_WATCHDOG, RECOVERY_LIMITS_S } from '../../conf/watchdogs/proxmox-limits.ts';
import { runsDaemonOf } from '../../health/baseline/from-observation.ts';
import type { Inspection } from '../../health/observation/inspection.ts';
import { readMonitor, readSummary } from '../../pacemaker/monitor.ts';

/** Null where Pacemaker does not run. Throws when the answer is no XML. */
export function readPacemaker(text: string): PacemakerFacts | null {
  const [cib = '', monitor = ''] = text.split('\f');
  if (cib.trim() === '') return null;
  const configuration = readConfiguration(cib);
  const { fencing, isPaused, isQuorate, nodes, resources } = readMonitor(monitor, configuration);
  const names = nodes.map(({ name }) => name);
  return {
    resources: resources.length,
    isFencingEnabled: isTrue(fencingOption(configuration, 'enabled'), true),
    usesWatchdog: watchdogWaitOf(configuration) !== 0,
    isActing: isQuorate && !isPaused,
    devices: fencing.devices.map(({ id, runsOn, targets }) => ({ id, targets, runs: runsOn !== null })),
    // Pacemaker fences a guest node by stopping its resource.
    nodes: readSummary(monitor).nodes.flatMap(({ name, nodeId }) => (nodeId === null ? [] : name)),
    unfenced: names.filter((name) => fencing.resets.find(({ node }) => node === name)?.state === 'failed'),
  };
}

/** `tree`: the parts of the answer about /etc/pve that follow the guests. */
export function readProxmox(facts: Inspection, tree: readonly string[]): ProxmoxFacts {
  const [storage = '', ceph = ''] = tree;
  const { cluster, public: front } = readCephConf(ceph);
  const networks = [...front.networks, ...cluster.networks];
  return {
    haResources: Object.keys(facts.ha?.requested ?? {}).length,
    hasWatchdog: runsDaemonOf(facts, 'watchdog-mux') !== false,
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
