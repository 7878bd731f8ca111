/** The checks before a join, and the join as an operation with live steps. */
import { offer, type AddNodeRequest, type NewPlace } from '../../../../agent/core/changes/join/new-node.ts';
import { plainAddress } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { availableRuntimes, detectAgent, whyUnsupported } from '../../agent/bootstrap.ts';
import type { Check, JoinAddresses, JoinPreflight, PlanAnswers } from '../../api.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import { checkNetworkBeforeJoin } from '../../network/before-changes.ts';
import type { DriverContext, JoinNodeIds } from '../driver.ts';
import { awaitService, isInService, readReport } from './await-service.ts';
import { agentOf } from './install-agent.ts';
import { joinHosts, membersChecks, newcomersChecks, requestOf } from './join.ts';
import { memberOf } from '../../fleet/member-agent.ts';

/** The title of an operation names at most this many hosts, and only counts more. */
const MAX_NAMES = 4;

/** Failed checks come first, because the list is longer than its dialog. */
const URGENCY = { fail: 0, warn: 1, pass: 2 } as const satisfies Record<Check['state'], number>;

/** Rejects when the host does not have a chosen address: the members would write it into corosync.conf unchecked. */
async function buildRequest(host: RemoteHost, chosen: JoinAddresses): Promise<AddNodeRequest> {
  const facts = await newcomerFacts(host);
  const offered = offer(host.entry.address, facts.addresses);
  const addresses = (chosen[host.id] ?? []).map(({ address, link }) => {
    const own = offered.find((entry) => plainAddress(entry.address) === plainAddress(address));
    if (own === undefined)
      throw new Error(
        `${address} is not a permanent IP address of ${facts.name}. Configure it there, or choose another one.`,
      );
    return { link, address: own.address };
  });
  return { ...requestOf(facts.name, offered), addresses };
}

export async function preflightJoin(
  { fleet, ...bundle }: DriverContext,
  clusterId: string,
  hostIds: readonly string[],
  chosen: JoinAddresses = {},
): Promise<JoinPreflight> {
  const member = memberOf(fleet, clusterId);
  const hosts = await Promise.all(
    hostIds.map(async (id) => {
      const host = fleet.host(id);
      return { host, request: await buildRequest(host, chosen) };
    }),
  );
  const ready = hosts.flatMap(({ host, request }) => (host.client === null ? [] : [{ agent: host.client, request }]));
  const [agents, ofMember, ofHosts] = await Promise.all([
    Promise.all(hosts.flatMap(({ host }) => (host.client === null ? [agentCheck(host, bundle)] : []))),
    membersChecks(
      member,
      hosts.map(({ request }) => request),
    ),
    newcomersChecks(member, ready, hosts.length > 1),
  ]);
  // Test the network last: the test needs the port that the engine uses too. A host without an agent cannot take part.
  const network =
    ready.length < hosts.length || ofMember.places.length === 0
      ? []
      : await checkNetworkBeforeJoin(fleet, clusterId, newcomersAt(hostIds, ofMember.places));
  return {
    ...ofMember,
    checks: withUniqueIds([...agents, ...ofHosts, ...network, ...ofMember.checks]).sort(
      (a, b) => URGENCY[a.state] - URGENCY[b.state],
    ),
  };
}

const newcomersAt = (
  hostIds: readonly string[],
  places: readonly NewPlace[],
): { readonly hostId: string; readonly addresses: NewPlace['addresses'] }[] =>
  places.flatMap(({ addresses }, index) => {
    const hostId = hostIds[index];
    return hostId === undefined ? [] : [{ hostId, addresses }];
  });

export function join(
  context: DriverContext,
  clusterId: string,
  hostIds: readonly string[],
  answers?: PlanAnswers,
  chosen: JoinAddresses = {},
  nodeIds: JoinNodeIds = {},
): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const hosts = hostIds.map((id) => fleet.host(id));
  const member = memberOf(fleet, clusterId);
  const names = hosts.length > MAX_NAMES ? `${hosts.length} hosts` : listed(hosts.map(({ entry }) => entry.name));
  return operations.start(
    {
      kind: 'join',
      title: `Join ${names} to ${cluster.name}`,
      result: hosts.length === 1 ? `${names} has joined ${cluster.name}.` : `${names} have joined ${cluster.name}.`,
      cancellable: true,
      locks: [clusterId, ...hostIds],
      clusterId,
      hostIds,
      again: () => join(context, clusterId, hostIds, answers, chosen, nodeIds),
    },
    async (running) => {
      const newcomers = await Promise.all(
        hosts.map(async (host) => {
          const agent = await agentOf(running, host);
          const request = { ...(await buildRequest(host, chosen)), nodeId: nodeIds[host.id] ?? null };
          return { agent, hostId: host.id, request };
        }),
      );
      const all = [...new Set([...fleet.reachableMembers(clusterId), ...hosts])];
      const serving = all.filter((host) => hosts.includes(host) || (host.report !== null && isInService(host.report)));
      const caveat = await joinHosts({
        member,
        newcomers,
        operation: running.id,
        signal: running.signal,
        onlookers: all.map((host) => ({ name: host.entry.name, report: () => readReport(host) })),
        checkNetwork: (places) =>
          checkNetworkBeforeJoin(fleet, clusterId, newcomersAt(hostIds, places), running.signal),
        onStep: (step) => {
          const about = newcomers.find(({ request }) => request.name === step.where);
          running.step(about === undefined ? step : { hostId: about.hostId, ...step });
        },
      });
      if (caveat !== null) running.addToResult(caveat);
      else await awaitService(serving, running.signal);
    },
  );
}

export async function agentCheck(
  host: RemoteHost,
  { bundleDirectory, fetchRuntime }: Omit<DriverContext, 'fleet'>,
): Promise<Check> {
  const check = { id: 'agent', title: 'The host can run the agent' };
  if (host.ssh === null) return { ...check, state: 'fail', detail: notConnected(host.entry.name) };
  try {
    const [found, runtimes] = await Promise.all([
      detectAgent(host.ssh),
      availableRuntimes(bundleDirectory, fetchRuntime),
    ]);
    const problem = whyUnsupported(found, runtimes);
    if (problem !== null) return { ...check, state: 'fail', detail: problem };
    const detail = `${found.system} on ${found.machine}. The agent is not running on this host, and will be installed first.`;
    return { ...check, state: 'pass', detail };
  } catch (error) {
    return { ...check, state: 'fail', detail: messageOf(error) };
  }
}

/** Both sides use the same ids for their checks, but the page needs unique ones. */
function withUniqueIds(checks: readonly Check[]): Check[] {
  const seen = new Map<string, number>();
  return checks.map((check) => {
    const count = (seen.get(check.id) ?? 0) + 1;
    seen.set(check.id, count);
    return count === 1 ? check : { ...check, id: `${check.id}-${count}` };
  });
}
