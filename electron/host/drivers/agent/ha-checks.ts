/** Agents of all releases word their checks for the command line. The window has fields in place of its flags. Pure. */
import type { HaPlan } from '../../api.ts';

export const forTheWindow = (checks: HaPlan['checks']): HaPlan['checks'] =>
  checks.map((check) => ({ ...check, detail: withoutFlags(check.detail) }));

export const withoutFlags = (detail: string): string =>
  detail
    .replace(/Add --fence watchdog, which sets it\./, 'Choose the watchdog as the fencing, which sets it.')
    .replace(/ ?Add --fence .*$/s, '')
    .replace(/: pvecm qdevice setup ADDRESS$/, '.')
    // Earlier agents said this of the nodes that lack it.
    .replace(/^(It|fence_\w+) is installed on /, '$1 will be installed on ');
