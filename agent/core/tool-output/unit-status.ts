/** Reads the text of `systemctl status` for one unit. Pure. */

/** The unit of each process. */
export const UNITS = { corosync: 'corosync', pmxcfs: 'pve-cluster', pacemakerd: 'pacemaker' } as const;

export function readUnitStatus(text: string) {
  const name = /([\w@.-]+)\.service - /.exec(text)?.[1] ?? '';
  const state = /^Active: ([a-z]+)/m.exec(text)?.[1] ?? '';
  const log = [...text.matchAll(/^\S+ \d\d? \d\d:\d\d:\d\d (\S+) [^\s:]+: +(.*)/gm)];
  const daemon = (Object.keys(UNITS) as (keyof typeof UNITS)[]).find((own) => UNITS[own] === name) ?? null;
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
