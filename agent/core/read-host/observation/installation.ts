/** Finds our agent on a host, and corrects the facts that have another meaning there. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { BUNDLED } from '../../conf/engines.ts';
import { absent, known, unreadable, valueOf } from '../../health/observation/observation.ts';
import type { Installation, Observation, PacemakerStatus } from '../../health/observation/observation.ts';

/** The mount and the unit remain when somebody deletes the agent's directory. Proxmox VE mounts /dev/fuse instead. */
export const AGENT_TRACES = readScript('agent-traces.sh', import.meta.url);

/** Null on a host that has no trace of the agent. */
export function readInstallation(text: string): Installation | null {
  const has = (trace: string): boolean => text.split('\n').includes(trace);
  if (!['program', 'mount', 'unit'].some(has)) return null;
  return { engine: has('corosync') ? 'corosync' : BUNDLED, isDeleted: !has('program') };
}

/** Converts the Pacemaker resource id of a guest (`vm-100`) to the name that the app uses (`vm:100`). */
const toGuestName = (id: string): string => id.replace(/^(vm|ct)-(\d+)$/, '$1:$2');

/** During a backup or a migration, the agent takes a guest from Pacemaker, whose status of it then proves nothing. */
function adaptStatus({ failedActions = [], resources, ...status }: PacemakerStatus): PacemakerStatus {
  const held = resources.flatMap(({ id, isManaged }) =>
    isManaged || status.isPaused || toGuestName(id) === id ? [] : id,
  );
  return {
    ...status,
    resources: resources.map((resource) => ({
      ...resource,
      id: toGuestName(resource.id),
      ...(held.includes(resource.id) && { isWanted: false, state: resource.nodes.length > 0 ? 'running' : 'stopped' }),
    })),
    failedActions: failedActions.flatMap((action) =>
      held.includes(action.resource) ? [] : { ...action, resource: toGuestName(action.resource) },
    ),
  };
}

type Adapted = 'agent' | 'configured' | 'engine' | 'pacemaker' | 'pmxcfs' | 'ringFaults' | 'runningConf' | 'statistics';
type Facts = Pick<Observation, 'configured' | 'installation' | 'pacemaker' | 'pmxcfs'>;

/** Returns the facts that differ on a host with our agent. The agent's report replaces some of them later. */
export function adaptToAgent({
  configured,
  installation,
  pacemaker,
  pmxcfs,
}: Facts): Partial<Pick<Observation, Adapted>> {
  if (installation?.state !== 'known') return {};
  const { atMs, value } = installation;
  const agent = unreadable(value.isDeleted ? 'the agent has been deleted' : 'the agent is not responding', atMs);
  const cluster = valueOf(configured);
  return {
    agent,
    // The agents report each other's stores, and sooner than .members does.
    ...(pmxcfs.state === 'known' && { pmxcfs: known({ ...pmxcfs.value, offline: null }, pmxcfs.atMs) }),
    ...(pacemaker.state === 'known' && { pacemaker: known(adaptStatus(pacemaker.value), pacemaker.atMs) }),
    ...(value.engine === BUNDLED && {
      ...(cluster !== null && { configured: known({ ...cluster, engine: BUNDLED }, configured.atMs) }),
      // The bundled engine runs in pmxcfs, and no tool of Corosync can ask it.
      engine: pmxcfs.state === 'absent' ? pmxcfs : agent,
      runningConf: absent(atMs),
      statistics: absent(atMs),
      ringFaults: absent(atMs),
    }),
  };
}
