/** Holds new files of a firewall against the flows that the cluster needs, and against the connections that its nodes have open. */
import { plainAddress } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { flowWords, keyOf, type Flow } from './flows.ts';
import { describeInterruption, findInterruptedLinks } from './interrupted-links.ts';
import { OF_KERNEL, type SeenFlows } from './open-connections.ts';
import { blockedByPlans, blockersOf, plansOf, type BlockedFlow, type FilesOf, type PlanOf } from './shadowed-given.ts';

export interface FirewallVerdict {
  /** Needed flows that only the new files block. */
  readonly added: readonly BlockedFlow[];
  /** Needed flows that the old files block too. */
  readonly old: readonly BlockedFlow[];
  /** Sentences for the person who confirms the files. */
  readonly warnings: readonly string[];
}

export const blockedWords = (blocked: readonly BlockedFlow[]): string =>
  `${flowWords(blocked.map(({ flow }) => flow))}, by ${blockersOf(blocked)}`;

/** Splits what is blocked now into that which the change brings, and that which was blocked before it. */
export function byAge(now: readonly BlockedFlow[], before: readonly BlockedFlow[]): Omit<FirewallVerdict, 'warnings'> {
  const known = new Set(before.map(({ flow }) => keyOf(flow)));
  return {
    added: now.filter(({ flow }) => !known.has(keyOf(flow))),
    old: now.filter(({ flow }) => known.has(keyOf(flow))),
  };
}

const wayOf = ({ from, protocol, to }: Flow): string =>
  `${protocol} ${plainAddress(from.address)} ${plainAddress(to.address)}`;
const hasPort = ({ lastPort, port }: Flow, one: number): boolean => port <= one && one <= (lastPort ?? port);

/** Ceph's daemons, and its clients on a node. */
const CEPH_PROGRAMS = new RegExp(`^(?:ceph|rbd|kvm$|qemu|${OF_KERNEL}$)`);

/** The ways between the nodes and Ceph's daemons that no file names: Ceph keeps most of its settings in the monitors. */
function unlistedCeph({ needed, open }: SeenFlows): Flow[] {
  const ranges = needed.filter(({ lastPort, service }) => service === 'ceph' && lastPort !== undefined);
  const known = new Set(ranges.map(wayOf));
  const found = open.flatMap((one): Flow[] => {
    const { lastPort, port } = ranges.find((range) => hasPort(range, one.port)) ?? {};
    const { from, protocol, to } = one;
    if (port === undefined || lastPort === undefined || protocol !== 'tcp' || from.node === null) return [];
    if (known.has(wayOf(one)) || !CEPH_PROGRAMS.test(one.purpose)) return [];
    return [{ purpose: "Ceph's daemons", from, to, protocol, port, lastPort, service: 'ceph', isUnsure: true }];
  });
  return [...new Map(found.map((flow) => [wayOf(flow), flow])).values()];
}

/** The parts of a flow's range of ports that only the new files close. */
function closedParts(flow: Flow, before: PlanOf, after: PlanOf): BlockedFlow[] {
  const { lastPort = flow.port } = flow;
  const plans = [flow.from.node, flow.to.node].flatMap((node) => (node === null ? [] : [before(node), after(node)]));
  // The answer can change only at a port at which the range of a rule begins or ends.
  const edges = plans
    .flatMap((plan) => (plan === null || plan === 'off' ? [] : plan.matches))
    .flatMap(({ traffic }) => traffic?.toPorts ?? [])
    .flatMap(({ first, last }) => [first, last + 1]);
  const starts = [...new Set([flow.port, ...edges.filter((one) => hasPort(flow, one))])].sort((a, b) => a - b);
  const parts = starts.map((port, index) => ({ ...flow, port, lastPort: (starts[index + 1] ?? lastPort + 1) - 1 }));
  const joined: BlockedFlow[] = [];
  for (const part of byAge(blockedByPlans(parts, after), blockedByPlans(parts, before)).added) {
    const last = joined.at(-1);
    if (last?.flow.lastPort !== part.flow.port - 1) joined.push(part);
    else
      joined[joined.length - 1] = {
        flow: { ...part.flow, port: last.flow.port },
        refusals: [...last.refusals, ...part.refusals],
      };
  }
  return joined;
}

/** A busy server has many kinds of connections, and the sentences pass through the tree. */
const MAX_KINDS = 20;

function connectionWords(blocked: readonly BlockedFlow[]): string[] {
  const kinds = [...Map.groupBy(blocked, ({ flow }) => [flow.purpose, flow.protocol, flow.port].join()).values()];
  const more = kinds.slice(MAX_KINDS).flat().length;
  return [
    ...kinds
      .slice(0, MAX_KINDS)
      .map((all) => `These connections are open now, but could not be reestablished: ${blockedWords(all)}.`),
    ...(more === 0 ? [] : [`Number of other connections that are open now, but could not be reestablished: ${more}.`]),
  ];
}

/**
 * A range of ports is needed at its first port, and for Ceph wherever a daemon has a connection now. Other closed ports of it are only
 * named: the macro Ceph of Proxmox VE ends at 7300, and Ceph's range at 7568. `nodes`: those whose connections were asked for.
 */
export function judgeFiles(
  seen: SeenFlows,
  nodes: readonly string[],
  files: Record<'before' | 'after', FilesOf>,
): FirewallVerdict {
  const before = plansOf(files.before);
  const after = plansOf(files.after);
  const sure = seen.needed.filter(({ isUnsure }) => isUnsure !== true);
  const { added, old } = byAge(blockedByPlans(sure, after), blockedByPlans(sure, before));
  const blocked = new Set([...added, ...old].map(({ flow }) => flow));
  const parts = [...seen.needed, ...unlistedCeph(seen)]
    .filter((flow) => flow.lastPort !== undefined && !blocked.has(flow))
    .flatMap((flow) => closedParts(flow, before, after));
  const inUse = Map.groupBy(seen.open, wayOf);
  const isInUse = ({ flow }: BlockedFlow): boolean =>
    flow.service === 'ceph' && (inUse.get(wayOf(flow)) ?? []).some(({ port }) => hasPort(flow, port));
  const later = parts.filter((part) => !isInUse(part));
  // knet opens its links from both ends, so one closed direction says nothing.
  const mutual = new Set(seen.needed.flatMap((flow) => (flow.isMutual === true ? `${wayOf(flow)} ${flow.port}` : [])));
  const open = seen.open.filter((flow) => !mutual.has(`${wayOf(flow)} ${flow.port}`));
  const interrupted = findInterruptedLinks(sure, before, after);
  const unjudged = nodes.filter((node) => after(node) === null);
  return {
    added: [...added, ...parts.filter(isInUse)],
    old,
    warnings: [
      ...(old.length === 0 ? [] : [`Both the old and the new rules block ${blockedWords(old)}.`]),
      ...(interrupted.length === 0 ? [] : [describeInterruption(interrupted)]),
      ...connectionWords(blockedByPlans(open, after)),
      ...(later.length === 0 ? [] : [`The new rules close ports that may be needed later: ${blockedWords(later)}.`]),
      ...(seen.silent.length === 0
        ? []
        : [`The open connections on ${listed(seen.silent)} were not checked: "ss" did not list them.`]),
      ...(unjudged.length === 0
        ? []
        : [
            `The open connections on ${listed(unjudged)} were not checked, because the firewall files alone do not show which traffic is allowed.`,
          ]),
    ],
  };
}
