/** Tells which drill the page shows, and whether a cluster offers one. */
import { ref } from 'vue';
import type { Drill } from '../../../agent/core/drill/drill.ts';
import type { ClusterView } from '../../../electron/host/api.ts';

/** Timeline keeps a result for longer. */
const SHOWN_MS = 24 * 3_600_000;
const KEY = 'ringmaster.drill.closed';
const REMEMBERED = 20;

const closed = ref(localStorage.getItem(KEY)?.split(' ') ?? []);

export const isShown = ({ endedMs, id }: Drill): boolean =>
  endedMs === null || (Date.now() - endedMs < SHOWN_MS && !closed.value.includes(id));

export function closeDrill(id: string): void {
  closed.value = [id, ...closed.value].slice(0, REMEMBERED);
  localStorage.setItem(KEY, closed.value.join(' '));
}

/** The bundled engine has no HA, and no drill has been tested on it. */
export const offersDrill = ({ capabilities, engine, members }: ClusterView): boolean =>
  capabilities.isLive &&
  capabilities.procedures.drill.unavailable === undefined &&
  engine === 'corosync' &&
  members.length > 1;
