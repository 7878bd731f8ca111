/** Puts together what the nodes of Proxmox VE have told about HA. The checks and What if read this one description. Pure. */
import type { NodeMeans } from '../observation/guest-needs.ts';
import type { Ties } from '../observation/ha-rules.ts';
import { hasSystemd, runsDaemon } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { hasSettled } from '../observation/settled.ts';
import { isMoving, type HaManager } from '../../tool-output/proxmox-ha.ts';
import type { FailingMigration } from '../../tool-output/proxmox-migrations.ts';
import type { HaPlacement } from './ha-placement.ts';
import { findLrmReports, haOf, isCrmStopped, isHaDisarmed, quorateOf } from './proxmox-ha.ts';
import {
  ageOf,
  hasSilentLrm,
  isBooting,
  isSteady,
  listGivenUp,
  LONG_SILENT_S,
  measureSilence,
  silenceLimitOf,
  SILENT_S,
  lacksDirectory,
} from './proxmox-node.ts';

interface SceneNode {
  readonly name: string;
  readonly nodeId: number;
  readonly isMember: boolean;
  /** Null unless its host answers now. */
  readonly observation: Observation | null;
}

interface HaTarget extends NodeMeans {
  /** watchdog-mux is running. Without it the LRM starts no guest. */
  readonly hasWatchdog?: boolean;
  /** In bytes. */
  readonly freeMemory?: number;
}

export interface HaScene extends HaPlacement {
  /** The quorate node whose files this rests on. */
  readonly source: { readonly name: string; readonly observation: Observation };
  readonly manager: HaManager;
  readonly isDisarmed: boolean;
  readonly hasManager: boolean;
  /** The node of the manager has left the cluster, and another CRM is waiting for its lock to expire. */
  readonly isTakingOver: boolean;
  /** The members without a directory for VMs in /etc/pve. */
  readonly bareNodes: readonly string[];
  /** The HA guests that have no configuration on any node. */
  readonly unconfigured: readonly string[];
  /** The members whose pve-ha-lrm is stopped or silent. The manager still chooses them for a recovery (select_service_node). */
  readonly deadLrms: ReadonlyMap<string, 'stopped' | 'silent'>;
  /** The members on which pve-ha-crm is not known to be stopped. */
  readonly crms: readonly string[];
  /** Null when the rules or the files of the guests are unknown. */
  readonly ties: Readonly<Record<string, Ties>> | null;
  /** What each node that answers has for guests, by its name. */
  readonly targets: ReadonlyMap<string, HaTarget>;
  /** By the ID of a guest that HA is still trying to migrate. */
  readonly failingMigrations: Readonly<Record<string, FailingMigration>>;
}

/** An idle CRM takes a few rounds to become the manager after the first guest was added. */
const FIRST_ROUND_S = 45;

/** The lock of the manager expires after 120 s. */
const TAKEOVER_S = 180;

/** A list of the guests that is older than resources.cfg may lack a new one. */
function listUnconfigured({ guestOwners, haRules }: Observation, sids: readonly string[]): string[] {
  if (guestOwners?.state !== 'known' || haRules?.state !== 'known' || guestOwners.atMs < haRules.sinceMs) return [];
  return sids.filter((sid) => guestOwners.value[sid] === undefined);
}

function rateLrm(
  { name, observation: own }: Pick<SceneNode, 'name' | 'observation'>,
  source: Observation,
  reportS: number | undefined,
) {
  if (own !== null && isBooting(own)) return null;
  if (own !== null && valueOf(own.proxmoxHa)?.runsLrm === false && hasSystemd(own)) return 'stopped';
  // A paste may have the unit of a node, and the status of HA only from another one.
  if (own?.partial && /^(?:inactive|failed)$/.test(valueOf(own.units)?.['pve-ha-lrm']?.state ?? '')) return 'stopped';
  if (valueOf(source.proxmoxHa)?.lrms[name]?.isOverdue) return 'silent';
  if (own?.pmxcfsView?.state === 'known' && measureSilence(own).lrm !== null)
    return hasSilentLrm(own) ? 'silent' : null;
  const hasGuests = valueOf(source.proxmoxHa)?.manager?.services.some(({ node }) => node === name) === true;
  const isTelling = (hasGuests || source.pmxcfsView?.state === 'known') && isSteady(source, SILENT_S);
  return isTelling && reportS && ageOf(source, reportS) > LONG_SILENT_S ? 'silent' : null;
}

function describeTarget(host: Observation): HaTarget {
  const status = valueOf(host.nodeStatus);
  const { files = {}, mappings = {}, notExecutable } = valueOf(host.guestMeans) ?? {};
  // A node that has just booted may have yet to mount its storages and to start its services.
  const isFinal = (has: boolean | null | undefined): has is boolean =>
    has === true || (has === false && !isBooting(host));
  const hasWatchdog = runsDaemon(host, 'watchdog-mux');
  return {
    mappings,
    ...(notExecutable && { notExecutable }),
    files: isBooting(host) ? Object.fromEntries(Object.entries(files).filter(([, exists]) => exists)) : files,
    ...(isFinal(hasWatchdog) && { hasWatchdog }),
    ...(status !== null && {
      storages: Object.fromEntries(
        status.storages.flatMap(({ id, isActive }) => (isFinal(isActive) ? [[id, isActive]] : [])),
      ),
      readOnlyStorages: status.storages.flatMap(({ id, isReadOnly }) => (isReadOnly ? id : [])),
      bridges: status.bridges,
      ...(status.hasKvm && { hasKvm: true }),
      allMemory: status.memory.all,
      freeMemory: status.memory.available,
      processors: status.processors,
      ...(status.cpuFlags && { cpuFlags: status.cpuFlags }),
      physicalVolumes: Object.fromEntries(
        status.storages.flatMap(({ id, physicalVolumes }) => (physicalVolumes ? [[id, physicalVolumes]] : [])),
      ),
    }),
  };
}

function isManagerSilent({ master, timestamp = 0 }: HaManager, members: readonly SceneNode[], source: Observation) {
  if (!isSteady(source) || !hasSettled(source.haRules, FIRST_ROUND_S, source.atMs)) return false;
  const own = members.find(({ name }) => name === master)?.observation ?? null;
  const limitS = own === null ? LONG_SILENT_S : silenceLimitOf(own);
  // The node of the manager has the right clock, but may have a copy that is no longer updated.
  const isOverdue = own === null || (measureSilence(own).manager ?? Infinity) > limitS;
  return isOverdue && ageOf(source, timestamp) > limitS;
}

/** Null when no quorate node has told the status of HA. */
export function describeHa(nodes: readonly SceneNode[]): HaScene | null {
  const live = nodes.flatMap(({ observation, ...node }) => (observation === null ? [] : { ...node, observation }));
  // A pmxcfs that has given up, or runs in local mode, still answers with its old files.
  const [source] = quorateOf(live)
    .filter(
      (node) => haOf(node)?.manager && haOf(node)?.requested && !listGivenUp(node.observation).includes(node.nodeId),
    )
    .sort(
      (a, b) =>
        Number(b.isMember) - Number(a.isMember) ||
        (haOf(b)?.manager?.timestamp ?? 0) - (haOf(a)?.manager?.timestamp ?? 0),
    );
  const { manager, requested } = (source && haOf(source)) ?? {};
  if (source === undefined || !manager || !requested) return null;
  const managed = new Map(manager.services.map((service) => [service.sid, service]));
  const members = nodes.filter(({ isMember }) => isMember);
  const reports = findLrmReports(live);
  const rules = valueOf(source.observation.haRules);
  const view = valueOf(source.observation.pmxcfsView);
  const crms = members.flatMap(({ name, observation }) => (isCrmStopped(observation) ? [] : name));
  const logged = valueOf(live.find(({ name }) => name === manager.master)?.observation.failingMigrations) ?? {};
  // "pvecm status" lists the members by address, so a partial capture may not know which of them has this name.
  const unmatched = Object.entries(haOf(source)?.lrms ?? {}).flatMap(([name, { isOverdue }]) =>
    isOverdue && !nodes.some((node) => node.name === name) ? { name, observation: null } : [],
  );
  const stateOf = ({ isMember, name, nodeId }: SceneNode): string => {
    // The manager takes the list of online nodes from pmxcfs.
    if (!isMember || view?.nodes.find((node) => node.nodeId === nodeId)?.isOnline === false) return 'offline';
    return manager.maintained?.includes(name) === true ? 'standby' : 'online';
  };
  return {
    source,
    manager,
    isDisarmed: isHaDisarmed(live),
    hasManager: crms.length > 0 && !manager.isOverdue && !isManagerSilent(manager, members, source.observation),
    isTakingOver:
      crms.length > 0 &&
      nodes.some(({ isMember, name }) => name === manager.master && !isMember) &&
      ageOf(source.observation, manager.timestamp ?? 0) < TAKEOVER_S,
    bareNodes: members.flatMap(({ name, observation }) => (observation && lacksDirectory(observation) ? name : [])),
    unconfigured: listUnconfigured(source.observation, Object.keys(requested)),
    nodes: nodes.map((node) => ({ name: node.name, state: stateOf(node) })),
    services: Object.entries(requested).map(([sid, wanted]) => {
      const { node = null, state = null } = managed.get(sid) ?? {};
      return { sid, node: node || null, state, wanted, isIgnored: wanted === 'ignored', failback: true };
    }),
    rules: rules?.rules ?? [],
    deadLrms: new Map(
      [...members, ...unmatched].flatMap((node) => {
        const fault = rateLrm(node, source.observation, reports.get(node.name));
        return fault === null ? [] : [[node.name, fault] as const];
      }),
    ),
    crms,
    ties: rules === null ? null : valueOf(source.observation.haTies),
    failingMigrations: Object.fromEntries(
      Object.entries(logged).filter(([sid, { target }]) => {
        const { node, state = null } = managed.get(sid) ?? {};
        return isMoving(state) && node !== target && members.some(({ name }) => name === node);
      }),
    ),
    targets: new Map(live.map(({ name, observation }) => [name, describeTarget(observation)])),
  };
}
