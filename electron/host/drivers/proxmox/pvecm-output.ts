/**
 * Finds the error in the output of "pvecm add" or "pvecm create". They run in a worker, and exit with 0 even when that has failed
 * (PVE/CLI/pvecm.pm). Returns null when the output names no failure. Pure.
 */
export function findPvecmError(output: string): string | null {
  if (/successfully added node/.test(output)) return null;
  const reasons = output.split('\n').flatMap((line) => /^\* (.+)$/.exec(line)?.[1] ?? []);
  if (reasons.length > 0) return reasons.join('; ');
  const failure =
    /^(?:.*\b(?:failed|aborted)[!:].*|unable to .*|can't .*|error: .*|TASK ERROR: .*|.* already exists)$/m;
  return failure.exec(output)?.[0] ?? null;
}
