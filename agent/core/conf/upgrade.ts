/** Says whether a node can go on with its corosync.conf when it gets another build of Corosync. */
import { requiresEncryption, type Builds, type CorosyncBuild } from './builds.ts';
import { diagnose, findEngineErrors } from './diagnose.ts';
import { remembered } from './remembered.ts';
import { BUILD_RULES } from './rules/builds.ts';
import type { Diagnostic } from './rules/report.ts';

/** The warnings about what Corosync 3.2 would refuse or read differently. */
export const listUpgradeWarnings = remembered((text): readonly Diagnostic[] =>
  diagnose(text).filter(({ rule }) => BUILD_RULES.includes(rule)),
);

/** Each node tests a file with its own Corosync, which cannot show that two builds read it differently. */
export function whyNotForBuilds(text: string, builds: Builds): string | null {
  const [error] = builds.length === 0 ? [] : findEngineErrors(text, { builds, hasTree: true });
  return error === undefined ? null : `Line ${error.line}: ${error.message} ${error.why}`;
}

export const MOVE_FIRST =
  'Open Configuration, and apply the quick fix for Corosync 3.2. See "Move to encrypted knet" in the manual.';

/**
 * The error by which a node with the build `next` would not start, or not rejoin the nodes that run `present`. An error that all
 * present builds have too is not caused by the upgrade.
 */
export function findUpgradeObstacle(
  text: string,
  present: readonly CorosyncBuild[],
  next: CorosyncBuild,
): Diagnostic | null {
  const kinds = Map.groupBy(present, (build) => JSON.stringify({ ...build, node: null }));
  const before = (present.length === 0 ? [[]] : [...kinds.values()]).map((builds) =>
    findEngineErrors(text, { builds }),
  );
  const refusal = findEngineErrors(text, { builds: [next] }).find(({ line, rule }) =>
    before.some((errors) => !errors.some((error) => error.line === line && error.rule === rule)),
  );
  if (refusal !== undefined) return refusal;
  const others = present.filter((build) => requiresEncryption(build) !== requiresEncryption(next));
  return (
    findEngineErrors(text, { builds: [...others, next] }).find(({ rule }) => rule === 'encryption-differs') ?? null
  );
}
