/**
 * The plan of a network test: which hosts take part, and when each of them sends how many packets. Every host gets the same
 * plan. Pure; the desktop uses it too.
 */
import * as z from 'zod/mini';
import { bundledLinks, bundledTransport, model, parse } from '../conf/index.ts';

/**
 * UDP ports of the test on hosts whose engine runs. Corosync has 5405 to 5412 for its eight links, so firewalls that are made for
 * it, as that of Proxmox VE, allow these two as well; hardly any cluster has a link 6 or 7.
 */
export const TEST_PORT = 5411;

/**
 * Bytes of IP packets: jumbo frames, Ethernet, PPPoE, IP in IP, VXLAN, WireGuard over IPv4 and IPv6, a common choice for
 * tunnels, and the least of IPv6.
 */
export const SIZES = [9000, 1500, 1492, 1480, 1450, 1440, 1420, 1400, 1280];

/** Packets that a host sends in one second at most, to all others together. */
const MAX_EACH_SECOND = 5_000;
const MAX_PACKETS = 1_000_000;
const MAX_SOAK_S = 24 * 3600;
/** Between two packets of the slow part. */
const SOAK_INTERVAL_MS = 1_000;

const port = z.number().check(z.int(), z.minimum(1), z.maximum(65_535));

const address = z.object({
  link: z.number().check(z.int(), z.minimum(0), z.maximum(255)),
  /** An IP address, or a host name that all hosts of the test can resolve. */
  address: z.string().check(z.maxLength(100)),
  /** The UDP port on which the host takes part: the engine's, so that firewalls are tested, unless the engine uses it. */
  port,
  /** The port that a running engine uses; null where none runs. */
  enginePort: z.nullable(port),
});

const host = z.object({
  /** Unique in the test. The node id, for members of a cluster. */
  id: z.number().check(z.int(), z.minimum(0), z.maximum(0xffff_ffff)),
  name: z.string().check(z.maxLength(255)),
  addresses: z.array(address).check(z.maxLength(8)),
});

const plan = z.object({
  /** 16 hexadecimal digits. */
  id: z.string().check(z.regex(/^[0-9a-f]{16}$/)),
  hosts: z.array(host).check(z.minLength(2), z.maxLength(400)),
  /** From each host to each other on each link. */
  packets: z.number().check(z.int(), z.minimum(1), z.maximum(MAX_PACKETS)),
  intervalMs: z.number().check(z.minimum(0.1), z.maximum(10_000)),
  /** For this time one packet a second follows. It finds what fails only after minutes. */
  soakS: z.number().check(z.int(), z.minimum(0), z.maximum(MAX_SOAK_S)),
  multicast: z.boolean(),
  /** Tests only the paths from and to this host; null tests all. */
  centre: z.nullable(z.number()),
  /** `enginePort` is the port of a planned corosync.conf, which all hosts test on each other. */
  triesPorts: z.optional(z.boolean()),
  /** The longest time to wait for hosts that were not heard of yet. */
  gatherMs: z.number().check(z.minimum(0), z.maximum(60_000)),
  /** The same for hosts that have said that they are coming. Missing in plans of release 8b31de8. */
  comingMs: z.optional(z.number().check(z.minimum(0), z.maximum(60_000))),
  /** The host that invites the others. They end soon after it is gone. Null when all were asked to take part. */
  leader: z.nullable(z.number()),
});

export type ProbeAddress = z.infer<typeof address>;
export type ProbeHost = z.infer<typeof host>;
export type ProbePlan = z.infer<typeof plan>;

/** The UDP port that the engine uses on a link, by the cluster's corosync.conf. Without one, as Corosync 3 does. */
export function enginePorts(conf: string | null): (link: number) => number {
  const document = parse(conf ?? '');
  const transport = bundledTransport(document) ?? 'knet';
  const ports = new Map(bundledLinks(model(document), transport).map((one) => [one.link, one.port]));
  return (link) => ports.get(link) ?? 5405 + (transport === 'knet' ? link : 0);
}

/** Null when it is no plan, or would send more than a test may. */
export function readPlan(value: unknown): ProbePlan | null {
  const read = plan.safeParse(value);
  return read.success && read.data.intervalMs >= leastInterval(read.data) ? read.data : null;
}

/** Milliseconds between two packets on one path with which no host sends too much. */
export function leastInterval({ hosts }: Pick<ProbePlan, 'hosts'>): number {
  const links = Math.max(...hosts.map(({ addresses }) => addresses.length));
  return Math.max(0.1, (links * (hosts.length - 1) * 1000) / MAX_EACH_SECOND);
}

/** The paths from `self`: every other host on every link that both have. */
export function pathsFrom(test: Pick<ProbePlan, 'hosts' | 'centre'>, self: number): { to: ProbeHost; link: number }[] {
  const own = test.hosts.find(({ id }) => id === self)?.addresses ?? [];
  return test.hosts
    .filter(({ id }) => id !== self && (test.centre === null || test.centre === id || test.centre === self))
    .flatMap((to) =>
      to.addresses.flatMap(({ link }) => (own.some((each) => each.link === link) ? [{ to, link }] : [])),
    );
}

/** A host without an engine tests whether it reaches the port of one that runs. Members know it of each other, except for a new port. */
export const triesEnginePort = (
  { triesPorts }: Pick<ProbePlan, 'triesPorts'>,
  from: ProbeAddress | undefined,
  to: ProbeAddress | undefined,
): boolean => (to?.enginePort ?? null) !== null && (triesPorts === true || (from?.enginePort ?? null) === null);

// --- the course of the test; times are milliseconds since the first packet ---

type Course = Pick<ProbePlan, 'packets' | 'intervalMs' | 'soakS'>;

/** Packets on one path from the beginning to the end. */
export const packetsOf = ({ packets, soakS }: Course): number => packets + soakS;

export const lastsMs = ({ packets, intervalMs, soakS }: Course): number =>
  packets * intervalMs + soakS * SOAK_INTERVAL_MS;

/** How many packets have been sent on one path by this time. */
export function packetsBy(course: Course, ms: number): number {
  if (ms < 0) return 0;
  const { packets, intervalMs, soakS } = course;
  const soaking = ms - packets * intervalMs;
  if (soaking < 0) return Math.min(packets, Math.floor(ms / intervalMs) + 1);
  return packets + Math.min(soakS, Math.floor(soaking / SOAK_INTERVAL_MS) + 1);
}

/** When the packet with this number, from 1, was sent. */
export function msOf({ packets, intervalMs }: Course, number: number): number {
  if (number <= packets) return number * intervalMs;
  return packets * intervalMs + (number - packets) * SOAK_INTERVAL_MS;
}
