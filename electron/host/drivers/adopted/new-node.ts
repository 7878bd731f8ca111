/** Describes hosts as the nodes that they would be in an adopted cluster, with the checks that every kind of join needs. */
import type { LinkAddress } from '../../../../agent/core/changes/join/new-node.ts';
import { machineScript, model, parse, readMachine, type ConfNode } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { checkPlainName } from '../../../../agent/core/conf/valid-names.ts';
import { findingText } from '../../../../agent/core/health/finding.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import { findUpgradeObstacle, MOVE_FIRST } from '../../../../agent/core/conf/upgrade.ts';
import {
  corosyncVersionOf,
  installedBuildOf,
  listBuilds,
  packageOf,
  corosyncMajorOf,
} from '../../../../agent/core/health/observation/host-state.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Check, JoinAddresses, JoinPreflight } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { HostReading } from '../../read-host/host-reading.ts';
import type { JoinNodeIds } from '../driver.ts';
import {
  chooseLinkAddresses,
  findUnresolved,
  listCandidateNames,
  listHostNames,
  resolveAddress,
  type Resolved,
} from './new-node-addresses.ts';
import { checkJoinNetwork } from './reach-members.ts';
import { checkRemoteNode } from './remote-node-check.ts';
import { surveyMembers, whyNotChanged, type Survey } from './survey.ts';
import { TrialHost } from './trial/trial-host.ts';

export interface NewNode {
  readonly link: RemoteHost;
  readonly host: TrialHost;
  readonly name: string;
  readonly nodeId: number;
  /** For corosync.conf: host names where the members have names, and every node resolves the new one. */
  readonly addresses: readonly LinkAddress[];
  readonly numericAddresses: readonly LinkAddress[];
  readonly facts: HostReading | null;
}

export interface NewNodes {
  readonly survey: Survey;
  readonly nodes: readonly NewNode[];
  readonly places: JoinPreflight['places'];
  readonly checks: readonly Check[];
}

interface Options {
  /** A further reason why the members cannot take a node, or null. */
  readonly whyNotNow?: (survey: Survey) => string | null;
  /** The cluster's tool assigns the lowest free node id, and not the one after the highest. */
  readonly reusesIds?: boolean;
  readonly chosen?: JoinAddresses;
  readonly nodeIds?: JoinNodeIds;
}

const ASK_MS = 30_000;

/** Changes nothing. */
export async function describeNewNodes(
  fleet: Fleet,
  clusterId: string,
  links: readonly RemoteHost[],
  { chosen: requested = {}, nodeIds = {}, reusesIds = false, whyNotNow = () => null }: Options = {},
): Promise<NewNodes> {
  if (links.length === 0) throw new Error('Select at least one host to join.');
  const survey = await surveyMembers(fleet, clusterId);
  const { nodelist } = model(parse(survey.present));
  const ids = assignNodeIds(nodelist, links.length, reusesIds);
  const hosts = await Promise.all(links.map((link, index) => inspectHost(link, nodeIds[link.id] ?? ids[index] ?? 0)));
  const names = [
    ...listHostNames(nodelist),
    ...hosts.flatMap(({ name }) => listCandidateNames(nodelist, name)),
    ...listHostNames(Object.values(requested).map((addresses) => ({ addresses }))),
  ];
  const resolveOn = (some: readonly { readonly host: TrialHost }[]): Promise<Resolved[]> =>
    Promise.all(some.map(({ host }) => resolveNames(host, names)));
  const [onMembers, onNewHosts] = await Promise.all([resolveOn(survey.nodes), resolveOn(hosts)]);
  const peers = nodelist.flatMap(({ addresses }) =>
    addresses.flatMap(({ address }) => resolveAddress(address, onMembers)),
  );
  const nodes: NewNode[] = [];
  const addressed: NewNode[] = [];
  const checks = [membersCheck(survey, whyNotChanged(survey) ?? whyNotNow(survey))];
  for (const [index, { own, ...inspected }] of hosts.entries()) {
    const { facts, host, link, name } = inspected;
    const sshAddress = link.entry.address;
    const taken = nodes.flatMap(({ numericAddresses }) => numericAddresses.map(({ address }) => address));
    const joining = {
      name,
      own,
      sshAddress,
      sources: await findSources(host, peers),
      requested: requested[link.id] ?? [],
    };
    const choice = chooseLinkAddresses(nodelist, joining, { onMembers, onNewHosts }, taken);
    const chosen = choice.ok ? choice.value : [{ link: 0, address: sshAddress, numeric: sshAddress }];
    const node: NewNode = {
      ...inspected,
      addresses: chosen.map((entry) => ({ link: entry.link, address: entry.address })),
      numericAddresses: chosen.map((entry) => ({ link: entry.link, address: entry.numeric })),
    };
    const ofHost = [
      ...(await checkRemoteNode(survey.view, host, [name, link.entry.name, sshAddress])),
      corosyncCheck(survey, facts, name),
      freeCheck(facts, name, survey.view),
      ...checkName(name, [...nodelist, ...nodes]),
      ...checkResolution(name, findUnresolved(nodelist, onMembers, onNewHosts[index] ?? new Map())),
      ...(choice.ok ? [] : [failed('address', 'The host has an address on every link', choice.error)]),
    ];
    checks.push(...labelChecks(ofHost, name, hosts.length));
    nodes.push(node);
    if (choice.ok) addressed.push(node);
  }
  if (addressed.length > 0) checks.push(...(await checkJoinNetwork(survey, addressed)));
  return { survey, nodes, checks, places: nodes.map(({ addresses, nodeId }) => ({ nodeId, addresses })) };
}

/** Tells the checks of several hosts apart. */
export const labelChecks = (checks: readonly Check[], name: string, hostCount: number): Check[] =>
  checks.map((check) =>
    hostCount === 1 ? check : { ...check, id: `${check.id}-${name}`, title: `${name}: ${check.title}` },
  );

export function assignNodeIds(
  nodelist: readonly Pick<ConfNode, 'nodeId'>[],
  count: number,
  reusesIds: boolean,
): number[] {
  const used = nodelist.map(({ nodeId }) => nodeId ?? 0);
  const ids: number[] = [];
  for (let id = reusesIds ? 1 : Math.max(0, ...used) + 1; ids.length < count; id += 1)
    if (!used.includes(id)) ids.push(id);
  return ids;
}

async function inspectHost(link: RemoteHost, nodeId: number) {
  const { ssh } = link;
  if (ssh === null) throw new Error(notConnected(link.entry.name));
  const [{ addresses: own, name }, facts] = await Promise.all([newcomerFacts(link), link.inspect()]);
  return { link, name, nodeId, own, facts, host: new TrialHost(name, nodeId, ssh) };
}

async function resolveNames(host: TrialHost, names: readonly string[]): Promise<Resolved> {
  if (names.length === 0) return new Map();
  const { resolved = [] } = readMachine(await host.shell(machineScript([...new Set(names)]), ASK_MS));
  return new Map(resolved.map(({ addresses, name }) => [name, addresses]));
}

/** "ip route get" sends no packet. */
async function findSources(host: TrialHost, peers: readonly string[]): Promise<Map<string, string>> {
  const script = peers.map((peer) => `echo ${quote(peer)} "$(ip -o route get ${quote(peer)} 2>/dev/null)"`).join('\n');
  const found = (await host.shell(script, ASK_MS)).matchAll(/^(\S+) .* src (\S+)/gm);
  return new Map([...found].map(([, peer = '', source = '']) => [peer, source]));
}

const failed = (id: string, title: string, detail: string): Check => ({ id, title, state: 'fail', detail });

function checkName(name: string, others: readonly Pick<ConfNode, 'name'>[]): Check[] {
  const title = 'Its host name is a valid node name';
  const valid = checkPlainName(name);
  if (!valid.ok) return [failed('node-name', title, `${valid.error}.`)];
  return others.some((other) => other.name?.toLowerCase() === name.toLowerCase())
    ? [failed('node-name', title, `Another node has the name ${name}. Rename the host, or remove that node first.`)]
    : [];
}

function checkResolution(name: string, unresolved: readonly string[]): Check[] {
  if (unresolved.length === 0) return [];
  const detail = `${name} does not resolve ${listed(unresolved)} to the same address as the members do. Correct DNS, or /etc/hosts on that host.`;
  return [failed('resolve', 'The host resolves the host names in corosync.conf', detail)];
}

function membersCheck(survey: Survey, why: string | null): Check {
  const check = { id: 'members', title: `${survey.view.name} can be changed` };
  return why === null
    ? { ...check, state: 'pass', detail: `${survey.nodes.length} nodes are responding; the cluster is quorate.` }
    : { ...check, state: 'fail', detail: why };
}

function corosyncCheck({ nodes, manager, present }: Survey, facts: HostReading | null, name: string): Check {
  const check = { id: 'corosync', title: 'Corosync is installed on the host' };
  if (
    facts === null ||
    (corosyncVersionOf(facts.observation) === null && packageOf(facts.observation, 'corosync') === null)
  ) {
    const what = manager === 'pacemaker' ? 'corosync pacemaker' : 'corosync';
    return {
      ...check,
      state: 'fail',
      detail: `Install it on ${name} first: apt-get install ${what} (or dnf, zypper).`,
    };
  }
  const here = nodes[0]?.facts;
  const versions = `${corosyncVersionOf(facts.observation) ?? 'unknown'} on the host, ${(here && corosyncVersionOf(here.observation)) ?? 'unknown'} in the cluster`;
  if (here !== undefined && corosyncMajorOf(here.observation) !== corosyncMajorOf(facts.observation)) {
    return { ...check, state: 'fail', detail: `These releases are incompatible: Corosync ${versions}.` };
  }
  const build = installedBuildOf(facts.observation, name);
  const obstacle =
    build &&
    findUpgradeObstacle(
      present,
      listBuilds(nodes.map((node) => ({ name: node.name, observation: node.facts.observation }))),
      build,
    );
  if (obstacle)
    return failed('corosync', 'The host’s Corosync works with corosync.conf', `${obstacle.message} ${MOVE_FIRST}`);
  return corosyncVersionOf(facts.observation) !== null &&
    corosyncVersionOf(facts.observation) === (here && corosyncVersionOf(here.observation))
    ? {
        ...check,
        state: 'pass',
        detail: `The host has Corosync ${corosyncVersionOf(facts.observation)}, the same version as the cluster.`,
      }
    : { ...check, state: 'warn', detail: `Corosync ${versions}: upgrade to matching versions soon.` };
}

function freeCheck(facts: HostReading | null, name: string, cluster: Survey['view']): Check {
  const check = { id: 'free', title: 'The host does not belong to another cluster' };
  const deleted = cluster.findings.find(({ fault, nodes }) => fault === 'node-deleted' && nodes.includes(name));
  const detail =
    deleted === undefined
      ? `${name} has the corosync.conf of another cluster. Remove it from that cluster first.`
      : findingText(deleted);
  return facts !== null && statusOf(facts.observation) !== null
    ? { ...check, state: 'fail', detail }
    : { ...check, state: 'pass', detail: 'The host has no cluster configuration (corosync.conf).' };
}
