/** An engine counts these values on one link to one other node. */
export interface PathReading {
  readonly peer: number;
  readonly link: number;
  /** The round trip as the engine smooths it, in microseconds. Null while the link is down. */
  readonly latencyUs: number | null;
  /** knet: `latencyUs` is the mean of so many answers. */
  readonly meanOf?: number;
  /** The bundled engine: the slowest answer since the last reading. */
  readonly peakUs?: number;
  /** Since the engine started. Missing where it does not tell. */
  readonly counts?: { readonly probes: number; readonly answers: number; readonly failures: number };
}
