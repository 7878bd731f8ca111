/** Types for captures: the recorded state of a cluster, which the app shows without access to it. */
import type { ClusterView } from './clusters.ts';
import type { HostView } from './hosts.ts';

export interface CaptureView {
  /** The ids of its hosts and clusters begin with this and a colon. */
  readonly id: string;
  /** When the first and the last node were captured, by their own clocks. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Says what was edited after the capture. Such a capture has no repair. Null for an intact one. */
  readonly alteration: string | null;
  readonly hosts: readonly HostView[];
  readonly clusters: readonly ClusterView[];
}

/** `gzip`: the compressed text in base64, because a message of the page has at most 4 MiB. */
export type CaptureFile = { readonly name: string } & ({ readonly text: string } | { readonly gzip: string });

export interface CaptureCalls {
  /** The shell script that writes a capture on a node. */
  captureScript(): Promise<string>;
  /** Opens the outputs of that script. Further nodes of an open capture are added to it. Resolves to the cluster to show. */
  openCapture(files: readonly CaptureFile[]): Promise<{ clusterId: string }>;
  closeCapture(captureId: string): Promise<void>;
  /** Runs the script on all hosts of a live cluster. Changes nothing. */
  saveCapture(clusterId: string): Promise<{ fileName: string; text: string }>;
}
