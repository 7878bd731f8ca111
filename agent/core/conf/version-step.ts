/** Checks that a changed corosync.conf has a higher config_version than the file that it replaces. */
import { configVersionOf, setConfigVersion, withoutVersion } from './edits.ts';
import { collector } from './diagnose.ts';
import { editing, type Diagnostic } from './rules/report.ts';
import { entryAt, nameRange, parse, placeOfSection, sectionsAt } from './syntax.ts';

/** Finds nothing if the old file has no version, as pcs and crmsh write it. */
export function checkVersionStep(before: string, after: string): Diagnostic[] {
  const from = configVersionOf(before);
  const to = configVersionOf(after);
  const isSame = withoutVersion(before).replaceAll('\r', '') === withoutVersion(after).replaceAll('\r', '');
  if (from === null || (to !== null && to > from) || (to === from && isSame)) return [];
  const document = parse(after);
  const entry = entryAt(document, 'totem', 'config_version');
  const { found, report } = collector();
  report.warn({
    rule: 'config-version-not-raised',
    at: entry ? nameRange(entry) : placeOfSection(sectionsAt(document, 'totem')[0]),
    message:
      to === from
        ? `The file has changed, but config_version is still ${from}.`
        : to === null
          ? `config_version ${from} is removed.`
          : `config_version goes down from ${from} to ${to}.`,
    why: 'Corosync and Proxmox VE rely on a higher version to tell the new file from the old one. Raise the version if you install the file manually. Applying the file raises it automatically.',
    fix: editing(`Change to ${from + 1}`, document, (text) => setConfigVersion(text, from + 1)),
  });
  return found;
}
