/** Numbers that people type. Pure. */

/** Null when it is one, else what to enter. */
export const numberProblem = (typed: string, least: number, most: number): string | null =>
  /^[0-9]{1,12}$/.test(typed.trim()) && Number(typed) >= least && Number(typed) <= most
    ? null
    : `Enter a whole number from ${least} to ${most}.`;

/** `total`: the memory of the guest's node in bytes; null when it is unknown. `typed` is in mebibytes. */
export function memoryProblem(typed: string, node: string, total: number | null): string | null {
  const most = total === null ? 16_777_216 : Math.floor(total / 2 ** 20);
  const problem = numberProblem(typed, 16, most);
  return problem !== null && total !== null && Number(typed) > most
    ? `${node} has only ${most} MiB of memory.`
    : problem;
}

/** The name of a guest is a host name. Null when it can be one, else what to use. */
export const nameProblem = (typed: string): string | null =>
  /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$/.test(typed.trim())
    ? null
    : 'Use letters, digits, dashes and dots, starting and ending with a letter or digit.';

/** Null when a new snapshot can have this name. Proxmox VE keeps two names for itself. */
export function snapshotNameProblem(typed: string, taken: readonly string[]): string | null {
  const name = typed.trim();
  if (!/^[a-z][a-z0-9_-]{1,39}$/i.test(name)) return 'Use 2 to 40 letters, digits, - and _, starting with a letter.';
  return taken.includes(name) || /^(?:current|pending)$/i.test(name)
    ? 'This name is reserved or already in use.'
    : null;
}
