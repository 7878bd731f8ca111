/** Answers common questions about a host from its observation. Null means that the observation does not tell. */
import { buildOf, type CorosyncBuild } from '../../conf/builds.ts';
import { BUNDLED } from '../../quorum/engine-kind.ts';
import type { InterfaceAddress } from '../../tool-output/machine-questions.ts';
import { withFullStop } from '../../typography.ts';
import { valueOf, NOT_COLLECTED, type Observation } from './observation.ts';
import { majorOf, type AdoptedManager, type Major } from './versions.ts';

export const packageOf = ({ software }: Pick<Observation, 'software'>, name: string): string | null =>
  valueOf(software)?.packages[name] ?? null;

/** The host has our agent, or what is left of it. The agent need not answer. */
export const hasAgent = ({ agent }: Pick<Observation, 'agent'>): boolean => agent.state !== 'absent';

export const usesBundledEngine = ({ installation }: Pick<Observation, 'installation'>): boolean =>
  valueOf(installation)?.engine === BUNDLED;

/** The major version of its Corosync. Null also where that is installed beside the bundled engine. */
export const corosyncMajorOf = (host: Pick<Observation, 'installation' | 'partial' | 'software'>): Major | null =>
  usesBundledEngine(host)
    ? null
    : (majorOf(valueOf(host.software)?.corosync ?? packageOf(host, 'corosync')) ??
      valueOf(host.partial)?.major ??
      null);

export const hasSystemd = ({ system }: Observation): boolean => valueOf(system)?.hasSystemd === true;

/** Milliseconds since 1970 by the host's own clock; 0 when it is unknown. */
export const clockOf = ({ clock }: Observation): number => valueOf(clock)?.nowMs ?? 0;

const NO_KEYS: ReadonlyMap<string, string> = new Map();
const keyMaps = new WeakMap<object, ReadonlyMap<string, string>>();

/** The keys of the running Corosync. Empty when it does not run, or has not answered. */
export function runningKeysOf({ runningConf }: Pick<Observation, 'runningConf'>): ReadonlyMap<string, string> {
  if (runningConf.state !== 'known') return NO_KEYS;
  return keyMaps.getOrInsertComputed(runningConf.value, () => new Map(Object.entries(runningConf.value)));
}

/** `daemon` is the name of a process, such as `pacemakerd`. */
export const runsDaemon = (host: Observation, daemon: string): boolean | null =>
  (daemon === 'corosync' && runningKeysOf(host).size > 0) ||
  (valueOf(host.processes)?.includes(daemon) ?? valueOf(host.partial)?.daemons[daemon]?.runs ?? null);

/** The error by which a report or a post shows that the daemon is not running. */
export const quoteStop = ({ partial }: Observation, daemon: string): string | undefined =>
  valueOf(partial)?.daemons[daemon]?.sign;

/** False also when that is unknown. Use `runsDaemon` where the difference matters. */
export const runsCorosync = (host: Observation): boolean => runsDaemon(host, 'corosync') === true;

export const runsPacemaker = (host: Observation): boolean => runsDaemon(host, 'pacemakerd') === true;

/** The version that the program reports itself. */
export const corosyncVersionOf = ({ software }: Observation): string | null => valueOf(software)?.corosync ?? null;

/** The build of Corosync 3 that the next start of a node uses. */
export function installedBuildOf(host: Observation, node?: string): CorosyncBuild | null {
  const version = corosyncVersionOf(host);
  if (version === null || corosyncMajorOf(host) !== 3) return null;
  return { ...(valueOf(host.software)?.builds?.installed ?? buildOf(version)), ...(node !== undefined && { node }) };
}

/** The build that runs, or would run. An update does not always restart Corosync. */
export function runningBuildOf(host: Observation, node: string): CorosyncBuild | null {
  const replaced = valueOf(host.software)?.builds?.replaced;
  return replaced !== undefined && runsCorosync(host) ? { ...replaced, node } : installedBuildOf(host, node);
}

/** The builds that will read a new corosync.conf: at the reload, and at the next start. */
export const listBuilds = (
  nodes: readonly { readonly name: string; readonly observation: Observation }[],
): CorosyncBuild[] =>
  nodes.flatMap(({ name, observation }) => {
    const installed = installedBuildOf(observation, name);
    const running = runningBuildOf(observation, name);
    if (installed === null) return [];
    return running === null || JSON.stringify(running) === JSON.stringify(installed) ? installed : [running, installed];
  });

export const proxmoxVersionOf = ({ software }: Observation): string | null => valueOf(software)?.proxmox ?? null;

export const listMissingTools = ({ software }: Observation): readonly string[] => valueOf(software)?.missingTools ?? [];

export const addressesOf = ({ addresses }: Observation): readonly InterfaceAddress[] => valueOf(addresses) ?? [];

/** Requests to /etc/pve time out. */
export const hasHungMount = ({ pmxcfs }: Observation): boolean => valueOf(pmxcfs)?.hangs === true;

/** Its /etc/pve is writable whatever Corosync says, and is not the cluster's. */
export const hasLocalPmxcfs = ({ pmxcfs }: Observation): boolean => valueOf(pmxcfs)?.isLocal === true;

/** The software that manages the cluster. Proxmox VE is known by its programs, or by an /etc/pve that is not our agent's. */
export function managerOfHost(host: Observation): AdoptedManager {
  const isInstalled =
    Boolean(valueOf(host.software)?.proxmox) ||
    packageOf(host, 'pve-cluster') !== null ||
    valueOf(host.partial)?.isProxmox === true;
  if (!hasAgent(host) && (isInstalled || host.pmxcfs.state === 'known')) return 'proxmox';
  if (quoteStop(host, 'pacemakerd') !== undefined) return 'pacemaker';
  return runsDaemon(host, 'pacemakerd') === true || packageOf(host, 'pacemaker') !== null ? 'pacemaker' : 'plain';
}

export const isProxmox = (host: Observation): boolean => managerOfHost(host) === 'proxmox';

/** The package alone does not make a Pacemaker cluster. Our agent switches HA off by disabling the service, and keeps the CIB. */
export const usesPacemaker = (host: Observation): boolean =>
  runsPacemaker(host) ||
  quoteStop(host, 'pacemakerd') !== undefined ||
  (managerOfHost(host) === 'pacemaker' &&
    valueOf(host.cib)?.hasResources === true &&
    !(hasAgent(host) && valueOf(host.units)?.['pacemaker']?.boot !== 'enabled'));

/** Corosync is installed, or has left a file. */
export const isCorosyncHost = (host: Observation): boolean =>
  Boolean(valueOf(host.software)?.corosync) ||
  packageOf(host, 'corosync') !== null ||
  host.diskConf.state === 'known' ||
  host.partial !== undefined ||
  runsDaemon(host, 'corosync') === true;

export const isQuorateHost = ({ engine }: Observation): boolean => valueOf(engine)?.quorum.quorate === true;

/** The ids of the nodes that its running engine has as members. */
export const listMemberIds = ({ engine }: Observation): number[] =>
  (valueOf(engine)?.members ?? []).flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : []));

export const engineAgeOf = ({ atMs, engineAgeS }: Observation): number | null =>
  engineAgeS.state === 'known' ? engineAgeS.value + Math.round((atMs - engineAgeS.atMs) / 1000) : null;

/** The file in which the cluster's settings are kept on this host, without an inline key. pmxcfs does not install an empty one. */
export const clusterConfOf = (host: Observation): string | null =>
  (isProxmox(host) && valueOf(host.sharedConf)) || valueOf(host.diskConf);

/** A node of Proxmox VE without the cluster's /etc/pve: it votes, but neither its guests nor corosync.conf can be changed there. */
export const lacksSharedConf = (host: Observation): boolean =>
  isProxmox(host) && runsDaemon(host, 'corosync') === true && host.sharedConf.state !== 'known';

const SUBJECTS = {
  processes: 'its running services',
  diskConf: '/etc/corosync/corosync.conf',
  sharedConf: '/etc/pve/corosync.conf',
  engine: 'its membership and votes (corosync-quorumtool)',
  statistics: 'its statistics (corosync-cmapctl -m stats)',
  ringFaults: 'its links (corosync-cfgtool)',
  pacemaker: 'the status of Pacemaker (crm_mon)',
  software: 'the versions of its packages',
  units: 'the state of its services (systemctl)',
  sbd: 'the settings of sbd',
} as const;

/** A sentence for each of these facts that could not be read. */
export const listGaps = (
  observation: Observation,
  names = Object.keys(SUBJECTS) as readonly (keyof typeof SUBJECTS)[],
): string[] =>
  names.flatMap((name) => {
    const fact = observation[name];
    if (fact.state !== 'unreadable' || fact.reason === NOT_COLLECTED) return [];
    return `${SUBJECTS[name]}: ${withFullStop(fact.reason)}`;
  });

/** Corosync has reloaded a file without a quorum provider. It counts votes until its next restart, but corosync-quorumtool fails. */
export const hasLostProvider = (cmap: ReadonlyMap<string, string>): boolean =>
  cmap.has('runtime.votequorum.this_node_id') && !cmap.has('quorum.provider');
