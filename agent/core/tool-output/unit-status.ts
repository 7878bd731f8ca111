/** Reads the text of `systemctl status` for one unit. Pure. */

const DAEMONS = { corosync: 'corosync', pacemaker: 'pacemakerd', 'pve-cluster': 'pmxcfs' } as const;

export function readUnitStatus(text: string) {
  const name = /([a-z-]+)\.service - /.exec(text)?.[1] ?? '';
  const state = /^Active: ([a-z]+)/m.exec(text)?.[1] ?? '';
  const log = [...text.matchAll(/^\S+ [ \d]\d \d\d:\d\d:\d\d (\S+) [^\s:]+: +(.*)/gm)];
  const daemon = Object.entries(DAEMONS).find(([unit]) => unit === name)?.[1] ?? null;
  return {
    name,
    state,
    boot: /^Loaded: \w+ \([^;]*; ([a-z-]+)/m.exec(text)?.[1] ?? (/^Loaded: masked/m.test(text) ? 'masked' : ''),
    daemon,
    /** The process of the unit, if it does not run. */
    stopped: state === 'failed' || state === 'inactive' ? daemon : null,
    host: log[0]?.[1] ?? null,
    log: log.map(([, , line = '']) => line),
  };
}
