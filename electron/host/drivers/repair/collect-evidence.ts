/** Collects the evidence for a repair from every host of a cluster that the app can log in to. */
import { randomBytes } from 'node:crypto';
import { familyOf, specialOf } from '../../../../agent/core/conf/address.ts';
import { isHostName, model, parse } from '../../../../agent/core/conf/index.ts';
import { hideInlineKey } from '../../../../agent/core/conf/inline-key.ts';
import { listFindings } from '../../../../agent/core/health/checks/answers.ts';
import { isMembershipChanging } from '../../../../agent/core/health/cluster/partitions.ts';
import { assessCluster, type Assessment } from '../../../../agent/core/health/cluster/assess.ts';
import { listReporters, type ObservedHost } from '../../../../agent/core/health/cluster/identify.ts';
import { fixSyntax, shortName } from '../../../../agent/core/health/observation/configured-cluster.ts';
import { corosyncMajorOf, hasHungMount, runsDaemon } from '../../../../agent/core/health/observation/host-state.ts';
import { asSettled } from '../../../../agent/core/health/observation/settled.ts';
import { hostnameOf, known, valueOf, type Observation } from '../../../../agent/core/health/observation/observation.ts';
import {
  askScript,
  readSections,
  textOf,
  type Answer,
  type Answers,
  type Question,
} from '../../../../agent/core/tool-output/sections.ts';
import { findRemoteNode } from '../../../../agent/core/health/topology/remote-nodes.ts';
import { rosterOf } from '../../../../agent/core/repair/roster.ts';
import { diskConfOf, sharedConfOf, engineOf, listWorkingLinks } from '../../../../agent/core/repair/host.ts';
import { listUnfencedAddresses } from '../../../../agent/core/repair/signs-of-life.ts';
import { AGENT_PROGRAM } from '../../../../agent/os/engine-preference.ts';
import { until, withinOr } from '../../../../agent/os/wait.ts';
import { findKeyFile } from '../../../../agent/core/repair/authkey.ts';
import { recoverRunningConfs } from '../../../../agent/core/repair/conf-files.ts';
import type { ClusterEvidence, HostLogin, RepairHost } from '../../../../agent/core/repair/evidence.ts';
import { SERVER_CERTIFICATES } from '../../../../agent/core/repair/qdevice-certificates.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import type { ClusterView, ConnectionState } from '../../api.ts';
import { runReading } from '../../command-scope.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { listSshArguments } from '../../fleet/ssh-command.ts';
import { dialectOf } from '../../../../agent/core/health/observation/versions.ts';
import { readObservation } from '../../../../agent/core/read-host/observation/read-observation.ts';
import { DISARM_COMMANDS } from '../adopted/disarm.ts';
import { disarmMethodOf, WHILE_DISARMED } from '../proxmox/fencing.ts';
import { listNetworkQuestions, readNetwork } from '../../../../agent/core/read-host/full-check/network-questions.ts';
import { formatCaDigest, listLookupQuestions, listStateQuestions, OF_UNWATCHED, type Lookups } from './questions.ts';
import {
  readCaDigest,
  readRepairFacts,
  readQnetdClients,
  completeObservation,
  type HostAnswers,
} from './read-evidence.ts';

const QUESTION_S = 20;
const ALL_MS = 120_000;
/** The connection to a host that has lost power looks open until its keepalive fails. */
const PROBE_MS = 10_000;
/** Twice the time that Corosync takes by default to drop a node. */
const MEMBERSHIP_MS = 15_000;

async function ask({ capture, ssh }: RemoteHost, questions: readonly Question[]): Promise<Answers> {
  if (capture !== null) {
    const cib = questions.some(({ name }) => name === 'whole-cib') && capture.answers('observation').get('cib');
    return new Map([...capture.answers('repair', questions), ...(cib ? [['whole-cib', cib] as const] : [])]);
  }
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const asking = runReading(() => ssh?.exec(askScript(questions, mark, QUESTION_S)).catch(() => null));
  return readSections((await withinOr(asking, ALL_MS, null))?.stdout ?? '', mark);
}

async function responds({ capture, ssh }: RemoteHost): Promise<boolean> {
  if (capture !== null) return capture.failure === null;
  const probing = runReading(() => ssh?.exec('true').catch(() => null) ?? null);
  return (await withinOr(probing, PROBE_MS, null)) !== null;
}

/** A lab without root has no mount at /etc/pve, but our agent can still read the file. */
async function addSharedConf(observation: Observation, { client }: RemoteHost): Promise<Observation> {
  if (observation.sharedConf.state !== 'absent' || client === null) return observation;
  const reading = client.readConf().catch(() => null);
  const text = (await withinOr(reading, PROBE_MS, null))?.tree?.text;
  return text === undefined
    ? observation
    : { ...observation, sharedConf: known(hideInlineKey(text), observation.atMs) };
}

/** No shell lists the guests of an unwatched host, so its agent does. */
async function addGuests(observation: Observation, { client, watcher }: RemoteHost): Promise<Observation> {
  if (watcher !== null || client === null) return observation;
  const reading = client.guests([hostnameOf(observation)]).catch(() => null);
  const guests = await withinOr(reading, PROBE_MS, null);
  if (guests === null) return observation;
  const running = guests.flatMap(({ kind, state, vmid }) =>
    state === 'running' ? `${kind === 'vm' ? 'vm' : 'ct'}:${vmid}` : [],
  );
  return { ...observation, guests: known({ running, leaving: [] }, observation.atMs) };
}

const describeHost = ({ entry, id, ssh }: RemoteHost, observation: Observation): HostLogin & ObservedHost => ({
  id,
  isLive: true,
  observation,
  sshArguments: listSshArguments(entry),
  needsSudo: ssh?.usesSudo === true,
});

/** A host whose file is empty or missing belongs to no cluster by its own report, so it is also found by its name. */
function findHosts(fleet: Fleet, { id, members }: ClusterView): RemoteHost[] {
  const names = new Set(members.map(({ name }) => shortName(name)));
  return fleet
    .hosts()
    .filter(
      (host) =>
        host.clusterId === id ||
        members.some(({ hostId }) => hostId === host.id) ||
        (host.clusterId === null && names.has(shortName(host.report?.hostname ?? ''))),
    )
    .map((host) => fleet.host(host.id));
}

const isHostUp = (connection: ConnectionState): boolean =>
  connection.kind === 'unreachable'
    ? connection.refused === true
    : ['unknown-key', 'changed-key', 'needs-credentials', 'sudo-refused'].includes(connection.kind);

/** A node that shuts down refuses connections until its power is off, so an earlier refusal is no sign of life. */
async function repeatRefusedConnection(host: RemoteHost): Promise<void> {
  if (host.capture !== null || host.connection.kind !== 'unreachable' || host.connection.refused !== true) return;
  host.reconnect();
  await until(() => host.connection.kind !== 'connecting', PROBE_MS, 50);
}

/** The lab knows which of its nodes are off. Their addresses belong to this machine, and keep responding. */
function listStoppedLabNodes(fleet: Fleet, { members }: ClusterView): number[] {
  const stopped = fleet.lab.view()?.nodes.filter(({ state }) => state === 'stopped') ?? [];
  return members.flatMap(({ hostId, nodeId }) => (stopped.some((node) => node.hostId === hostId) ? nodeId : []));
}

/** Every version of corosync.conf that a plan may use. */
function listTexts(evidence: ClusterEvidence, draft: string | undefined): string[] {
  const files = evidence.hosts.flatMap((host) => {
    const disk = diskConfOf(host);
    const fallbacks = disk?.trim() ? [] : [valueOf(host.observation.cib)?.draftedConf ?? null, host.backupConf];
    return [disk, sharedConfOf(host), host.stagedConf, ...fallbacks].filter((text) => text !== null);
  });
  return [...new Set([draft ?? [], [...recoverRunningConfs(evidence).values()], files].flat())]
    .filter((text) => text.trim() !== '')
    .map((text) => fixSyntax(text, evidence.dialect));
}

/** Returns the IP addresses on each link, or nothing while every node reaches all others on all links. */
function listSuspectLinks(nodes: readonly RepairHost[], texts: readonly string[]): string[][] {
  const listed = texts.flatMap((text) => model(parse(text)).nodelist.flatMap(({ addresses }) => addresses));
  const byLink = [...Map.groupBy(listed, ({ link }) => link)];
  const peers = nodes.flatMap((host) => engineOf(host)?.localNode ?? []);
  const reachesAll = (host: RepairHost): boolean =>
    engineOf(host) !== null &&
    peers.every(
      (peer) =>
        peer === engineOf(host)?.localNode ||
        byLink.every(([link]) => listWorkingLinks(host).some((found) => found.peer === peer && found.link === link)),
    );
  if (nodes.every(reachesAll)) return [];
  const resolve = ({ address }: { readonly address: string }): string[] =>
    familyOf(address) === null ? nodes.flatMap(({ resolved }) => resolved.get(address) ?? []) : [address];
  return byLink
    .map(([, some]) => [...new Set(some.flatMap(resolve))].filter((address) => specialOf(address) === null))
    .filter(({ length }) => length > 0);
}

function listLookups(evidence: ClusterEvidence, texts: readonly string[], stopped: readonly number[]): Lookups {
  const confs = texts.map((text) => model(parse(text)));
  const isAddress = (word: string): boolean => familyOf(word) !== null || isHostName(word);
  const words = confs.flatMap(({ nodelist, quorum }) => [
    quorum.device?.host ?? '',
    ...nodelist.flatMap(({ addresses, name }) => [name ?? '', ...addresses.map(({ address }) => address)]),
  ]);
  const silent = texts.flatMap((text) =>
    rosterOf(text, evidence.hosts).missing.flatMap(({ entry, nodeId }) =>
      stopped.includes(nodeId) ? [] : entry.addresses.map(({ address }) => address),
    ),
  );
  return {
    keyFile: findKeyFile(texts[0] ?? ''),
    names: [...new Set(words)].filter((word) => familyOf(word) === null && isHostName(word)),
    silentAddresses: [...new Set([...silent, ...listUnfencedAddresses(evidence.assessment)])].filter(isAddress),
    qnetd: confs.map(({ quorum }) => quorum.device).find((device) => device !== null && isAddress(device.host)) ?? null,
  };
}

/** corosync.conf may have the server's name. The nodes resolve it, because this machine may not. */
async function inspectQnetd(
  fleet: Fleet,
  listed: string,
  nodes: readonly RepairHost[],
  clusterName: string,
): Promise<ClusterEvidence['qnetd']> {
  const addresses = [listed, ...nodes.flatMap(({ resolved }) => resolved.get(listed) ?? [])];
  const view = fleet
    .hosts()
    .find(({ host, report }) =>
      [host, ...(report?.addresses ?? [])].some(({ address }) => addresses.includes(address)),
    );
  const host = view === undefined ? null : fleet.host(view.id);
  if (host === null || !(await responds(host))) return null;
  const [observation, answers] = await Promise.all([
    observeNow(host),
    ask(host, [
      { name: 'clients', command: `corosync-qnetd-tool -l -c ${quote(clusterName)}` },
      { name: 'ca', command: formatCaDigest(SERVER_CERTIFICATES) },
    ]),
  ]);
  if (observation === null) return null;
  if (!runsDaemon(observation, 'corosync-qnetd') && !valueOf(observation.units)?.['corosync-qnetd']) return null;
  const clients = readQnetdClients(textOf(answers, 'clients') ?? '');
  const ca = readCaDigest(textOf(answers, 'ca') ?? '');
  return { ...describeHost(host, observation), name: host.entry.name, clients, ca };
}

/** Null when the host has stopped responding. Only our agent tells of a simulated host, or of a lab node without root. */
function observeNow(host: RemoteHost): Promise<Observation | null> {
  const read = async (): Promise<Observation | null> => {
    if (host.client !== null) await host.reread();
    return host.client !== null && host.watcher === null ? host.observation : (await host.observe()).observation;
  };
  return withinOr(
    read().catch(() => null),
    ALL_MS,
    null,
  );
}

/** The watcher reads such a host continuously. Another reading would take much of the minute that its watchdog allows. */
const hasHungPmxcfs = ({ adoptedLive, observation }: RemoteHost): boolean =>
  adoptedLive && observation !== null && hasHungMount(observation) && observation.sharedConf.state === 'unreadable';

/** A host that stops responding has only unreadable facts, and those block the plan. */
async function askState(host: RemoteHost, own: readonly Question[]): Promise<HostAnswers> {
  const isUnwatched = host.client !== null && host.watcher === null;
  const questions = [...(isUnwatched ? OF_UNWATCHED : []), ...own];
  // The observation is made of the agent's report, so both are taken at the same moment.
  const reading = hasHungPmxcfs(host) ? Promise.resolve(host.observation) : observeNow(host);
  const observing = reading.then((observed) => ({ observed, report: host.report }));
  const [answers, { observed, report }] = await Promise.all([ask(host, questions), observing]);
  const told = { answers, asked: questions.map(({ name }) => name), report };
  if (observed === null) {
    const lost = new Map<string, Answer>(['conf', 'running'].map((name) => [name, { kind: 'cut' }]));
    lost.set('system', { kind: 'said', code: 0, text: host.entry.name });
    return { ...told, observation: readObservation(lost, Date.now()) };
  }
  const whole = isUnwatched && report !== null ? completeObservation(observed, answers, report.clockMs) : observed;
  return { ...told, observation: await addGuests(await addSharedConf(whole, host), host) };
}

/** The agent reads its services before its engine, so a report from the moment of a start or stop contradicts itself. */
const isEngineChanging = (report: NodeReport | null): boolean =>
  report?.engine?.state.kind === 'down' &&
  report.services.some(({ name, state }) => name === 'engine' && state === 'running');

/**
 * Assesses the fresh observations. No operation excuses a fault here, and a host that has not answered counts as unreachable.
 * `hasCountdowns`: the view has the same observations, so its countdowns to a reset apply.
 */
function assessOrNull(
  fleet: Fleet,
  clusterId: string,
  fresh: readonly ObservedHost[],
  hasCountdowns = false,
): Assessment | null {
  const { members } = fleet.cluster(clusterId);
  const views = fleet.hosts();
  const all = fleet.observations().map(({ hostId: id, observation }) => ({
    id,
    isLive: fresh.some((host) => host.id === id),
    observation: fresh.find((host) => host.id === id)?.observation ?? observation,
  }));
  const isOwn = ({ id }: ObservedHost): boolean => views.some((host) => host.id === id && host.clusterId === clusterId);
  return assessCluster({
    hosts: all.filter(isOwn),
    others: all.filter((host) => !isOwn(host)),
    // The view has found the entry of each node by its address.
    entries: members.flatMap(({ hostId: id, name: address, resetsAtMs }) => {
      const contact = fresh.some((host) => host.id === id) ? 'connected' : 'unreachable';
      return id === null ? [] : { id, address, contact, ...(hasCountdowns && { resetsAtMs }) };
    }),
    lastNodes: members,
    // The mark of the running repair would hide the very faults that it checks.
    recordedIds: all.flatMap(({ observation }) => valueOf(observation.operationMark)?.id ?? []),
    acknowledged: fleet.observed(clusterId).acknowledged ?? [],
  });
}

function assess(fleet: Fleet, clusterId: string, fresh: readonly ObservedHost[]): Assessment {
  const assessment = assessOrNull(fleet, clusterId, fresh);
  if (assessment === null) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  return assessment;
}

/** Asks no host. Null when the app knows nothing about the cluster. */
export function assessLastSeen(fleet: Fleet, clusterId: string): Assessment | null {
  const live = fleet
    .observations()
    .flatMap(({ hostId: id, isLive, observation }) => (isLive ? { id, isLive, observation } : []));
  const isKnown = fleet.hosts().some((host) => host.clusterId === clusterId && live.some(({ id }) => id === host.id));
  return isKnown && fleet.clusters().some(({ id }) => id === clusterId) ? assessOrNull(fleet, clusterId, live) : null;
}

/**
 * Reads the hosts of a cluster again, without the facts that only a plan needs. `settled`: a value that has just changed counts at
 * once, so a fix cannot hide its fault by disturbing it. `complete`: the slow facts are read as well. `logins`: so is a login
 * that a node has refused.
 */
export async function assessAgain(
  fleet: Fleet,
  clusterId: string,
  depth?: 'complete' | 'logins' | 'settled',
): Promise<Assessment> {
  const read = async (host: RemoteHost): Promise<ObservedHost[]> => {
    if (!(await responds(host))) return [];
    if (depth === 'complete' || depth === 'logins')
      await withinOr(
        host.watcher?.inspectAll(depth === 'logins').catch(() => null) ?? Promise.resolve(null),
        ALL_MS,
        null,
      );
    const observation = await observeNow(host);
    return observation === null ? [] : [describeHost(host, depth === undefined ? observation : asSettled(observation))];
  };
  const hosts = await Promise.all(findHosts(fleet, fleet.cluster(clusterId)).map(read));
  return assess(fleet, clusterId, hosts.flat());
}

/** The hosts that can run the steps of a finding. The name of a node takes precedence, because a clone has its host name too. */
export function listLogins(fleet: Fleet, clusterId: string, { qnetd }: ClusterEvidence): Map<string, HostLogin> {
  const view = fleet.cluster(clusterId);
  const hostsByName = (host: RemoteHost) => {
    const name = host.observation === null ? '' : hostnameOf(host.observation);
    const node = view.members.find((member) => shortName(member.name) === shortName(name));
    return (node?.hostId ?? host.id) === host.id ? [[name, host] as const] : [];
  };
  const remoteNodes = fleet.hosts().flatMap(({ clusterId: own, host, id, report }) => {
    const node = own === null ? findRemoteNode(view.topology, [report?.hostname ?? '', host.address]) : undefined;
    return node === undefined ? [] : [[node.name, fleet.host(id)] as const];
  });
  const named = [
    ...remoteNodes,
    ...(qnetd === null ? [] : [[qnetd.name, fleet.host(qnetd.id)] as const]),
    ...findHosts(fleet, view).flatMap(hostsByName),
    ...view.members.flatMap(({ hostId, name }) => (hostId === null ? [] : [[name, fleet.host(hostId)] as const])),
  ];
  return new Map(
    named.flatMap(([name, { entry, id, ssh }]) =>
      ssh === null ? [] : [[name, { id, sshArguments: listSshArguments(entry), needsSudo: ssh.usesSudo }]],
    ),
  );
}

function describeDisarming(hosts: readonly RemoteHost[]): ClusterEvidence['disarming'] {
  const by = disarmMethodOf(hosts.flatMap(({ adopted }) => (adopted === null ? [] : adopted)));
  return { ...DISARM_COMMANDS[by], isPerNode: by === 'proxmox-services', warning: WHILE_DISARMED };
}

/** The evidence that the watchers already have, without a question to any host. Null unless the view has a fix that cannot wait. */
export function recallEvidence(fleet: Fleet, clusterId: string): ClusterEvidence | null {
  const view = fleet.cluster(clusterId);
  const isUrgent = listFindings(view.health.checks, 'no').some(({ remedy }) => remedy?.averts !== undefined);
  if (view.adopted === null || !isUrgent) return null;
  const hosts = findHosts(fleet, view).flatMap((host): RepairHost | [] => {
    const { adoptedLive, observation, ssh } = host;
    if (!adoptedLive || observation === null || ssh === null) return [];
    const facts = readRepairFacts({ answers: new Map(), asked: [], observation, report: null });
    return { ...describeHost(host, observation), ...facts };
  });
  const [first] = hosts;
  const assessment = assessOrNull(fleet, clusterId, hosts, true);
  if (first === undefined || assessment === null) return null;
  return {
    assessment,
    hosts,
    kind: view.adopted.manager,
    dialect: dialectOf(corosyncMajorOf(first.observation)),
    name: view.name,
    agentProgram: AGENT_PROGRAM,
    respondingNodes: [],
    qnetd: null,
    disarming: null,
    // A trial must not keep a node from being saved, and no urgent fix changes corosync.conf.
    hasOpenTrial: false,
  };
}

/** `draft`: the administrator's edit, whose host names are resolved too. */
export async function collectEvidence(fleet: Fleet, clusterId: string, draft?: string): Promise<ClusterEvidence> {
  const view = fleet.cluster(clusterId);
  const candidates = findHosts(fleet, view);
  const kind = view.adopted?.manager ?? 'agent';
  const major =
    candidates.flatMap(({ adopted }) => (adopted === null ? [] : [corosyncMajorOf(adopted.observation)]))[0] ?? null;
  const dialect = view.engine === 'corosync' ? dialectOf(major) : 'bundled';
  const questions = listStateQuestions({ kind, dialect });
  await Promise.all(candidates.map(repeatRefusedConnection));
  const probed = await Promise.all(candidates.map(async (host) => ((await responds(host)) ? [host] : [])));
  // Only the agent knows the state of its engine.
  const hosts = probed.flat().filter((host) => kind !== 'agent' || host.reachable);
  if (hosts.length === 0) throw new Error(noMemberReachable(view.name));
  let states: { readonly host: RemoteHost; readonly told: HostAnswers }[] = [];
  let rounds = 0;
  // A plan for a membership that is about to change would be outdated before it is approved.
  const isSettled = async (): Promise<boolean> => {
    states = await Promise.all(hosts.map(async (host) => ({ host, told: await askState(host, questions) })));
    const observed = states.map(({ host, told }) => describeHost(host, told.observation));
    const isNode = ({ id }: ObservedHost): boolean => view.members.some(({ hostId }) => hostId === id);
    const isTorn = ++rounds < 3 && states.some(({ told }) => isEngineChanging(told.report));
    return !isTorn && !isMembershipChanging(listReporters(observed.filter(isNode)));
  };
  await until(isSettled, hosts[0]?.capture ? 0 : MEMBERSHIP_MS, 1000);
  const stopped = listStoppedLabNodes(fleet, view);
  const isUp = (host: RemoteHost): boolean =>
    !hosts.includes(host) && (probed.flat().includes(host) || isHostUp(host.connection));
  const toRepairHost = (host: RemoteHost, told: HostAnswers): RepairHost => ({
    ...describeHost(host, told.observation),
    ...readRepairFacts(told),
  });
  const reached = states.map(({ host, told }) => toRepairHost(host, told));
  const observeBare = async (host: RemoteHost): Promise<ObservedHost[]> => {
    const observation = hosts.includes(host) ? null : await observeNow(host);
    return observation === null ? [] : [describeHost(host, observation)];
  };
  const bare = (await Promise.all(probed.flat().map(observeBare))).flat();
  const partial: ClusterEvidence = {
    assessment: assess(fleet, clusterId, [...reached, ...bare]),
    hosts: reached,
    kind,
    dialect,
    name: view.name,
    agentProgram: AGENT_PROGRAM,
    respondingNodes: view.members.flatMap(({ hostId, nodeId }) =>
      hostId !== null && !stopped.includes(nodeId) && isUp(fleet.host(hostId)) ? nodeId : [],
    ),
    qnetd: null,
    disarming: kind === 'proxmox' ? describeDisarming(hosts) : null,
    ...(hosts[0]?.capture && { isCaptured: true }),
    hasOpenTrial: view.apply !== null && view.trial?.phase !== 'stalled',
  };
  const texts = listTexts(partial, draft);
  const lookups = listLookups(partial, texts, stopped);
  const more = listLookupQuestions(lookups);
  const nodes = await Promise.all(
    states.map(async ({ host, told }) => {
      const answers = new Map([...told.answers, ...(await ask(host, more))]);
      const asked = [...told.asked, ...more.map(({ name }) => name)];
      return toRepairHost(host, { ...told, answers, asked });
    }),
  );
  const server = kind === 'agent' ? undefined : lookups.qnetd?.host;
  const qnetd = server === undefined ? null : await inspectQnetd(fleet, server, nodes, view.name);
  const links = listSuspectLinks(nodes, texts);
  if (links.length === 0) return { ...partial, hosts: nodes, qnetd };
  const addNetwork = async (node: RepairHost): Promise<RepairHost> => ({
    ...node,
    network: readNetwork(await ask(fleet.host(node.id), listNetworkQuestions(links)), links.flat()),
  });
  return { ...partial, hosts: await Promise.all(nodes.map(addNetwork)), qnetd };
}
