/** The rules by which a network is fit for a cluster, each with its sentence and its remedy. */
import { ACK_PORT, networkOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { finding, worstFirst, type Evidence, type Finding, type Severity } from '../finding.ts';
import type { Cell, ProbeResult, TestedAddress, TestedHosts } from './facts.ts';
import { placesOf, type PathGroup } from './places.ts';
import { FAULT_OF_RULE, type NetworkRuleId } from './rule-ids.ts';

/**
 * "The final %loss number should be < 1%", "latencies under 2 milliseconds" (pvecm(1), Network Requirements). With more than
 * 10 ms a cluster of more than three nodes is unlikely to work (the same chapter for Proxmox VE 8).
 */
const LIMITS = { loss: 0.01, slowUs: 5_000, tooSlowUs: 10_000, clockMs: 100, clockStopMs: 2_000 } as const;
/** A group without packets for this time was forgotten by a switch. Milliseconds. */
const MULTICAST_SILENCE_MS = 15_000;
/** Missing sizes prove nothing when more packets than this share are lost. */
const MAX_LOSS_FOR_SIZES = 0.3;
/** Every IPv6 network carries packets of this size, and so does every usable one with IPv4. Bytes. */
const MIN_MTU = 1280;

/** An error means that a cluster does not work on this network, or not for long. */
export interface NetworkFinding extends Finding<NetworkRuleId> {
  /** Null when it does not concern one link. */
  readonly link: number | null;
  /** The ways that have it; empty for a finding about hosts. */
  readonly cells: readonly { readonly from: number; readonly to: number; readonly link: number }[];
  readonly hosts: readonly number[];
}

/** A finding in a large cluster shows the measurements of no more ways than this. */
const MAX_EVIDENCE = 6;

interface Found extends Said {
  readonly id: NetworkRuleId;
  readonly severity: Severity;
  readonly link: number | null;
  readonly cells: readonly Cell[];
  readonly hosts: readonly number[];
}

function networkFinding(
  plan: TestedHosts,
  { cells, detail = '', hosts, id, link, message, remedy, severity }: Found,
): NetworkFinding {
  const { name } = linkOf(plan, link ?? 0);
  const nodes = [...new Set([...hosts, ...cells.flatMap(({ from, to }) => [from, to])])].map(name);
  const evidence = cells.slice(0, MAX_EVIDENCE).flatMap((cell) => measurement(cell, name));
  return {
    ...finding<NetworkRuleId>(id, severity, message, {
      detail,
      nodes,
      evidence,
      remedy,
      ...(link !== null && { links: [link] }),
    }),
    fault: FAULT_OF_RULE[id],
    link,
    cells: cells.map((cell) => ({ from: cell.from, to: cell.to, link: cell.link })),
    hosts,
  };
}

function measurement({ counted, from, latency, loss, to }: Cell, name: Link['name']): Evidence[] {
  if (loss === null) return [];
  const time = latency === null ? '' : `; a round trip takes ${ms(latency.median)}`;
  return [
    {
      node: name(to),
      text: `${Math.round(loss * counted)} of ${counted} packets from ${name(from)} were lost${time}.`,
    },
  ];
}

/** The worst first. `whyAbsent`: reasons that are known, by host. */
export function networkFindings(
  plan: TestedHosts,
  result: ProbeResult,
  whyAbsent: ReadonlyMap<number, string> = new Map(),
  /** The hosts that are known to be in the ring. */
  inRing: readonly number[] = [],
): NetworkFinding[] {
  const found = [
    ...absentHosts(plan, result, whyAbsent, inRing),
    ...linksOf(plan).flatMap((link) => [
      ...CELL_RULES.flatMap((rule) => cellFindings(rule, plan, result, link)),
      ...unmeasured(plan, result, link),
      ...describeGaps(plan, result, link),
      ...subnets(plan, result, link),
      ...storage(plan, result, link),
    ]),
    ...clocks(linkOf(plan, 0).name, result.clocks),
  ];
  return worstFirst(found.map((one) => networkFinding(plan, one)));
}

export const linksOf = ({ hosts }: Pick<TestedHosts, 'hosts'>): number[] =>
  [...new Set(hosts.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].sort((a, b) => a - b);

// --- rules for the way from one host to another ---

interface Said {
  readonly message: string;
  readonly detail?: string;
  readonly remedy: string;
}

interface CellRule {
  readonly id: NetworkRuleId;
  readonly severity: Severity;
  /** Packets that were lost in a host's own queues cannot be the cause. */
  readonly provenWhenDisturbed?: boolean;
  /** A host that was busy may be the cause, though it has lost nothing. */
  readonly isAboutTime?: boolean;
  /** `back`: the opposite way. */
  readonly applies: (cell: Cell, back: Cell | undefined) => boolean;
  readonly say: (place: PathGroup, on: Link) => Said;
}

/** The link of a finding, with words for its sentences. */
interface Link {
  /** ` on link 1`; empty when there is only one. */
  readonly words: string;
  readonly name: (host: number) => string;
  readonly address: (host: number) => TestedAddress | undefined;
}

const isCut = ({ loss }: Cell): boolean => loss === 1;
const worksForEngine = (cell: Cell): boolean => cell.reachesEngine ?? cell.engineHears ?? false;
const worst = (cells: readonly Cell[], of: (cell: Cell) => number): number => Math.max(...cells.map(of));
const percent = (share: number): string => `${(share * 100).toFixed(share < 0.1 ? 1 : 0)} %`;
const ms = (us: number): string => `${(us / 1000).toFixed(1)} ms`;
/** How long a round trip usually takes, in microseconds. Where a host was busy, the fastest packets tell; 0 when there are few. */
const usual = ({ latency, worth }: Cell): number => (worth.kind === 'late' ? latency?.least : latency?.median) ?? 0;

const CELL_RULES: readonly CellRule[] = [
  {
    id: 'no-packets',
    severity: 'error',
    provenWhenDisturbed: true,
    applies: (cell) => isCut(cell) && !worksForEngine(cell),
    say: (place, on) => ({
      message: `No packets arrive ${place.words}${on.words}${place.isOneWay ? '; the opposite direction works' : ''}.`,
      remedy: place.isOneWay
        ? `Check the firewall on ${receivers(place, on)}: it must accept ${ports(place, on)}${senders(place, on)}.`
        : `Check cables, VLANs and firewalls: ${ports(place, on)} must be open in both directions.`,
    }),
  },
  {
    id: 'engine-port',
    severity: 'error',
    provenWhenDisturbed: true,
    // Only when the packets of the test get through to the same host.
    applies: (cell) => (cell.loss ?? 1) < MAX_LOSS_FOR_SIZES && cell.reachesEngine === false,
    say: (place, on) => ({
      message: `UDP port ${enginePort(place, on)}, which the cluster uses, is blocked ${place.words}${on.words}.`,
      remedy: `Allow this port in the firewall of ${receivers(place, on)}${senders(place, on)}.`,
    }),
  },
  {
    id: 'engine-link',
    severity: 'error',
    provenWhenDisturbed: true,
    applies: (cell, back) =>
      !isCut(cell) && back !== undefined && !isCut(back) && cell.engineHears === false && cell.reachesEngine === null,
    say: (place, on) => ({
      message: `The cluster link is down ${place.words}${on.words}, although the test packets arrive.`,
      remedy: `Check that the cluster engine is running on both nodes, and that UDP port ${enginePort(place, on)} is open.`,
    }),
  },
  {
    id: 'test-port',
    severity: 'warning',
    provenWhenDisturbed: true,
    applies: (cell) => isCut(cell) && worksForEngine(cell),
    say: (place, on) => ({
      message: `The network test could not be run ${place.words}${on.words}.`,
      detail: 'Cluster traffic itself is not affected.',
      remedy: `To run the measurement, allow UDP port ${list(place.cells.flatMap(({ to }) => on.address(to)?.port ?? []))} between the nodes.`,
    }),
  },
  {
    id: 'ack-port',
    severity: 'warning',
    provenWhenDisturbed: true,
    applies: (cell) => cell.areAcksBlocked === true && !isCut(cell),
    say: (place, on) => ({
      message: `There is no response on UDP port ${ACK_PORT} ${place.words}${on.words}.`,
      detail: 'Writes to /etc/pve work, but are slower.',
      remedy: `Allow that port between the nodes, in both directions. If it is open, check with "ss -ulpn" that pmxcfs is listening on it.`,
    }),
  },
  {
    id: 'loss',
    severity: 'error',
    applies: (cell) => !isCut(cell) && losesTooMuch(cell.loss ?? 0, cell.counted),
    say: (place, on) => ({
      message: `Packet loss is ${percent(worst(place.cells, ({ loss }) => loss ?? 0))} ${place.words}${on.words}.`,
      remedy:
        'Look for a bad cable, a duplex mismatch or an overloaded switch. A cluster needs less than 1 % packet loss.',
    }),
  },
  {
    id: 'too-slow',
    severity: 'error',
    applies: (cell) => usual(cell) >= LIMITS.tooSlowUs,
    say: (place, on) => ({
      message: `A round trip ${place.words}${on.words} takes ${ms(worst(place.cells, usual))}.`,
      remedy: 'This latency is too high for a cluster of more than three nodes. Use a local network.',
    }),
  },
  {
    id: 'slow',
    severity: 'warning',
    applies: (cell) => usual(cell) >= LIMITS.slowUs && usual(cell) < LIMITS.tooSlowUs,
    say: (place, on) => ({
      message: `A round trip ${place.words}${on.words} takes ${ms(worst(place.cells, usual))}.`,
      remedy: 'A cluster needs less than 5 ms of latency: use a local network that is not saturated by other traffic.',
    }),
  },
  {
    id: 'peaks',
    severity: 'warning',
    isAboutTime: true,
    applies: (cell) => usual(cell) < LIMITS.slowUs && (cell.latency?.p99 ?? 0) >= LIMITS.tooSlowUs,
    say: (place, on) => ({
      message: `The 99th percentile of the round-trip time is ${ms(worst(place.cells, ({ latency }) => latency?.p99 ?? 0))} ${place.words}${on.words}.`,
      remedy: 'Other traffic or a busy host is delaying packets. Give the cluster a dedicated network.',
    }),
  },
  {
    id: 'size',
    severity: 'warning',
    applies: ({ largest, loss }) =>
      largest !== null &&
      (loss ?? 1) < MAX_LOSS_FOR_SIZES &&
      largest.arrived >= MIN_MTU &&
      largest.arrived < largest.sent,
    say: (place, on) => {
      const sent = worst(place.cells, ({ largest }) => largest?.sent ?? 0);
      const arrived = Math.min(...place.cells.map(({ largest }) => largest?.arrived ?? 0));
      return {
        message: `Packets of ${sent} bytes are lost ${place.words}${on.words}; packets of ${arrived} bytes arrive.`,
        remedy: `Set the same MTU on all interfaces and switch ports, or set the MTU to ${arrived} on the interfaces of this link.`,
      };
    },
  },
  {
    id: 'querier',
    severity: 'error',
    applies: (cell) => !isCut(cell) && isForgotten(cell),
    say: (place, on) => {
      const last = worst(place.cells, ({ multicast }) => multicast?.lastMs ?? 0);
      return {
        message: `Multicast ${place.words}${on.words} stops after ${Math.round(last / 1000)} s; other packets still arrive.`,
        remedy: 'The switch uses IGMP snooping without a querier. Enable an IGMP querier, or disable IGMP snooping.',
      };
    },
  },
  {
    id: 'multicast',
    severity: 'error',
    applies: (cell) =>
      !losesTooMuch(cell.loss ?? 1, cell.counted) &&
      losesTooMuch(cell.multicast?.loss ?? 0, cell.counted) &&
      !isForgotten(cell),
    say: (place, on) => ({
      message: `Multicast packet loss is ${percent(worst(place.cells, ({ multicast }) => multicast?.loss ?? 0))} ${place.words}${on.words}.`,
      remedy: 'Allow multicast on the switches, or use a unicast transport: knet or udpu.',
    }),
  },
];

/**
 * Whether the way loses more than the limit, and not only this sample of its packets: four standard deviations above what a way
 * at the limit loses (Poisson), which happens by chance once in thousands of tests.
 */
function losesTooMuch(loss: number, counted: number): boolean {
  const atLimit = counted * LIMITS.loss;
  return loss * counted > atLimit + 4 * Math.sqrt(atLimit) + 1;
}

const isForgotten = ({ multicast }: Cell): boolean =>
  multicast !== null && multicast.lastMs > 0 && multicast.silentMs >= MULTICAST_SILENCE_MS;

function cellFindings(rule: CellRule, plan: TestedHosts, { cells }: ProbeResult, link: number): Found[] {
  const all = cells.filter((cell) => cell.link === link && cell.loss !== null);
  const backOf = ({ from, to }: Cell): Cell | undefined => all.find((one) => one.from === to && one.to === from);
  const faulty = all.filter((cell) => isProven(rule, cell) && rule.applies(cell, backOf(cell)));
  if (faulty.length === 0) return [];
  const on = linkOf(plan, link);
  return placesOf(faulty, all, on.name).map((place) => ({
    id: rule.id,
    severity: rule.severity,
    link,
    hosts: [],
    cells: place.cells,
    ...rule.say(place, on),
  }));
}

function isProven({ provenWhenDisturbed = false, isAboutTime = false }: CellRule, { worth }: Cell): boolean {
  if (worth.kind === 'late') return !isAboutTime;
  return worth.kind === 'whole' || (worth.kind === 'disturbed' && provenWhenDisturbed);
}

/** The ways of which nothing can be said, so that a test that was broken off or disturbed does not look like a good one. */
function unmeasured(plan: TestedHosts, { cells, absent }: ProbeResult, link: number): Found[] {
  const all = cells.filter((cell) => cell.link === link && !absent.includes(cell.from) && !absent.includes(cell.to));
  const on = linkOf(plan, link);
  /** The test found a fault that a busy host may have caused. */
  const isDoubtful = (cell: Cell): boolean =>
    CELL_RULES.some((rule) => !isProven(rule, cell) && rule.applies(cell, undefined));
  const isUnknown = (cell: Cell): boolean =>
    cell.loss === null
      ? cell.gaps === undefined
      : cell.worth.kind === 'unfinished' || (cell.worth.kind === 'disturbed' && isDoubtful(cell));
  const findings = (faulty: readonly Cell[], what: (place: PathGroup) => string, remedy: string): Found[] =>
    placesOf(faulty, all, on.name).map((place) => {
      const busy = new Set(place.cells.flatMap(({ worth }) => (worth.kind === 'whole' ? [] : worth.busy)));
      const why = busy.size === 0 ? '' : `: ${list([...busy].map(on.name))} ${busy.size === 1 ? 'was' : 'were'} busy`;
      return {
        id: 'unmeasured',
        severity: 'warning',
        link,
        hosts: [],
        cells: place.cells,
        message: `${what(place)}${on.words} could not be measured${why}.`,
        remedy: busy.size === 0 ? 'Run the test again, and wait for it to finish.' : remedy,
      };
    });
  const isCutBack = ({ from, to }: Cell): boolean =>
    all.some((one) => one.from === to && one.to === from && isCut(one));
  /** A round trip needs both ways. */
  const isLate = (cell: Cell): boolean =>
    cell.worth.kind === 'late' &&
    !isCut(cell) &&
    !isCutBack(cell) &&
    (cell.latency?.least === undefined || isDoubtful(cell));
  return [
    ...findings(
      all.filter(isUnknown),
      ({ words }) => `The network ${words}`,
      'Test again when the hosts are less busy.',
    ),
    ...findings(
      all.filter((cell) => !isUnknown(cell) && isLate(cell)),
      ({ words }) => `The latency ${words}`,
      'All other measurements were completed. Test again when the hosts are less busy.',
    ),
  ];
}

function describeGaps(plan: TestedHosts, { cells }: ProbeResult, link: number): Found[] {
  const all = cells.filter((cell) => cell.link === link);
  const on = linkOf(plan, link);
  const gaps = new Map(all.flatMap((cell) => cell.gaps ?? []).map((gap) => [gap.subject + gap.reason, gap]));
  return [...gaps.values()].flatMap(({ subject, reason, remedy }) => {
    const affected = all.filter(
      (cell) => cell.gaps?.some((gap) => gap.subject === subject && gap.reason === reason) === true,
    );
    return placesOf(affected, all, on.name).map((place): Found => {
      const message = `${subject} ${place.words}${on.words} was not measured: ${reason}.`;
      return { id: 'not-measured', severity: 'warning', link, hosts: [], cells: place.cells, message, remedy };
    });
  });
}

function linkOf(plan: TestedHosts, number: number): Link {
  const host = (id: number): TestedHosts['hosts'][number] | undefined => plan.hosts.find((one) => one.id === id);
  return {
    words: linksOf(plan).length > 1 ? ` on link ${number}` : '',
    name: (id) => host(id)?.name ?? `host ${id}`,
    address: (id) => host(id)?.addresses.find(({ link }) => link === number),
  };
}

const list = (words: Iterable<string | number>): string => listed([...new Set(words)].map(String));
const receivers = ({ cells }: PathGroup, on: Link): string => {
  const names = new Set(cells.map(({ to }) => on.name(to)));
  return names.size > 3 ? 'the other hosts' : list(names);
};
/** ` from 10.0.0.2`; nothing for several. */
const senders = ({ cells }: PathGroup, on: Link): string => {
  const from = new Set(cells.map((cell) => on.address(cell.from)?.address ?? ''));
  return from.size === 1 ? ` from ${[...from].join()}` : '';
};
const enginePort = ({ cells }: PathGroup, on: Link): string =>
  list(cells.flatMap(({ to }) => on.address(to)?.enginePort ?? []));
/** The ports that must be open: the engine's, and the test's where it has its own. */
const ports = ({ cells }: PathGroup, on: Link): string => {
  const own = cells.flatMap(({ to }) => on.address(to) ?? []);
  const all = new Set(own.flatMap(({ port, enginePort: engine }) => (engine === null ? [port] : [engine, port])));
  return `UDP ${all.size === 1 ? 'port' : 'ports'} ${list([...all].sort((a, b) => a - b))}`;
};

// --- rules for hosts ---

function absentHosts(
  plan: TestedHosts,
  { absent }: ProbeResult,
  reasons: ReadonlyMap<number, string>,
  inRing: readonly number[],
): Found[] {
  return plan.hosts
    .filter(({ id }) => absent.includes(id))
    .map(({ id, name }) => ({
      id: 'absent',
      severity: 'error',
      link: null,
      cells: [],
      hosts: [id],
      message: `${name} did not take part${reasons.has(id) ? `: ${reasons.get(id)}` : '.'}`,
      remedy: reasons.has(id)
        ? 'Fix the reported problem and test again.'
        : inRing.includes(id)
          ? 'The node is online, so it may have been busy. If this happens again, check that its firewall accepts UDP ports 5411 and 5412.'
          : plan.leader === null
            ? 'Check that the host is up, that the same command is running there, and that its firewall accepts UDP port 5405.'
            : 'Check that the host is up, that pmxcfs is running there, and that its firewall accepts UDP ports 5405, 5411 and 5412.',
    }));
}

export function clocks(nameOf: (host: number) => string, offsets: ProbeResult['clocks']): Found[] {
  const wrong = offsets.filter(({ offsetMs }) => Math.abs(offsetMs) >= LIMITS.clockMs);
  // With two hosts nobody knows which clock is right.
  const isPair = offsets.length === 2;
  return (isPair ? wrong.slice(0, 1) : wrong).map(({ host, offsetMs }) => {
    const apart = Math.abs(offsetMs);
    const hosts = isPair ? offsets.map((one) => one.host) : [host];
    const by = apart < 1000 ? `${Math.round(apart)} ms` : `${(apart / 1000).toFixed(1)} s`;
    const message = isPair
      ? `The clocks of ${list(hosts.map(nameOf))} differ by ${by}.`
      : `The clock of ${nameOf(host)} is ${by} ${offsetMs > 0 ? 'ahead of' : 'behind'} the others.`;
    return {
      id: 'clock',
      severity: apart >= LIMITS.clockStopMs ? 'error' : 'warning',
      link: null,
      cells: [],
      hosts,
      message,
      remedy: 'Synchronize the clocks, for example with chrony.',
    } as const;
  });
}

function subnets(plan: TestedHosts, { links }: ProbeResult, link: number): Found[] {
  const on = linkOf(plan, link);
  const networks = new Map<string, number[]>();
  for (const { host, link: number, prefix } of links) {
    const address = on.address(host)?.address;
    if (number !== link || prefix === null || address === undefined) continue;
    const network = networkOf(address, prefix);
    networks.getOrInsert(network, []).push(host);
  }
  if (networks.size < 2) return [];
  const smallFirst = [...networks].sort(([, a], [, b]) => a.length - b.length);
  const [odd] = smallFirst;
  return [
    {
      id: 'subnet',
      severity: 'warning',
      link,
      cells: [],
      hosts: odd?.[1] ?? [],
      message: `The hosts are in different networks${on.words}: ${smallFirst
        .map(([network, hosts]) => `${list(hosts.map(on.name))} in ${network}`)
        .join(', ')}.`,
      remedy: 'Assign all hosts addresses in the same subnet, so that there is no router between them.',
    },
  ];
}

function storage(plan: TestedHosts, { links }: ProbeResult, link: number): Found[] {
  const on = linkOf(plan, link);
  const sharing = links.filter((one) => one.link === link && one.storage.length > 0);
  if (sharing.length === 0) return [];
  const hosts = sharing.map(({ host }) => host);
  const kinds = list(sharing.flatMap((one) => one.storage).slice(0, 3));
  return [
    {
      id: 'storage',
      severity: 'warning',
      link,
      cells: [],
      hosts,
      message: `Storage uses the same network${on.words} on ${list(hosts.map(on.name))}: ${kinds}.`,
      remedy:
        'Give the cluster a dedicated network: heavy storage traffic delays cluster messages, and nodes drop out.',
    },
  ];
}
