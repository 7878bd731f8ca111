/** The report of each host of a network test. Pure; the desktop uses it too. */
import * as z from 'zod/mini';

const whole = z.number().check(z.int(), z.minimum(0));

/** Round trips in microseconds. */
const latency = z.object({
  /** One of 100 packets is faster. Load on a host does not change it. Missing after few packets, and in release 8b31de8. */
  least: z.optional(z.number()),
  median: z.number(),
  /** 99 of 100 packets are faster. */
  p99: z.number(),
  max: z.number(),
  /** Mean difference between one packet and the next. */
  jitter: z.number(),
});

/** The packets that a host has received from another one on one link. */
const heard = z.object({
  from: whole,
  link: whole,
  /** Different packets, of `expected`. */
  packets: whole,
  expected: whole,
  /** From this host to the other and back; null without an answer. */
  latency: z.nullable(latency),
  /** Bytes of the largest IP packet that arrived whole. */
  largest: whole,
  /** Bytes of the largest IP packet that this host could send to the other. */
  sent: whole,
  /** The other's clock minus this host's, in milliseconds; null when nothing arrived. */
  clockMs: z.nullable(z.number()),
  /** Null in tests without multicast. When the last packet came, 0 without one, and the silence since then, in milliseconds. */
  multicast: z.nullable(z.object({ packets: whole, lastMs: z.number(), silentMs: z.number() })),
  /** Packets that came through the firewall to the port of the running engine; null when this was not looked at. */
  atEnginePort: z.nullable(whole),
  /** Does the running engine hear the other on this link? Null when it does not say. */
  engineHears: z.nullable(z.boolean()),
  // The following is missing in reports of release 8b31de8.
  /** The number of the first packet after this host had begun to listen. */
  listensFrom: z.optional(whole),
  /** The packets that this host has sent to the other: the number of the first, and that after the last. */
  sentTo: z.optional(
    z.object({
      from: whole,
      end: whole,
      /** The next number when the other was first heard of, so that it was there for sure; null when it never was. */
      heardFrom: z.optional(z.nullable(whole)),
      /** All packets before this number had arrived or were lost while the other host still counted. */
      sureEnd: z.optional(whole),
    }),
  ),
  /** The other had sent this many packets before the last one that arrived. */
  knownSent: z.optional(whole),
  /** This host has waited until everything that the other sends had arrived or was lost. */
  hasAll: z.optional(z.boolean()),
  /** How many packets this host has sent to the port of the other's engine while the other was known to watch it. */
  engineLooks: z.optional(whole),
  /** See LinkStatus. */
  areAcksBlocked: z.optional(z.boolean()),
});

const report = z.object({
  host: whole,
  /** False while the test runs. */
  isFinal: z.boolean(),
  /** The longest time for which this host could not take care of the test, in milliseconds. Missing in release 8b31de8. */
  heldUpMs: z.optional(whole),
  /** The share of the time, 0 to 1, in which this host was late. */
  lateShare: z.optional(z.number()),
  /** Packets that were lost in the queues of this host, which the network is not to blame for. */
  lostHere: z.optional(whole),
  links: z.array(
    z.object({
      link: whole,
      /** Length of the network's prefix in bits; null when unknown. */
      prefix: z.nullable(whole),
      /** Storage traffic on the same interface: `NFS with 10.0.0.5`. */
      storage: z.array(z.string().check(z.maxLength(200))).check(z.maxLength(100)),
    }),
  ),
  heard: z.array(heard).check(z.maxLength(4_000)),
});

export type Latency = z.infer<typeof latency>;
export type Heard = z.infer<typeof heard>;
export type HostReport = z.infer<typeof report>;

/** Null when it is no report, for instance one of another version of the agent. */
export function readReport(value: unknown): HostReport | null {
  const read = report.safeParse(value);
  return read.success ? read.data : null;
}

/** The facts about a host that it does not measure with packets. */
export interface HostFacts {
  readonly links: HostReport['links'];
  /** Does the running engine hear this host on this link? */
  readonly engineHears: (host: number, link: number) => boolean | null;
  readonly areAcksBlocked?: (host: number) => boolean | undefined;
  /** Packets that were lost in the queues of this host since the test began. */
  readonly lostHere: number;
}
