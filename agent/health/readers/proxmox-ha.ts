/** Reads the HA state of a Proxmox VE node: its own watchdog, and its copy of the manager's status. Pure. */
import * as z from 'zod';

/**
 * watchdog-mux keeps this directory while the LRM or the CRM has the watchdog open. The manager's status cannot tell that: an LRM
 * keeps its watchdog for a stopped guest, and for ten minutes after its last guest has left.
 */
export const WATCHDOG_SHELL =
  "if [ -d /run/watchdog-mux.active ]; then echo 'watchdog armed'; else echo 'watchdog closed'; fi";

/** Null when the node has not answered. */
export function readWatchdog(printed: string): boolean | null {
  const state = /^watchdog (armed|closed)$/m.exec(printed)?.[1];
  return state === undefined ? null : state === 'armed';
}

/** Does not touch /etc/pve, so it also answers while pmxcfs hangs. systemd keeps the link while the unit is active. */
export const haNodeShell = (trialDirectory: string): string => `${WATCHDOG_SHELL}
[ ! -L /run/systemd/units/invocation:pve-ha-lrm.service ] || echo 'lrm running'
[ ! -e ${trialDirectory}/disarmed ] || echo 'timer pending'`;

export const HA_COMMANDS_SHELL = 'cat /etc/pve/ha/crm_commands 2>/dev/null; exit 0';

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
  readonly services: readonly HaService[];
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
}

/** flush_master_status and handle_disarm in src/PVE/HA/Manager.pm. */
const managerStatus = z.looseObject({
  disarm: z.looseObject({ state: z.string() }).nullish(),
  service_status: z
    .record(
      z.string(),
      z.looseObject({ node: z.string().nullish(), state: z.string().nullish(), running: z.unknown().optional() }),
    )
    .nullish(),
});

function readManager(text: string): HaManager | null {
  try {
    const { disarm, service_status: services } = managerStatus.parse(JSON.parse(text.trim() || '{}'));
    return {
      disarm: disarm ? (disarm.state === 'disarmed' ? 'disarmed' : 'disarming') : null,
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

/** The answers to haNodeShell and HA_COMMANDS_SHELL, and /etc/pve/ha/manager_status. Null for one that has not come. */
export function readProxmoxHa(node: string | null, commands: string | null, status: string | null): ProxmoxHa | null {
  const isWatchdogArmed = readWatchdog(node ?? '');
  if (isWatchdogArmed === null) return null;
  return {
    isWatchdogArmed,
    runsLrm: /^lrm running$/m.test(node ?? ''),
    hasTimer: /^timer pending$/m.test(node ?? ''),
    isArmPending: commands?.match(/^(dis)?arm-ha\b/gm)?.at(-1) === 'arm-ha',
    manager: status === null ? null : readManager(status),
  };
}

/** HA neither starts, stops nor recovers these until the LRM of their node reports the mode "active" (manage in Manager.pm). */
export const frozenOn = ({ services }: HaManager, node: string): string[] =>
  services.flatMap((service) => (service.node === node && service.state === 'freeze' ? service.sid : []));
