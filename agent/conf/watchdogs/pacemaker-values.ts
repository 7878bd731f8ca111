/** Reads values as Pacemaker and sbd do. Pure. */

/** Reads a truth value as Pacemaker does (crm_str_to_boolean in lib/common/strings.c). */
export const isTrue = (value: string | undefined, otherwise: boolean): boolean => {
  if (/^(?:true|on|yes|y|1)$/i.test(value ?? '')) return true;
  return /^(?:false|off|no|n|0)$/i.test(value ?? '') ? false : otherwise;
};

/** Whole seconds of a time as sbd and Pacemaker read it (crm_get_msec in lib/common/strings.c); null when it is none. */
export function secondsOf(text: string | undefined): number | null {
  const [, digits, unit = 's'] = /^\s*(-?\d+)(?:\.\d*)?\s*(ms|us|s|m|h|$)/.exec(text?.toLowerCase() ?? '') ?? [];
  const ms = { us: 0.001, ms: 1, m: 60_000, h: 3_600_000 }[unit] ?? 1000;
  return digits === undefined ? null : Math.floor((Number(digits) * ms) / 1000);
}
