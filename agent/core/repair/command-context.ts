/** The decisions of a plan that its commands depend on. */
import type { ClusterEvidence } from './evidence.ts';

export interface CommandContext {
  readonly evidence: ClusterEvidence;
  readonly text: string;
  readonly backupDirectory: string;
  readonly restarts: { readonly clusterVersion: number | null };
}
