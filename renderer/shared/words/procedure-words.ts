/** Tells whether a type of cluster has a procedure. Pure. */
import { explainUnsupported } from '../../../agent/core/guard/guard.ts';
import type { ClusterView, ProcedureId } from '../../../electron/host/api.ts';

/** The reason and the native command; null when this type of cluster has the procedure. */
export function whyUnavailable({ capabilities }: ClusterView, id: ProcedureId): string | null {
  const { unavailable } = capabilities.procedures[id];
  return unavailable === undefined ? null : explainUnsupported(unavailable);
}
