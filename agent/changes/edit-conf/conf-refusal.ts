/** Says why a corosync.conf must not be written into the tree. */
import type { EngineKind } from '../../core/conf/engines.ts';
import { findEngineErrors } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { whyNotNamed } from '../../core/conf/valid-names.ts';
import { installedReader } from '../../node/packages/installed-build.ts';

/**
 * Why `text` must not replace `present` in the tree, or null. Checked before the write, so that its writer hears of a mistake that the
 * text itself shows. `former`: other files that this node knows, whose names may return.
 */
export function whyNotInTree(
  text: string,
  present: string | null,
  engine: EngineKind,
  former: () => readonly string[] = () => [],
): string | null {
  if (text === present) return null;
  const [fault] = findEngineErrors(text, installedReader(engine));
  if (fault !== undefined) return `line ${fault.line}: ${fault.message}`;
  if (present === null) return null;
  const strangeName = whyNotNamed(text, [present]);
  if (strangeName !== null && whyNotNamed(text, [present, ...former()]) !== null) return strangeName;
  return whyNotNewer(text, present);
}

/** Why `text` is not newer than `present`, or null. */
export function whyNotNewer(text: string, present: string): string | null {
  const version = versionOf(text) ?? 0;
  const before = versionOf(present) ?? 0;
  if (version > before) return null;
  return version === before
    ? `it has the same config_version as the current file (${version}) but different contents: raise config_version to ${before + 1}`
    : `its config_version ${version} is lower than the current one (${before})`;
}
