/** Types for captures: the recorded state of a cluster, which the app shows without access to it. */
import type { ClusterView } from './clusters.ts';
import type { HostView } from './hosts.ts';

/** A capture that was made from reports or from pasted status output. It has no repair. */
export interface PartialView {
  /** Such as `pvereport` or `status output`. */
  readonly sources: readonly string[];
  /** As the node has printed it, without a time zone. */
  readonly date: string | null;
  readonly hasConf: boolean;
  /** Sentences on what was not used, or only in part. */
  readonly notes: readonly string[];
}

export interface CaptureView {
  /** The ids of its hosts and clusters begin with this and a colon. */
  readonly id: string;
  /** When the first and the last node were captured, by their own clocks. For a partial capture, when it was opened. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Says what was edited after the capture. Such a capture has no repair. Null for an intact one. */
  readonly alteration: string | null;
  readonly partial?: PartialView;
  readonly hosts: readonly HostView[];
  readonly clusters: readonly ClusterView[];
}

/** `gzip`: the compressed text in base64, because a message of the page has at most 4 MiB. */
export type CaptureFile = { readonly name: string } & ({ readonly text: string } | { readonly gzip: string });

export interface CaptureCalls {
  /** The shell script that writes a capture on a node. */
  captureScript(): Promise<string>;
  /**
   * Opens the outputs of that script, reports or status output. Further nodes of an open capture are added to it, and so are all files
   * with the id of a partial capture in `addTo`. Resolves to the cluster to show.
   */
  openCapture(files: readonly CaptureFile[], addTo?: string): Promise<{ clusterId: string }>;
  closeCapture(captureId: string): Promise<void>;
  /** Runs the script on all hosts of a live cluster. Changes nothing. */
  saveCapture(clusterId: string): Promise<{ fileName: string; text: string }>;
}
