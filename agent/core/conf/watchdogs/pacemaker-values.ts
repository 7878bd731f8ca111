/** Reads values as Pacemaker, sbd and systemd do. Pure. */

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

const ISO_DURATION = /^P(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/;
const ISO_UNITS_S = [604_800, 86_400, 3600, 60, 1];

/** Pacemaker also accepts ISO 8601, such as PT2M, for the fencing timeout and the delays (pcmk_parse_interval_spec). */
export function intervalSecondsOf(text: string | undefined): number | null {
  const counts = ISO_DURATION.exec(text ?? '')?.slice(1);
  return counts === undefined
    ? secondsOf(text)
    : ISO_UNITS_S.reduce((sum, unitS, index) => sum + unitS * Number(counts[index] ?? 0), 0);
}

const SYSTEMD_UNITS_S: Readonly<Record<string, number>> = {
  y: 31_557_600,
  month: 2_629_800,
  w: 604_800,
  d: 86_400,
  h: 3600,
  min: 60,
  s: 1,
  ms: 0.001,
};

/** Whole seconds of a timeout as "systemctl show" prints it, such as "1min 30s". Null for "infinity", and when nothing was printed. */
export function systemdSecondsOf(text: string): number | null {
  const parts = [...text.matchAll(/([\d.]+)([a-z]+)/g)];
  const seconds = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (SYSTEMD_UNITS_S[unit] ?? 0), 0);
  return Math.floor(seconds) || null;
}

/** The value of SBD_DELAY_START. "auto" stands for any word for "yes", and sbd reads "1" as one of them. */
export const readStartDelay = (text: string | undefined): number | 'auto' =>
  isTrue(text?.trim(), false) ? 'auto' : Math.max(0, secondsOf(text) ?? 0);

/** The seconds for which sbd sleeps at its start. `msgwaitS`: that of the first disk that it can read (main in sbd-inquisitor.c). */
export const sbdSleepS = (delay: number | 'auto', watchdogS: number, msgwaitS: number | undefined): number =>
  delay === 'auto' ? msgwaitS || 2 * watchdogS : delay;
