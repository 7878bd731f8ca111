/** Holds the firewall of Proxmox VE against the flows that its nodes need: by the files, and by new flows between the nodes. */
import { DATACENTER_FILE } from '../../../../agent/core/conf/datacenter.ts';
import { machineScript, readMachine } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { CLUSTER_FILE, hostFile } from '../../../../agent/core/firewall/conf/index.ts';
import { FENCE_FILE, proxmoxFenceDevices } from '../../../../agent/core/firewall/rules/fence-devices.ts';
import {
  blockedFlows,
  flowWords,
  lostNames,
  namesOfFlows,
  proxmoxFlows,
  type Flow,
  type FlowFacts,
} from '../../../../agent/core/firewall/rules/flows.ts';
import {
  blockedWords,
  byAge,
  judgeFiles,
  type FirewallVerdict,
} from '../../../../agent/core/firewall/rules/judge-files.ts';
import { seeFlows } from '../../../../agent/core/firewall/rules/open-connections.ts';
import {
  CEPH_FILE,
  namesOfServers,
  serviceFlows,
  unresolvedServers,
} from '../../../../agent/core/firewall/rules/service-flows.ts';
import {
  blockedByFiles,
  type BlockedFlow,
  type FilesOf,
} from '../../../../agent/core/firewall/rules/shadowed-given.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { machinesOf } from '../../fleet/machines.ts';
import type { Survey, SurveyedNode } from '../adopted/survey.ts';
import { localNetworkOf, namedAddressOf, surroundingsOf } from './firewall-rules.ts';
import { canProbe, passageIn, probeInput, probeScript } from './flow-probe.ts';
import { readText } from './host-files.ts';

/** Reads a file of /etc/pve; '' where there is none. */
export type ReadText = (path: string) => Promise<string>;

export interface ClusterFlows {
  readonly flows: readonly Flow[];
  /** The names of nodes, of the QDevice and of servers. */
  readonly names: readonly string[];
  /** The flows that these files block for certain. */
  blockedBy(read: ReadText): Promise<BlockedFlow[]>;
  /** Asks these nodes for their routes and open connections, and holds the new files against all flows. */
  judge(nodes: readonly SurveyedNode[], before: ReadText, after: ReadText): Promise<FirewallVerdict>;
}

const ASK_MS = 30_000;

export async function flowsOf(fleet: Fleet, clusterId: string, conf: string, read: ReadText): Promise<ClusterFlows> {
  const { members } = fleet.cluster(clusterId);
  const [listing, datacenter, storage, ceph, fence] = await Promise.all([
    read('.members'),
    read(DATACENTER_FILE),
    read('storage.cfg'),
    read(CEPH_FILE),
    read(FENCE_FILE),
  ]);
  const services = { storages: readStorages(storage), ceph, fenceDevices: proxmoxFenceDevices(fence, datacenter) };
  const names = [...new Set([...namesOfFlows(conf), ...namesOfServers(services)])];
  const machines = names.length === 0 ? [] : await machinesOf(fleet, clusterId, names);
  const own = new Map(
    members.map(({ hostId, name }) => [
      name,
      hostId === null ? [] : (valueOf(fleet.host(hostId).observation?.addresses) ?? []),
    ]),
  );
  const facts: FlowFacts = {
    conf,
    datacenter,
    resolved: machines.flatMap(({ resolved = [] }) => resolved).filter(({ addresses }) => addresses.length > 0),
    addresses: new Map([...own].map(([name, all]) => [name, all.map(({ address }) => address)])),
  };
  const named = members.flatMap(({ name }) => {
    const address = namedAddressOf(name, listing);
    return address === null ? [] : [{ node: name, address }];
  });
  const ofNodes = proxmoxFlows(facts, named);
  const flows = [...ofNodes, ...serviceFlows(facts, services)];
  const nodes = [...new Set(ofNodes.flatMap(({ from, protocol }) => (protocol === 'tcp' ? [] : [from.address])))];
  const filesOf = async (textOf: ReadText): Promise<FilesOf> => {
    const cluster = await textOf(CLUSTER_FILE);
    const hosts = new Map(
      await Promise.all(members.map(async ({ name }) => [name, await textOf(hostFile(name))] as const)),
    );
    return (node) => {
      const localNetwork = localNetworkOf(node, listing, [...(own.get(node) ?? []), ...[...own.values()].flat()]);
      // A node that is off has no address in .members. It has no flows that the local network decides either.
      const isUnknown = localNetwork.length === 0 && namedAddressOf(node, listing) !== null;
      const texts = { cluster, host: hosts.get(node) ?? '' };
      return isUnknown ? null : { texts, around: surroundingsOf({ nodes, localNetwork }) };
    };
  };
  return {
    flows,
    names,
    blockedBy: async (textOf) =>
      blockedByFiles(
        flows.filter(({ isUnsure }) => isUnsure !== true),
        await filesOf(textOf),
      ),
    judge: async (present, before, after) => {
      const asked = present.map(({ host, name }) => ({
        name,
        run: (script: string, input: string) => host.shell(script, ASK_MS, input),
      }));
      const files = { before: await filesOf(before), after: await filesOf(after) };
      const verdict = judgeFiles(
        await seeFlows(asked, flows, facts),
        present.map(({ name }) => name),
        files,
      );
      return { ...verdict, warnings: [...verdict.warnings, ...unresolvedServers(facts, services)] };
    },
  };
}

/** A busy node may begin its part late, so each further try is longer. */
const PROBE_S = [1, 3, 6];
const RESOLVE_MS = 20_000;

async function probe(nodes: readonly SurveyedNode[], flows: readonly Flow[], seconds: number): Promise<string[]> {
  const printed = await Promise.all(
    nodes.map(({ host, name }) => host.shell(probeScript(seconds), (seconds + 20) * 1000, probeInput(flows, name))),
  );
  return printed.flatMap((text) => text.split('\n'));
}

const resolve = async ({ host }: SurveyedNode, names: readonly string[]): Promise<FlowFacts['resolved']> =>
  names.length === 0 ? [] : (readMachine(await host.shell(machineScript(names), RESOLVE_MS)).resolved ?? []);

/**
 * Tries the flows between these nodes under the old rules. Resolves to a function that tries them under the new ones: it rejects
 * with those that are blocked now, and else resolves to sentences on what it has seen.
 */
export async function beginProof(
  nodes: readonly SurveyedNode[],
  { flows: all, names }: Pick<ClusterFlows, 'flows' | 'names'>,
): Promise<() => Promise<string[]>> {
  const isHere = (node: string | null): boolean => node === null || nodes.some(({ name }) => name === node);
  const present = all.filter(({ from, to }) => isHere(from.node) && isHere(to.node));
  const flows = present.filter(canProbe);
  const before = new Set<string>();
  /** Tries again while one of `wanted` is blocked. */
  const tryAll = async (said: Set<string>, wanted: readonly Flow[], tries: readonly number[]): Promise<Flow[]> => {
    let blocked: Flow[] = [];
    for (const seconds of tries) {
      for (const line of await probe(nodes, flows, seconds)) said.add(line);
      blocked = blockedFlows(wanted, (flow) => passageIn(said, before, flow));
      if (blocked.length === 0) break;
    }
    return blocked;
  };
  const resolved = await Promise.all(nodes.map((node) => resolve(node, names)));
  const dead = new Set(await tryAll(before, flows, PROBE_S.slice(0, 2)));
  return async () => {
    const said = new Set<string>();
    const blocked = await tryAll(
      said,
      flows.filter((flow) => !dead.has(flow)),
      PROBE_S,
    );
    if (blocked.length > 0)
      throw new Error(
        `The new rules block new connections for ${flowWords(blocked)}. Established connections last only until the next boot.`,
      );
    await Promise.all(
      nodes.map(async (node, index) => {
        const once = async (): Promise<string[]> => lostNames(resolved[index] ?? [], await resolve(node, names));
        const lost = (await once()).length === 0 ? [] : await once();
        if (lost.length > 0)
          throw new Error(
            `With the new rules, ${node.name} cannot resolve ${listed(lost)}. Name resolution is required at the next start. Allow outgoing DNS, or use /etc/hosts.`,
          );
      }),
    );
    const still = blockedFlows([...dead], (flow) => passageIn(said, before, flow));
    const untried = present.filter(
      (flow) => !canProbe(flow) || Object.values(passageIn(said, before, flow)).every((one) => one === null),
    );
    const tried = flows.filter((flow) => !still.includes(flow) && !untried.includes(flow));
    const passed = tried.filter((flow) => passageIn(said, before, flow).arrives === true);
    const mutual = tried.filter((flow) => !passed.includes(flow));
    return [
      ...(passed.length === 0 ? [] : [`New connections succeed for ${flowWords(passed)}.`]),
      ...(mutual.length === 0
        ? []
        : [
            `New connections are blocked for ${flowWords(mutual)}. The knet links still work, because the nodes at both ends of a link send packets to each other.`,
          ]),
      ...(still.length === 0
        ? []
        : [`Connection tests for ${flowWords(still)} received no reply with either the old or the new rules.`]),
      ...(untried.length === 0
        ? []
        : [`Connections for ${flowWords(untried)} were not tested; they were only checked against the rule files.`]),
    ];
  };
}

/**
 * Holds a new corosync.conf against the firewall. Its trial cannot: pve-firewall follows the file some seconds later, a link that
 * does not come up costs no quorum, and known flows outlast a restart of Corosync. Rejects when the file needs a flow that is blocked,
 * and resolves to a warning about those that are blocked already.
 */
export async function holdAgainstFirewall(
  fleet: Fleet,
  { nodes, present, view }: Survey,
  text: string,
): Promise<string[]> {
  const read = (path: string): Promise<string> => readText(fleet, nodes[0]?.link.id ?? '', path);
  if ((await read(CLUSTER_FILE)) === '') return [];
  const blockedWith = async (conf: string): Promise<BlockedFlow[]> =>
    (await (await flowsOf(fleet, view.id, conf, read)).blockedBy(read)).filter(
      ({ flow }) => flow.service === undefined && (flow.protocol !== 'tcp' || flow.to.node === null),
    );
  const { added, old } = byAge(await blockedWith(text), await blockedWith(present));
  if (added.length > 0)
    throw new Error(`The firewall would block ${blockedWords(added)}. Allow it on the Firewall page first.`);
  return old.length === 0
    ? []
    : [`The firewall blocks ${blockedWords(old)}. Established connections last only until a node reboots.`];
}
