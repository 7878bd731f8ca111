/** The rule by which an engine chooses the links for its traffic. Pure. */
import { transportOf } from './defaults.ts';
import { linksOf, model } from './model.ts';
import type { Dialect } from './rules/report.ts';
import type { ConfDocument } from './syntax.ts';

export interface LinkPolicy {
  /** `priority`: the best working link, by corosync.conf(5). `all`: active and round-robin modes. `first`: no redundancy. */
  readonly mode: 'priority' | 'all' | 'first';
  /** The effective priority, by link number. */
  readonly priorities: Readonly<Record<number, number>>;
}

export function readLinkPolicy(document: ConfDocument, dialect: Dialect): LinkPolicy {
  const { interfaces, linkMode, rrpMode } = model(document).totem;
  const priorities = Object.fromEntries(
    linksOf(document).map((link) => {
      const value = interfaces.findLast(({ linkNumber }) => linkNumber === link)?.priority ?? 1;
      // Corosync replaces 0 with the default (configure_link_params in exec/totemconfig.c).
      return [link, value === 0 && dialect !== 'bundled' ? 1 : value];
    }),
  );
  if (transportOf({ document, dialect }) === 'knet')
    return { mode: linkMode === 'active' || linkMode === 'rr' ? 'all' : 'priority', priorities };
  // The passive mode of redundant rings alternates between them.
  const usesAll = dialect !== 'corosync3' && (rrpMode === 'active' || rrpMode === 'passive');
  return { mode: usesAll ? 'all' : 'first', priorities };
}
