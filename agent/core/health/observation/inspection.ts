/** The known values of an observation, for rules and procedures. Null is absent or unreadable: `observation` tells which. */
import { NO_KEY } from '../readers/machine-questions.ts';
import { listGaps } from './host-state.ts';
import { hostnameOf, statusOf, valueOf, type Observation } from './observation.ts';
import { majorOf, managerOf, type Versions } from './versions.ts';

/** The texts with their inline key, for the procedures that write them. An observation never holds these. */
export interface Secrets {
  readonly conf: string | null;
  readonly treeConf: string | null;
  readonly totemKey: string | null;
}

export type Inspection = ReturnType<typeof flatten>;

function flatten(observation: Observation, secrets: Secrets | undefined) {
  const { atMs, engineAgeS, keyDigest, pmxcfs, processes } = observation;
  const software = valueOf(observation.software);
  const versions: Versions = {
    corosync: software?.corosync ?? null,
    proxmox: software?.proxmox ?? null,
    packages: new Map(Object.entries(software?.packages ?? {})),
  };
  const runs = (name: string): boolean => valueOf(processes)?.includes(name) === true;
  const cmap = new Map(Object.entries(valueOf(observation.runningConf) ?? {}));
  if (typeof secrets?.totemKey === 'string') cmap.set('totem.key', secrets.totemKey);
  const treeMounted = pmxcfs.state === 'known';
  const manager = managerOf({ versions, treeMounted, pacemaker: runs('pacemakerd') });
  const engine = valueOf(observation.engine);
  const statistics = valueOf(observation.statistics);
  return {
    observation,
    hostname: hostnameOf(observation),
    systemd: valueOf(observation.system)?.hasSystemd === true,
    /** By the host's own clock. */
    clockMs: valueOf(observation.clock)?.nowMs ?? 0,
    /** Seconds since the boot; a rollback timer counts in them. */
    uptime: Math.floor(valueOf(observation.clock)?.uptimeS ?? 0),
    addresses: valueOf(observation.addresses) ?? [],
    versions,
    major: majorOf(versions.corosync ?? versions.packages.get('corosync') ?? null),
    manager,
    toolsMissing: software?.missingTools ?? [],
    toolSigns: software?.toolSigns ?? [],
    running: { corosync: runs('corosync') || cmap.size > 0, pacemaker: runs('pacemakerd'), pmxcfs: runs('pmxcfs') },
    /** A `false` in `running` then means nothing. */
    isRunningUnknown: processes.state !== 'known',
    treeMounted,
    treeHangs: valueOf(pmxcfs)?.hangs === true,
    conf: secrets?.conf ?? valueOf(observation.diskConf),
    treeConf: manager === 'proxmox' ? (secrets?.treeConf ?? valueOf(observation.sharedConf)) : null,
    keyDigest: keyDigest.state === 'absent' ? NO_KEY : valueOf(keyDigest),
    cmap: cmap as ReadonlyMap<string, string>,
    /** Null on a standalone host. */
    status: statusOf(observation),
    quorum: engine && {
      quorate: engine.quorum.quorate,
      localNode: Number(engine.localNode),
      members: engine.members.flatMap(({ nodeId, state }) => (state === 'member' ? { nodeId: Number(nodeId) } : [])),
      votes: { expected: engine.quorum.expectedVotes, total: engine.quorum.totalVotes },
    },
    links: statistics?.links ?? [],
    statistics: statistics?.ring ?? null,
    pauses: statistics?.pauses ?? [],
    retransmits: statistics?.retransmits ?? [],
    runsForS: engineAgeS.state === 'known' ? engineAgeS.value + Math.round((atMs - engineAgeS.atMs) / 1000) : null,
    trial: valueOf(observation.trial),
    ha: manager === 'proxmox' ? valueOf(observation.proxmoxHa) : null,
    sbd: valueOf(observation.sbd),
    gaps: listGaps(observation),
  } as const;
}

const flattened = new WeakMap<Observation, Inspection>();

export function inspectionOf(observation: Observation, secrets?: Secrets): Inspection {
  if (secrets !== undefined) return flatten(observation, secrets);
  const found = flattened.get(observation) ?? flatten(observation, undefined);
  flattened.set(observation, found);
  return found;
}

/** Corosync is installed, or has left a file. */
export const hasCorosync = ({ conf, running, versions }: Inspection): boolean =>
  versions.corosync !== null || versions.packages.has('corosync') || conf !== null || running.corosync;

/** A node of Proxmox VE without the cluster's /etc/pve: it votes, but neither its guests nor corosync.conf can be changed there. */
export const lacksTree = ({ manager, running, treeConf }: Inspection): boolean =>
  manager === 'proxmox' && running.corosync && treeConf === null;

/** The file that the cluster's settings are kept in on this host. pmxcfs does not install an empty one. */
export const clusterConf = ({ conf, manager, treeConf }: Inspection): string | null =>
  manager === 'proxmox' ? (treeConf === '' ? conf : (treeConf ?? conf)) : conf;
