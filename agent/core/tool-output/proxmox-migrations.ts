/** Finds the migrations that the HA manager of Proxmox VE repeats in vain. It has no limit for them, and its status only says "migrate". Pure. */

export interface FailingMigration {
  readonly target: string;
  /** The manager's line about the last failure. */
  readonly text: string;
}

/** Only the node of the manager has these lines. A migration that is refused at once leaves no task log. */
export const MIGRATION_LOG_SHELL = `[ -d /run/systemd/system ] || exit 0
journalctl -q -b -u pve-ha-crm --since -15min -n 2000 -o short-unix --no-hostname |
  grep -aE "service '(vm|ct):[0-9]+'( - migration failed|: state changed from '[a-z_]+' to '(migrate|relocate)')" | tail -n 600
exit 0`;

/** The manager repeats its own migration in the round in which it learns of the failure (next_state_started in src/PVE/HA/Manager.pm). */
const SAME_ROUND_S = 3;

/** By the ID of the guest, whose last two migrations have failed and were repeated at once. */
export function readFailingMigrations(text: string): Record<string, FailingMigration> {
  const lines = [...text.matchAll(/^(\d+)\S* \S+ (service '((?:vm|ct):\d+)'.*?(?:target = ([^\s,)]+).*)?)$/gm)];
  const failing = [...Map.groupBy(lines, ([, , , sid = '']) => sid)].flatMap(([sid, own]) => {
    const events = own.slice(-4).map(([, time, line = '', , target]) => ({ atS: Number(time), line, target }));
    const isRepeated = (index: number): boolean => {
      const [failure, attempt] = events.slice(index);
      if (failure === undefined || attempt?.target === undefined) return false;
      return failure.target === undefined && attempt.atS - failure.atS <= SAME_ROUND_S;
    };
    const [, , failure, attempt] = events;
    return isRepeated(0) && isRepeated(2)
      ? [[sid, { target: attempt?.target ?? '', text: failure?.line ?? '' }] as const]
      : [];
  });
  return Object.fromEntries(failing);
}
