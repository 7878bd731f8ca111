/** Adds and removes whole links, with all lines that have to follow. */
import { err, ok, type Result } from '../result.ts';
import { bundledTransport, transportOf } from './defaults.ts';
import { recogniseDialect } from './dialect.ts';
import { addInterface, addLink, interfacesOf, removeKey, removeLink, setValue } from './edits.ts';
import { linksOf, model } from './model.ts';
import type { Dialect } from './rules/report.ts';
import { parse } from './syntax.ts';

/** Reads a file without `transport` as the bundled engine does. */
export const bundledTransportOf = (text: string) => bundledTransport(parse(text)) ?? 'knet';

/** A link that no node uses: 0 to 7 with knet, and two rings with the other transports. */
export function spareLink(text: string): number | null {
  const used = linksOf(text);
  const all = bundledTransportOf(text) === 'knet' ? [0, 1, 2, 3, 4, 5, 6, 7] : [0, 1];
  return all.find((link) => !used.includes(link)) ?? null;
}

/** With udp and udpu a second ring is used only with an rrp_mode, and a single one only without. */
export function withRingMode(made: Result<string, string>): Result<string, string> {
  if (!made.ok || bundledTransportOf(made.value) === 'knet') return made;
  const { rrpMode } = model(parse(made.value)).totem;
  const isRedundant = rrpMode === 'passive' || rrpMode === 'active';
  const hasTwo = linksOf(made.value).length > 1;
  if (isRedundant === hasTwo) return made;
  return ok(hasTwo ? setValue(made.value, 'totem', 'rrp_mode', 'passive') : removeKey(made.value, 'totem', 'rrp_mode'));
}

/** The number that a new link would get, or why the file can have no more. */
export function nextLink(text: string, dialect: Dialect): Result<number, string> {
  const ids = model(parse(text)).nodelist.map(({ nodeId }) => nodeId);
  if (ids.includes(null) || new Set(ids).size < ids.length) return err('every node needs a unique nodeid first');
  const isKnet = transportOf({ document: parse(text), dialect }) === 'knet';
  if (!isKnet && dialect === 'corosync3') return err('Corosync 3 supports multiple links only with the knet transport');
  const link = spareLink(text);
  if (link !== null && (isKnet || link < 2)) return ok(link);
  return err(isKnet ? 'all eight links are in use' : 'a third link needs the knet transport');
}

/** The link gets an interface section where all others have one. Proxmox VE refuses a link without. */
export function withLink(text: string, link: number, addresses: ReadonlyMap<number, string>): Result<string, string> {
  const added = withRingMode(addLink(text, link, addresses));
  const hasSection = (one: number): boolean => interfacesOf(text, one).length > 0;
  const needsSection = bundledTransportOf(text) === 'knet' && !hasSection(link) && linksOf(text).every(hasSection);
  return added.ok && needsSection ? ok(addInterface(added.value, link, {})) : added;
}

/** Corosync 2 accepts rrp_mode with one ring. The line stays, because it may be the only sign of the version. */
export function withoutLink(
  text: string,
  link: number,
  dialect: Dialect = recogniseDialect(text).dialect,
): Result<string, string> {
  const removed = removeLink(text, link);
  const usesRings = dialect !== 'corosync3' && transportOf({ document: parse(text), dialect }) !== 'knet';
  if (removed.ok && usesRings && link === 0)
    return err(
      'ring 0 cannot be removed without the knet transport: remove ring 1, and change the addresses of ring 0',
    );
  return dialect === 'corosync2' ? removed : withRingMode(removed);
}
