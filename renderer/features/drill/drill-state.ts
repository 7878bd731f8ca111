/** Tells whether a cluster offers failure drills. */
import type { ClusterView } from '../../../electron/host/api.ts';

/** The bundled engine has no HA, and no drill has been tested on it. */
export const offersDrill = ({ capabilities, engine, members }: ClusterView): boolean =>
  capabilities.isLive &&
  capabilities.procedures.drill.unavailable === undefined &&
  engine === 'corosync' &&
  members.length > 1;
