/** Reads the answers of a check-up about Pacemaker, Proxmox VE and their watchdogs. Pure. */
import type { PacemakerFacts, ProxmoxFacts, Watchdog } from '../../health/checkup/facts.ts';
import { fencingOption, isTrue, readConfiguration, watchdogWaitOf } from '../../pacemaker/configuration.ts';
import type { Sbd } from '../../pacemaker/fencing/sbd.ts';
import { isArmed, PROXMOX_RING_S } from '../../pacemaker/fencing/self-fencing.ts';
import { readMonitor } from '../../pacemaker/monitor.ts';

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
    nodes: names.filter(
      (name) => !monitor.split('\n').some((line) => line.includes(`name="${name}"`) && line.includes('type="remote"')),
    ),
    unfenced: names.filter((name) => fencing.resets.find(({ node }) => node === name)?.state === 'failed'),
  };
}

/** `tree`: the parts of the answer about /etc/pve that follow the guests. Null on any other system. */
export function readProxmox(machine: string, tree: readonly string[], haStatus: string): ProxmoxFacts | null {
  if (!machine.includes('proxmox')) return null;
  const [storage = '', ceph = '', , resources = ''] = tree;
  const networks = [...ceph.matchAll(/=(.*)$/gm)].flatMap(([, list = '']) => list.trim().split(/[\s,]+/));
  return {
    haResources: Number(resources.trim()) || 0,
    hasWatchdog: machine.includes('watchdog'),
    disarmed: /^fencing disarm.*$/m.exec(haStatus)?.[0] ?? null,
    storages: [...serversIn(storage), ...networks.map((address) => ({ name: 'Ceph', address }))],
  };
}

/** A backup server is left out, because guests do not keep their disks there. */
const serversIn = (text: string): ProxmoxFacts['storages'] =>
  text.split(/^(?=[a-z]+:)/m).flatMap((section) => {
    const [, type, id] = /^([a-z]+):\s*(\S+)/.exec(section) ?? [];
    if (id === undefined || type === 'pbs' || /^\s+disable(\s+1)?\s*$/m.test(section)) return [];
    const servers =
      /^\s+(?:server|portal|monhost)\s+(.+)$/m
        .exec(section)?.[1]
        ?.trim()
        .split(/[\s,;]+/) ?? [];
    return servers.map((server) => ({ name: `the storage ${id}`, address: withoutPort(server) }));
  });

const withoutPort = (server: string): string => /^\[(.*)\]/.exec(server)?.[1] ?? server.replace(/^([^:]*):\d+$/, '$1');

/** The watchdog that resets this node while the ring stands still; null when none does. */
export function watchdogOf(sbd: Sbd | null, proxmox: ProxmoxFacts | null): Watchdog | null {
  if (sbd !== null && isArmed(sbd)) return { by: 'sbd', timeoutS: sbd.timeoutS, mostRingS: sbd.timeoutS };
  return proxmox !== null && proxmox.haResources > 0
    ? { by: 'Proxmox VE', timeoutS: 60, mostRingS: PROXMOX_RING_S }
    : null;
}
