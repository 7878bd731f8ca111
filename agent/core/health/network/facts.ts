/** The facts of a network test: who took part, and what was measured. agent/probe collects them. */

export interface TestedAddress {
  readonly link: number;
  readonly address: string;
  /** The UDP port of the test. */
  readonly port: number;
  /** The port that a running engine uses; null where none runs. */
  readonly enginePort: number | null;
}

export interface TestedHosts {
  readonly hosts: readonly {
    readonly id: number;
    readonly name: string;
    readonly addresses: readonly TestedAddress[];
  }[];
  /** The host that invites the others. Null when all were asked to take part. */
  readonly leader: number | null;
}

/** Round trips in microseconds. */
interface Latency {
  readonly least?: number | undefined;
  readonly median: number;
  readonly p99: number;
  readonly max: number;
  readonly jitter: number;
}

/** All measurements of the way from one host to another on one link. */
export interface Cell {
  readonly from: number;
  readonly to: number;
  readonly link: number;
  /** Share of lost packets, 0 to 1; null when one of the two hosts has not reported. */
  readonly loss: number | null;
  /** How many packets `loss` is about. */
  readonly counted: number;
  /** Says how far the measurements can be trusted. */
  readonly worth: Worth;
  /** Round trips from `from` to `to` and back; null without an answer. */
  readonly latency: Latency | null;
  /** Bytes of the largest IP packets that were sent and that arrived; null when none was sent. */
  readonly largest: { readonly sent: number; readonly arrived: number } | null;
  /** Null in tests without multicast. When the last packet came, 0 without one, and the silence since then. */
  readonly multicast: { readonly loss: number; readonly lastMs: number; readonly silentMs: number } | null;
  /** Do packets come through to the port of the running engine? Null when this was not tested. */
  readonly reachesEngine: boolean | null;
  /** Does the engine of `to` have a working link to `from`? Null when it does not say, or does not run. */
  readonly engineHears: boolean | null;
  /** On Corosync: the direct acks of `from` get no answer from `to`, although both agents have them. */
  readonly areAcksBlocked?: true;
  /** The measurements that were left out for a known reason. Only a test without the agent has them. */
  readonly gaps?: readonly Gap[];
}

export interface Gap {
  /** Begins a sentence: `Latency`, `The Corosync port`. */
  readonly subject: string;
  readonly reason: string;
  readonly remedy: string;
}

export type Worth =
  /** Both hosts have reported to the end, so the numbers are reliable. */
  | { readonly kind: 'whole' }
  /** One of them was busy. Every packet is accounted for, but some may have come late because of that. */
  | { readonly kind: 'late'; readonly busy: readonly number[] }
  /** One of them was busy: it may have lost the missing packets in its own queues, and delayed the others. */
  | { readonly kind: 'disturbed'; readonly busy: readonly number[] }
  /** The test knows of too few packets that could have arrived, so it says nothing about this way. */
  | { readonly kind: 'unfinished'; readonly busy: readonly number[] };

export interface ProbeResult {
  readonly cells: readonly Cell[];
  /** Hosts without a report. */
  readonly absent: readonly number[];
  /** The clock of each host minus that of most others, in milliseconds. */
  readonly clocks: readonly { readonly host: number; readonly offsetMs: number }[];
  readonly links: readonly {
    readonly host: number;
    readonly link: number;
    readonly prefix: number | null;
    readonly storage: readonly string[];
  }[];
}
