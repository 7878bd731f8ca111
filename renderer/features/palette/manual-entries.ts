/** The sections of the manual that match a query. The palette loads this file later, because the manual is large. */
import { BookOpen } from '@lucide/vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { showManualAt } from '../../shared/routing/overlays.ts';
import { findInManual } from '../help/manual-index.ts';
import type { Entry } from './entries.ts';

/** A shorter word is the beginning of too many others. */
const HAS_WORD = /\p{L}{3}/u;

export const findManualEntries = (query: string, cluster: ClusterView | null): Entry[] =>
  (HAS_WORD.test(query) ? findInManual(query, cluster) : []).map(({ anchor, page, text, title }) => ({
    id: `manual:${page}#${anchor}`,
    group: 'Manual',
    text: title,
    icon: BookOpen,
    detail: text,
    run: () => showManualAt(page, anchor),
  }));
