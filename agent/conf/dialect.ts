/** Finds out which program a corosync.conf was written for. Corosync 2 and 3 read the same syntax, and differ in their keys. */
import { storedEntries } from './cmap.ts';
import { diagnose } from './diagnose.ts';
import { isNewKey, isOldValue, OLD_SECTIONS } from './rules/corosync2.ts';
import type { Dialect } from './rules/report.ts';
import { allSections, parse, type ConfDocument } from './syntax.ts';

function signOfThree(document: ConfDocument): string | undefined {
  for (const { entry, path } of storedEntries(document)) {
    const { name, value } = entry;
    if (isNewKey(path, name) || /^ring[2-7]_addr$/.test(name)) return name;
    if (/^(?:transport knet|ip_version ipv(?:4-6|6-4))$/.test(`${name} ${value}`)) return `${name}: ${value}`;
  }
  return undefined;
}

/** Corosync 3 ignores or refuses these. `ringnumber: 0` and `bindnetaddr` prove nothing: upgraded clusters keep them. */
function signOfTwo(document: ConfDocument): string | undefined {
  const entry = [...storedEntries(document)].find(
    ({ entry: { name, value } }) =>
      (name === 'rrp_mode' && value !== 'none') || (name === 'ringnumber' && value !== '0') || isOldValue(name, value),
  )?.entry;
  if (entry !== undefined) return `${entry.name}: ${entry.value}`;
  const section = [...allSections(document.root)].find(({ path }) => OLD_SECTIONS.has(path) || path === 'service');
  return section && `a ${section.name} section`;
}

/** Returns the dialect and the reason for it, as a clause such as "because it has rrp_mode: passive". */
export function recogniseDialect(text: string): { readonly dialect: Dialect; readonly why: string } {
  const document = parse(text);
  const three = signOfThree(document);
  if (three !== undefined) return { dialect: 'corosync3', why: `because it has ${three}` };
  const errorsOf = (dialect: Dialect): string[] =>
    diagnose(text, { dialect }).flatMap(({ rule, severity }) => (severity === 'error' ? rule : []));
  const [ofTwo, ofThree] = [errorsOf('corosync2'), errorsOf('corosync3')];
  const refused = (rule: string): boolean => ofThree.includes(rule) && !ofTwo.includes(rule);
  const has = (name: string): boolean => [...storedEntries(document)].some(({ entry }) => entry.name === name);
  const two =
    signOfTwo(document) ??
    (refused('crypto-needs-knet') ? 'encryption without knet' : undefined) ??
    (refused('nodelist-missing') && has('bindnetaddr') ? 'bindnetaddr and no nodelist' : undefined) ??
    (refused('nodeid-missing') && ofTwo.length === 0 && !has('name') ? 'nodes without ids' : undefined) ??
    (has('ringnumber') && ofTwo.length === 0 && ofThree.length > 0 ? 'ringnumber' : undefined);
  // Corosync 3 runs with some old lines, and a cluster that was upgraded may have gained links since.
  if (two === undefined || (ofThree.length === 0 && ofTwo.length > 0))
    return { dialect: 'corosync3', why: 'because nothing in it needs Corosync 2' };
  const other = ofThree.length > 0 ? 'Corosync 3 would refuse it' : 'Corosync 3 takes it too';
  return { dialect: 'corosync2', why: `because it has ${two}; ${other} (--dialect corosync3)` };
}
