/** Turns the output of the probes into the result and the findings that a test with the agent has. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { plainAddress } from '../../../../agent/core/conf/index.ts';
import { finding, worstFirst } from '../../../../agent/core/health/finding.ts';
import type { Cell, Gap, ProbeResult } from '../../../../agent/core/health/network/facts.ts';
import { FAULT_OF_RULE } from '../../../../agent/core/health/network/rule-ids.ts';
import { networkFindings, type NetworkFinding } from '../../../../agent/core/health/network/rules.ts';
import { middle } from '../../../../agent/core/probe/result.ts';
import { resolveAddress, type HostFacts } from './host-facts.ts';
import { computeTiming, type Timing } from './latency.ts';
import { createGap, listFlows, type Path, type PathPlan, type TestHost } from './paths.ts';
import type { Arrival, Flow, ProbeOutput } from './protocol.ts';

/** All maps are by host id. */
export interface Observations {
  readonly facts: ReadonlyMap<number, HostFacts>;
  readonly outputs: ReadonlyMap<number, ProbeOutput>;
  /** The reason for each host that takes no part. */
  readonly absent: ReadonlyMap<number, string>;
  /** The reason for each probe that did not run to its end. */
  readonly errors: ReadonlyMap<number, string>;
}

/** Fewer packets than this, in a cancelled test, prove nothing. */
const MIN_COUNTED = 25;

const CLUSTER_FIREWALL_GAP = createGap(
  'The network',
  'no packets arrive, and the cluster firewall allows Corosync only on the links in corosync.conf',
  'The firewall allows the new link once corosync.conf lists it. Check that nothing else blocks it.',
);

const getName = ({ hosts }: PathPlan, id: number): string => hosts.find((host) => host.id === id)?.name ?? `host ${id}`;

/** The first packet waits for ARP, so it is left out. */
function listTimedArrivals(path: Path | undefined, { outputs }: Observations): Arrival[] {
  const stream = path?.flows?.stream;
  if (path === undefined || stream === undefined) return [];
  const sender = outputs.get(path.from);
  return [...(outputs.get(path.to)?.received.get(stream.id) ?? [])]
    .filter(([packet, { sentUs, receivedUs }]) => packet > 0 && sentUs > 0 && receivedUs > 0)
    .filter(([packet]) => sender?.wasLate(stream, packet) === false)
    .sort(([a], [b]) => a - b)
    .map(([, arrival]) => arrival);
}

function findFailures(plan: PathPlan, { from, to }: Path, { source, target }: Flow, seen: Observations): Gap[] {
  return [[from, source] as const, [to, target] as const].flatMap(([id, address]) => {
    const name = getName(plan, id);
    const error = seen.errors.get(id);
    if (error !== undefined) return createGap('The network', `the probe on ${name} failed (${error})`, 'Test again.');
    const failure = seen.outputs.get(id)?.failures.get(address);
    if (failure === undefined) return [];
    const remedy = 'Check that the host has this address, and that root is permitted to open raw sockets on it.';
    return createGap('The network', `${name} cannot use the address ${address} (${failure})`, remedy);
  });
}

function findLatencyGap({ from, to }: Path, { outputs }: Observations): Gap {
  return [from, to].some((host) => outputs.get(host)?.hasClock === false)
    ? createGap('Latency', 'Perl lacks Time::HiRes', 'Install the package perl or python3 on these hosts.')
    : createGap('Latency', 'the hosts were too busy', 'Repeat the test when the load is lower.');
}

function evaluatePath(plan: PathPlan, path: Path, seen: Observations, timing: Timing | null): Cell {
  const { from, to, link, flows, isLinkUp } = path;
  const unknown: Cell = {
    from,
    to,
    link,
    loss: null,
    counted: 0,
    worth: { kind: 'unfinished', busy: [] },
    latency: null,
    largest: null,
    multicast: null,
    reachesEngine: null,
    engineHears: isLinkUp,
  };
  const skip = (gaps: readonly Gap[]): Cell => (gaps.length === 0 ? unknown : { ...unknown, gaps });
  if (flows === null) return skip(path.gaps);
  const failures = findFailures(plan, path, flows.stream, seen);
  const sender = seen.outputs.get(from);
  const receiver = seen.outputs.get(to);
  if (failures.length > 0 || sender === undefined || receiver === undefined) return skip(failures);

  const isFinal = sender.phase === 'end' && receiver.phase === 'end';
  const countSent = ({ id }: Flow): number => sender.sent.get(id)?.count ?? 0;
  const arrived = [...(receiver.received.get(flows.stream.id)?.keys() ?? [])];
  // While the test runs, only the packets before the last one that arrived are known to be sent.
  const counted = isFinal ? countSent(flows.stream) : arrived.reduce((most, packet) => Math.max(most, packet + 1), 0);
  const isDisturbed = receiver.dropped > 0;
  if (counted < MIN_COUNTED || (isDisturbed && arrived.length === 0)) return unknown;

  /** The absence of a flow's packets means something only when all were sent and the receiver dropped none. */
  const isConclusive = (flow: Flow): boolean => isFinal && !isDisturbed && countSent(flow) === flow.count;
  const probePort = (flow: Flow): boolean | null =>
    receiver.hasReceivedEmpty(flow) || (isConclusive(flow) ? false : null);
  const reachesEngine = flows.port === null ? isLinkUp === true || null : probePort(flows.port);
  const isCut = arrived.length === 0;
  if (path.mayOpenLater && isCut && reachesEngine !== true) return skip([CLUSTER_FIREWALL_GAP]);
  // Only the test port may be closed.
  if (isCut && reachesEngine === null) return skip(path.gaps);

  const findLargest = (isCounted: (flow: Flow) => boolean): number =>
    Math.max(0, ...flows.sizes.filter(isCounted).map(({ size }) => size));
  const largest = { sent: findLargest(isConclusive), arrived: findLargest(({ id }) => receiver.received.has(id)) };
  const isPortUndecided = path.mayOpenLater && reachesEngine === false;
  const gaps = [...path.gaps, ...(isPortUndecided ? [{ ...CLUSTER_FIREWALL_GAP, subject: 'The Corosync port' }] : [])];
  return {
    ...unknown,
    counted,
    loss: Math.max(0, counted - arrived.length) / counted,
    worth: isDisturbed ? { kind: 'disturbed', busy: [to] } : { kind: 'whole' },
    latency: timing?.latency ?? null,
    largest: largest.sent === 0 || isCut ? null : largest,
    reachesEngine: isPortUndecided ? null : reachesEngine,
    ...(gaps.length > 0 && { gaps }),
  };
}

function computeResult(plan: PathPlan, seen: Observations): ProbeResult {
  const byKey = new Map(plan.paths.map((path) => [`${path.from} ${path.to} ${path.link}`, path]));
  const hasArrivals = (path: Path | undefined): boolean =>
    path !== undefined && seen.outputs.get(path.to)?.received.has(path.flows?.stream.id ?? -1) === true;
  const measured = plan.paths.map((path) => {
    const back = byKey.get(`${path.to} ${path.from} ${path.link}`);
    const timing = computeTiming(listTimedArrivals(path, seen), listTimedArrivals(back, seen));
    const cell = evaluatePath(plan, path, seen, timing);
    const lacksLatency = timing === null && cell.loss !== null && hasArrivals(path) && hasArrivals(back);
    const gaps = lacksLatency ? { gaps: [...(cell.gaps ?? []), findLatencyGap(path, seen)] } : {};
    return { timing, cell: { ...cell, ...gaps } };
  });
  return {
    cells: measured.map(({ cell }) => cell),
    absent: [...seen.absent.keys()],
    clocks: plan.hosts.flatMap(({ id }) => {
      const offsets = measured.flatMap(({ cell, timing }) => (cell.to === id ? (timing?.offsetMs ?? []) : []));
      return offsets.length === 0 ? [] : [{ host: id, offsetMs: middle(offsets) }];
    }),
    links: plan.hosts.flatMap(({ id, addresses }) =>
      addresses
        .filter(({ link }) => plan.paths.some((path) => path.from === id && path.link === link))
        .map(({ link, address }) => {
          const own = seen.facts.get(id)?.addresses.find((entry) => plainAddress(entry.address) === address);
          return { host: id, link, prefix: own?.prefix ?? null, storage: [] };
        }),
    ),
  };
}

/** The UDP ports of firewalld's service high-availability. */
const isServicePort = (port: number): boolean => port >= 5404 && port <= 5412;

/** Names the sender whose own firewall stops the packets, and else adds the commands that open the port. */
function addFirewallRemedy(found: NetworkFinding, plan: PathPlan, { facts, outputs }: Observations): NetworkFinding {
  if (found.id !== 'no-packets' && found.id !== 'engine-port') return found;
  const paths = plan.paths.filter(({ from, to, link }) =>
    found.cells.some((cell) => cell.from === from && cell.to === to && cell.link === link),
  );
  const denied = paths.filter((path) =>
    listFlows(path).some(({ id }) => (outputs.get(path.from)?.sent.get(id)?.denied ?? 0) > 0),
  );
  const port = paths[0]?.flows?.port?.port ?? 0;
  const senders = listed([...new Set(denied.map(({ from }) => getName(plan, from)))]);
  const rule = isServicePort(port) ? '--add-service=high-availability' : `--add-port=${port}/udp`;
  const sentences = [
    ...(denied.length === paths.length
      ? []
      : [
          found.remedy?.text ?? '',
          paths.every(({ to }) => facts.get(to)?.isProxmox)
            ? `In the Proxmox VE firewall, allow UDP port ${port} between the nodes, above any rule that drops it. "pve-firewall compile" prints the rules.`
            : `With firewalld, run "firewall-cmd ${rule}", and again with --permanent. With ufw, run "ufw allow ${port}/udp".`,
        ]),
    ...(denied.length === 0 ? [] : [`Allow outgoing packets to UDP port ${port} in the firewall of ${senders}.`]),
  ];
  return { ...found, remedy: { text: sentences.join(' ') } };
}

export function evaluateTest(plan: PathPlan, seen: Observations): { result: ProbeResult; findings: NetworkFinding[] } {
  const result = computeResult(plan, seen);
  const findings = networkFindings(plan, result, seen.absent).map((found) => addFirewallRemedy(found, plan, seen));
  return { result, findings: worstFirst(findings) };
}

/** Corosync resolves the names of all nodes on each node, and does not start when one is unknown. */
export function checkNames(
  hosts: readonly TestHost[],
  facts: ReadonlyMap<number, HostFacts>,
  ipVersion: string,
): NetworkFinding[] {
  const words = [...new Set(hosts.flatMap(({ addresses }) => addresses.map(({ address }) => address)))];
  return hosts.flatMap(({ id, name }) => {
    const own = facts.get(id);
    const missing = words.filter((word) => own?.resolved.has(word) === true && !resolveAddress(word, own, ipVersion));
    if (own === undefined || missing.length === 0) return [];
    const isUnknown = missing.some((word) => own.resolved.get(word)?.length === 0);
    const message = `${name} cannot resolve ${listed(missing)} to an address that Corosync can use.`;
    const details = { nodes: [name], evidence: [], remedy: `Add the cluster addresses to /etc/hosts on ${name}.` };
    return {
      ...finding('unresolved', isUnknown ? 'error' : 'warning', message, details),
      fault: FAULT_OF_RULE.unresolved,
      link: null,
      cells: [],
      hosts: [id],
    };
  });
}
