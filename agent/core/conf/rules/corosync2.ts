/** The differences of Corosync 2, from exec/coroparse.c and exec/totemconfig.c of version 2.4.6. */
import { setValue } from '../edits.ts';
import { linkOfKey, wholeNumber } from '../model.ts';
import { entryAt, lineRange, nameRange, placeOfKey, sectionsAt, valueRange } from '../syntax.ts';
import { editing, type Mistake, type Report, type Subject } from './report.ts';

/** Its parser passes over what it does not understand, and it compares fewer values. */
const NOT_REFUSED = new Set([
  'text-after-brace',
  'text-after-closing-brace',
  'not-a-line',
  'line-too-long',
  'name-not-stored',
  'priority-needs-knet',
  'link-missing',
  'key-length',
  'priority',
  'state-dir',
]);

/** The rules were written for Corosync 3. This report turns its refusals into warnings where Corosync 2 starts. */
export const forCorosync2 = (report: Report): Report => ({
  warn: report.warn,
  info: report.info,
  error: (mistake: Mistake) =>
    NOT_REFUSED.has(mistake.rule)
      ? report.warn({ ...mistake, why: 'Corosync 2 starts anyway, but Corosync 3 rejects the file.' })
      : report.error(mistake),
});

/** Sections and values that Corosync 3 has dropped. */
export const OLD_SECTIONS: ReadonlySet<string> = new Set(['qb', 'totem.interface.member']);
export const isOldValue = (name: string, value: string): boolean =>
  (name === 'crypto_cipher' && value === '3des') || (name === 'transport' && value === 'iba');

/** corosync.conf(5) of version 2.4.6 has none of these. */
export const isNewKey = (path: string, name: string): boolean =>
  path === 'system' || /^(?:knet_|(?:linknumber|link_mode|crypto_model|cluster_uuid|token_warning)$)/.test(name);

export function checkRings({ document, dialect }: Subject, report: Report): void {
  if (dialect !== 'corosync2') return;
  const why = 'Corosync 2 rejects the file.';
  const interfaces = sectionsAt(document, 'totem.interface');
  const numbered = interfaces.flatMap(({ entries }) => entries.filter(({ name }) => name === 'ringnumber'));
  const addresses = sectionsAt(document, 'nodelist.node').flatMap(({ entries }) => entries);
  if (interfaces.length === 0 && addresses.length === 0)
    report.error({
      rule: 'nodelist-missing',
      at: lineRange(document, 1),
      message: 'The file has neither a nodelist nor an interface section.',
      why: 'Corosync 2 rejects the file at startup.',
    });
  const third =
    numbered.find(({ value }) => (wholeNumber(value) ?? 2) > 1) ??
    addresses.find(({ name }) => (linkOfKey(name) ?? 0) > 1);
  if (third !== undefined)
    report.error({
      rule: 'link-number',
      at: valueRange(third),
      message: 'Corosync 2 supports only rings 0 and 1.',
      why: 'Corosync 2 rejects the file at startup.',
    });
  const mode = entryAt(document, 'totem', 'rrp_mode');
  const hasSecond =
    numbered.some(({ value }) => wholeNumber(value) === 1) || addresses.some(({ name }) => linkOfKey(name) === 1);
  if (hasSecond && (mode === null || mode.value === 'none'))
    // With an interface section, only those sections count.
    (interfaces.length === 1 ? report.warn : report.error)({
      rule: 'rings-need-mode',
      at: placeOfKey(document, 'totem', 'rrp_mode'),
      message: 'A second ring needs rrp_mode passive or active.',
      why: interfaces.length === 1 ? 'Corosync 2 uses only ring 0.' : why,
      fix: editing('Set "rrp_mode: passive"', document, (text) => setValue(text, 'totem', 'rrp_mode', 'passive')),
    });
  const transport = entryAt(document, 'totem', 'transport');
  if (transport?.value === 'knet')
    report.warn({
      rule: 'knet-needs-corosync3',
      at: nameRange(transport),
      message: 'Corosync 2 does not support the knet transport.',
      why: 'Corosync 2 silently uses multicast instead.',
    });
}
