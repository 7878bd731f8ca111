/** Reads the HA state of a Proxmox VE node: its own watchdog, and its copy of the manager's status. Pure. */
import * as z from 'zod/mini';

/**
 * watchdog-mux keeps this directory while the LRM or the CRM has the watchdog open. The manager's status cannot tell that: an LRM
 * keeps its watchdog for a stopped guest, and for ten minutes after its last guest has left.
 */
export const WATCHDOG_SHELL =
  "if [ -d /run/watchdog-mux.active ]; then echo 'watchdog armed'; else echo 'watchdog closed'; fi";

/** Null when the node has not answered. */
function readWatchdog(printed: string): boolean | null {
  const state = /^watchdog (armed|closed)$/m.exec(printed)?.[1];
  return state === undefined ? null : state === 'armed';
}

/** Does not touch /etc/pve, so it also answers while pmxcfs hangs. systemd keeps the link while the unit is active. */
export const haNodeShell = (trialDirectory: string): string => `${WATCHDOG_SHELL}
[ ! -L /run/systemd/units/invocation:pve-ha-lrm.service ] || echo 'lrm running'
[ ! -e ${trialDirectory}/disarmed ] || echo 'timer pending'`;

/**
 * Prints the queued HA commands, each resource with its requested state, the time, mode and missing lock of each LRM, and the
 * directories for VMs. A file is missing for an instant while pmxcfs replaces it, so those that change every round are read twice.
 */
export const HA_FILES_SHELL = `cd /etc/pve && grep -sHoE '^(dis)?arm-ha|^(vm|ct):[[:space:]]*[0-9]+|^[[:space:]]+state[[:space:]]+[a-z]+|"(timestamp|mode)": ?"?[a-z0-9]+|"state": ?"[a-z_]+_agent_lock' nodes/*/lrm_status ha/crm_commands ha/resources.cfg nodes/*/lrm_status
printf '%s\\n' nodes/*/qemu-server`;

/** One read: the manager replaces the file every round, and a second read could return the tail of the new one. */
export const HA_MANAGER_SHELL = `for _ in 1 2; do dd if=/etc/pve/ha/manager_status bs=1M count=1 2>/dev/null && exit; done
[ ! -e /etc/pve/ha/manager_status ]`;

interface HaService {
  /** vm:100 or ct:101 */
  readonly sid: string;
  readonly node: string;
  readonly state: string;
  /** Its LRM has reported a successful start. */
  readonly isRunning: boolean;
}

export interface HaManager {
  /** Null unless "ha-manager crm-command disarm-ha" is in effect. */
  readonly disarm: 'disarming' | 'disarmed' | null;
  /** It is disarmed in the mode "ignore", in which Proxmox VE treats the guests as if they had no HA. */
  readonly isIgnoring?: true;
  readonly services: readonly HaService[];
  /** The node whose CRM has written this status. */
  readonly master?: string;
  /** The nodes that the HA manager has put into maintenance mode. */
  readonly maintained?: readonly string[];
  /** The time of its last round, in seconds since 1970. */
  readonly timestamp?: number;
  /** "ha-manager status" has printed "old timestamp - dead?". Its text has no timestamps that a rule could compare. */
  readonly isOverdue?: true;
  /** It was read from a text that may lack some lines. */
  readonly mayLackServices?: true;
}

interface LrmReport {
  readonly mode: string;
  readonly timestamp: number;
  /** It waits for its lock, or has lost it, and so acts on no guest. */
  readonly lacksLock?: true;
  /** As in `HaManager`. */
  readonly isOverdue?: true;
}

export interface ProxmoxHa {
  readonly isWatchdogArmed: boolean;
  readonly runsLrm: boolean;
  /** A rollback timer on the node has yet to arm HA again. */
  readonly hasTimer: boolean;
  /** The manager has yet to process a request to arm HA. */
  readonly isArmPending: boolean;
  /** Null when its status cannot be read. Only a quorate node has the current one. */
  readonly manager: HaManager | null;
  /** The resources of resources.cfg, with their requested states. Null when the file cannot be read. */
  readonly requested: Readonly<Record<string, string>> | null;
  /** The last report of each LRM, by the name of its node. */
  readonly lrms: Readonly<Record<string, LrmReport>>;
  /** The nodes that have a directory for VMs in /etc/pve. Missing if that is unknown. */
  readonly vmDirectories?: readonly string[];
}

/** flush_master_status and handle_disarm in src/PVE/HA/Manager.pm. */
const managerStatus = z.looseObject({
  timestamp: z.optional(z.coerce.number()),
  master_node: z.nullish(z.string()),
  disarm: z.nullish(z.looseObject({ state: z.string(), mode: z.nullish(z.string()) })),
  node_request: z.nullish(z.record(z.string(), z.looseObject({ maintenance: z.optional(z.unknown()) }))),
  service_status: z.nullish(
    z.record(
      z.string(),
      z.looseObject({ node: z.nullish(z.string()), state: z.nullish(z.string()), running: z.optional(z.unknown()) }),
    ),
  ),
});

/** Null when the text is not /etc/pve/ha/manager_status. */
export function readManager(text: string): HaManager | null {
  try {
    const status = managerStatus.parse(JSON.parse(text.trim() || '{}'));
    const { disarm, node_request: requests, service_status: services, timestamp } = status;
    return {
      maintained: Object.keys(requests ?? {})
        .filter((node) => Boolean(requests?.[node]?.maintenance))
        .sort(),
      ...(timestamp !== undefined && { timestamp }),
      ...(status.master_node && { master: status.master_node }),
      disarm: disarm ? (disarm.state === 'disarmed' ? 'disarmed' : 'disarming') : null,
      ...(disarm?.mode === 'ignore' && { isIgnoring: true }),
      services: Object.entries(services ?? {})
        .map(([sid, { node, running, state }]) => ({
          sid,
          node: node ?? '',
          state: state ?? '',
          isRunning: Boolean(running),
        }))
        .sort((a, b) => a.sid.localeCompare(b.sid, 'en', { numeric: true })),
    };
  } catch {
    return null;
  }
}

function readRequested(files: string): ProxmoxHa['requested'] {
  const found = files.matchAll(/^ha\/resources\.cfg:(vm|ct):\s*(\d+)(?:\nha\/resources\.cfg:\s+state\s+(\w+))?/gm);
  // "enabled" is an alias of "started" (ha-manager(1)).
  return Object.fromEntries(
    [...found].map(([, type, id, state = 'started']) => [`${type}:${id}`, state.replace('enabled', 'started')]),
  );
}

function readLrms(files: string): ProxmoxHa['lrms'] {
  const found = Map.groupBy(files.matchAll(/^nodes\/([^/]+)\/lrm_status:"(\w+)": ?"?(\w+)/gm), ([, node = '']) => node);
  return Object.fromEntries(
    [...found].map(([node, pairs]) => {
      const valueOf = (name: string): string => pairs.find(([, , key]) => key === name)?.[3] ?? '';
      const report = { mode: valueOf('mode'), timestamp: Number(valueOf('timestamp')) || 0 };
      return [node, valueOf('state') === '' ? report : { ...report, lacksLock: true }];
    }),
  );
}

export const isMoving = (state: string | null): boolean =>
  /^(migrate|relocate|request_start_balance)$/.test(state ?? '');

export const runsLrm = (node: string): boolean => /^lrm running$/m.test(node);

/** The answers to haNodeShell, HA_FILES_SHELL and HA_MANAGER_SHELL. Null for one that has not come. */
export function readProxmoxHa(node: string | null, files: string | null, status: string | null): ProxmoxHa | null {
  const isWatchdogArmed = readWatchdog(node ?? '');
  if (isWatchdogArmed === null) return null;
  const vmDirectories = files?.match(/(?<=^nodes\/)[^/*]+(?=\/qemu-server$)/gm);
  return {
    ...(vmDirectories && { vmDirectories }),
    isWatchdogArmed,
    runsLrm: runsLrm(node ?? ''),
    hasTimer: /^timer pending$/m.test(node ?? ''),
    isArmPending: files?.match(/(?<=^ha\/crm_commands:).*/gm)?.at(-1) === 'arm-ha',
    manager: status === null ? null : readManager(status),
    requested: files === null ? null : readRequested(files),
    lrms: readLrms(files ?? ''),
  };
}

/** HA neither starts, stops nor recovers these until the LRM of their node reports the mode "active" (manage in Manager.pm). */
export const frozenOn = ({ services }: HaManager, node: string): string[] =>
  services.flatMap((service) => (service.node === node && service.state === 'freeze' ? service.sid : []));
