/** Searches the manual for the help panel and the palette. The index is built at the first search. */
import type { ClusterView } from '../../../electron/host/api.ts';
import { PAGES } from './manual-pages.ts';
import type { Product } from './manual-plugin.ts';
import { listPassages, searchManual, type Passage } from './manual-search.ts';

let passages: readonly Passage[] | undefined;

function findProduct({ capabilities }: ClusterView): Product | null {
  if (capabilities.proxmoxConfRules) return 'proxmox';
  if (capabilities.changeLive) return 'agent';
  return capabilities.pacemakerConfRules ? 'pacemaker' : null;
}

/** The sections that apply to `cluster` rank higher. */
export const findInManual = (query: string, cluster: ClusterView | null): Passage[] =>
  searchManual((passages ??= listPassages(PAGES)), query, cluster && findProduct(cluster));
