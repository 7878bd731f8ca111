/** Reads the text of `systemctl status` for one unit. Pure. */

/** The unit of each process. */
export const UNITS = { corosync: 'corosync', pmxcfs: 'pve-cluster', pacemakerd: 'pacemaker' } as const;

/** From e_corosync_done in exec/util.h of Corosync. */
const COROSYNC_EXITS: Readonly<Record<string, string>> = {
  7: 'the logging settings are invalid',
  8: 'corosync.conf or the authkey is missing or invalid',
  9: 'logging could not be set up',
  15: 'a fatal error has occurred',
  16: 'its state directory is missing',
  17: 'it could not lock its PID file',
  18: 'another Corosync process is already running. "pgrep -a corosync" finds it',
  20: 'one of its services, such as the quorum provider, could not start',
  21: 'it could not store the ring ID',
};

export function explainExit(unit: string, status: string): string {
  const meaning = unit === 'corosync' ? COROSYNC_EXITS[status] : undefined;
  return `The service has exited with status ${status}${meaning === undefined ? '' : `, which means that ${meaning}`}.`;
}

export function readUnitStatus(text: string) {
  const name = /([\w@.-]+)\.service - /.exec(text)?.[1] ?? '';
  const state = /^Active: ([a-z]+)/m.exec(text)?.[1] ?? '';
  const log = [...text.matchAll(/^\S+ \d\d? \d\d:\d\d:\d\d (\S+) [^\s:]+: +(.*)/gm)];
  const daemon = (Object.keys(UNITS) as (keyof typeof UNITS)[]).find((own) => UNITS[own] === name) ?? null;
  const runsOutside = name === 'corosync' && /status=18\b|instance is already running/i.test(text);
  return {
    name,
    state,
    boot: /^Loaded: \w+ \([^;]*; ([a-z-]+)/m.exec(text)?.[1] ?? (/^Loaded: masked/m.test(text) ? 'masked' : ''),
    daemon,
    /** The process of the unit, if it does not run. */
    stopped: (state === 'failed' || state === 'inactive') && !runsOutside ? daemon : null,
    host: log[0]?.[1] ?? null,
    log: log.map(([, , line = '']) => line),
  };
}
