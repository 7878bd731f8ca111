/**
 * Holds new files of the firewall against this node's end of each flow to a storage, within Ceph and to a fence device, and against
 * its open connections. pmxcfs has it done in a process of its own (compile.ts).
 */
import { replicationFlows, type Flow, type FlowFacts } from '../../core/firewall/rules/flows.ts';
import { blockedWords, judgeFiles } from '../../core/firewall/rules/judge-files.ts';
import { seeFlows } from '../../core/firewall/rules/open-connections.ts';
import type { FirewallTexts } from '../../core/firewall/rules/plan.ts';
import {
  namesOfServers,
  serviceFlows,
  unresolvedServers,
  type Services,
} from '../../core/firewall/rules/service-flows.ts';
import { allowing, type FilesOf } from '../../core/firewall/rules/shadowed-given.ts';
import { REMEMBERED_S, type Surroundings } from '../../core/firewall/rules/surroundings.ts';
import { readStorages } from '../../core/guests/conf/storage-conf.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';
import { fenceDevices } from '../../core/pacemaker/configuration.ts';
import { storedConfiguration } from '../../pacemaker/pacemaker.ts';
import { resolveNames, type FlowSources } from './new-flows.ts';
import { sshSessions } from './ssh-sessions.ts';

/** Debian's own packages of Ceph read this file. */
const LOCAL_CEPH_CONF = '/etc/ceph/ceph.conf';
const ASK_MS = 20_000;

function servicesOf({ ceph, storage }: FlowSources): Services {
  const configuration = storedConfiguration();
  const optionsOf = (id: string) =>
    configuration?.primitives.find((one) => one.id === id)?.options ?? new Map<string, string>();
  return {
    storages: readStorages(storage),
    ceph: ceph ?? readFileOrNull(LOCAL_CEPH_CONF)?.toString('utf8') ?? '',
    fenceDevices: (configuration === null ? [] : fenceDevices(configuration)).map((one) => ({
      ...one,
      options: optionsOf(one.id),
    })),
  };
}

/** The flows of all nodes that no given rule lets through. */
export async function ownServiceFlows(
  sources: FlowSources,
  sshPorts: readonly number[],
  resolve: (names: readonly string[]) => Promise<FlowFacts['resolved']>,
): Promise<{ flows: Flow[]; facts: FlowFacts; unresolved: string[] }> {
  const services = servicesOf(sources);
  const resolved = await resolve(namesOfServers(services));
  const facts = { conf: '', datacenter: sources.datacenter, addresses: new Map(sources.addresses), resolved };
  const flows = [...replicationFlows(facts, sshPorts), ...serviceFlows(facts, services)];
  return { flows, facts, unresolved: unresolvedServers(facts, services) };
}

export interface JudgeRequest {
  /** The name of this node in `sources`. */
  readonly self: string;
  readonly sources: FlowSources;
  readonly before: FirewallTexts;
  readonly after: FirewallTexts;
  readonly around: Surroundings;
}

export interface Judged {
  /** A clause on the needed flows that only the new files block; null without any. */
  readonly refusal: string | null;
  readonly warnings: readonly string[];
  /** The flows that this node can try, and the names of their servers. */
  readonly flows: readonly Flow[];
  readonly names: readonly string[];
}

export async function judgeOnNode({ after, around, before, self, sources }: JudgeRequest): Promise<Judged> {
  const { facts, flows, unresolved } = await ownServiceFlows(sources, around.sshPorts, resolveNames);
  const run = (script: string, input: string) => runProgram('sh', ['-c', script], { input, timeoutMs: ASK_MS });
  const own = flows.filter(({ from, to }) => from.node === self || to.node === self);
  const seen = await seeFlows([{ name: self, run }], own, facts);
  // The node lets these people in when it loads the rules.
  const loggedIn = [...around.loggedIn, ...(await sshSessions()).map(({ from }) => ({ from, leftS: REMEMBERED_S }))];
  const filesOf =
    (texts: FirewallTexts): FilesOf =>
    (node) =>
      node === self ? { texts, around: { ...around, loggedIn }, isOurs: true } : null;
  const { added, warnings } = judgeFiles(seen, [self], { before: filesOf(before), after: filesOf(after) });
  // Each node would name its own peers only, so the lines are made for the flows of all nodes.
  const kinds = added.flatMap(({ flow, refusals }) => refusals.map(({ direction }) => ({ flow, direction })));
  const ofAll = [
    ...Map.groupBy(kinds, ({ direction, flow }) => [direction, flow.purpose, flow.port].join()).values(),
  ].flatMap((same) => [
    ...same,
    ...same.slice(0, 1).flatMap(({ direction, flow }) =>
      flows
        .filter(({ port, purpose }) => purpose === flow.purpose && port === flow.port)
        .filter(({ from, to }) => (direction === 'in' ? to : from).node !== null)
        .map((one) => ({ direction, flow: one })),
    ),
  ]);
  const lines = allowing(ofAll).map((line) => `"${line.replace(/ #.*/, '')}"`);
  return {
    refusal:
      added.length === 0
        ? null
        : `these files block ${blockedWords(added)}. Established connections would keep working, but new ones would fail. Allow this traffic at the top of the [RULES] section: ${[...new Set(lines)].join(', ')}`,
    warnings: [...warnings, ...unresolved],
    flows: seen.needed.filter(
      ({ from, isUnsure, protocol }) => from.node === self && protocol === 'tcp' && isUnsure !== true,
    ),
    names: facts.resolved.map(({ name }) => name),
  };
}
