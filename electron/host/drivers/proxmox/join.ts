/** Plans the join of standalone hosts to a Proxmox VE cluster. Each host runs "pvecm add", which logs in at a member over SSH. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { listed, proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { couldNotReturn } from '../../../../agent/core/conf/refusals/adopted.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { runsCorosync } from '../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import type { Check } from '../../api.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import type { PlanJoin } from '../adopted/membership/operations.ts';
import { failOn, prepareProcedure } from '../adopted/membership/procedure.ts';
import { findSshAddress, planHostKeyRenewal, planSshTrust } from '../adopted/membership/ssh-trust.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { describeNewNodes, labelChecks, type NewNode } from '../adopted/new-node.ts';
import { checkWatchdogs } from '../adopted/self-fencing.ts';
import { absentOf, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { describeLostComments, failIf, refuse } from './checks.ts';
import { OWN_KEYS } from './clean-up.ts';
import { planDisarm } from './disarm.ts';
import { predictConf, predictJoins, whyQuorumAtRisk } from './join-forecast.ts';
import { hasFolder, listGuestPaths, readFiles, readHostState, type HostState } from './pve-contents.ts';
import { planRejoin, type KeysInUse } from './join-former-node.ts';
import { planGuestImport, withoutPlaceholders, type GuestImport } from './join-import.ts';
import { describeHostLosses, findLostKeys } from './join-losses.ts';
import { reportProgress } from './join-progress.ts';
import { checkJoiningHost, checkVotes, whyLinksRefused } from './join-rules.ts';
import { checkStaleHa, planStaleFiles } from './join-stale-files.ts';
import { classifyGuests, type HostGuests } from './join-stale-guests.ts';
import { planHostJoin } from './join-steps.ts';
import { describeOtherBackups } from './join-storage/backups.ts';
import { readStorageFacts, type StorageFacts } from './join-storage/contents.ts';
import { whyHostDrops } from './join-storage/settings.ts';
import { KEYS, KNOWN_HOSTS } from './leftovers.ts';
import { planQDeviceRenewal } from './qdevice-renewal.ts';

interface JoiningNode extends NewNode {
  readonly state: HostState;
  readonly guests: HostGuests;
  readonly storageFacts: StorageFacts;
  /** Null for a host without guests of its own. */
  readonly imported: GuestImport | null;
}

interface Cluster {
  readonly survey: Survey;
  /** The member at which pvecm logs in. */
  readonly member: SurveyedNode;
  readonly contents: HostState;
  readonly keys: KeysInUse;
}

const ASK_MS = 20_000;
const ONE_BY_ONE = 'pvecm adds one node at a time';

/** pvecm raises config_version, and Corosync then exits on a node that has missed the change. */
function whyNotWithAbsent(survey: Survey): string | null {
  const away = absentOf(survey).map(({ name }) => name);
  return away.length > 0 ? couldNotReturn(away.join(', '), away.length) : null;
}

/** The plan compares VMIDs and storages only with those of the present cluster. */
function whyNotTogether(nodes: readonly JoiningNode[]): string | null {
  const node = nodes.length > 1 ? nodes.find(({ imported }) => imported !== null) : undefined;
  return node === undefined ? null : `${node.name} has guests. Join it separately from the other hosts.`;
}

/** Checks the last join, which has the longest timeouts. */
async function checkSelfFencing(survey: Survey, nodes: readonly NewNode[]): Promise<Check[]> {
  const last = predictJoins(survey, nodes).at(-1);
  return last === undefined ? [] : checkWatchdogs({ ...survey, status: last.status }, last.step);
}

const storageConfOf = ({ texts }: HostState): string => texts.get('storage.cfg') ?? '';

async function readJoiningNode(
  node: NewNode,
  { contents, member, survey }: Omit<Cluster, 'keys'>,
): Promise<JoiningNode> {
  const state = await readHostState(node.host);
  const paths = listGuestPaths(state);
  const originals = listGuestPaths(contents).filter(({ vmid }) => paths.some((guest) => guest.vmid === vmid));
  const [onHost, inCluster, storageFacts] = await Promise.all([
    readFiles(node.host, paths),
    readFiles(member.host, originals),
    readStorageFacts(node, survey.nodes, { host: storageConfOf(state), cluster: storageConfOf(contents) }),
  ]);
  const members = model(parse(survey.present)).nodelist.flatMap((entry) => proxmoxName(entry) ?? []);
  const guests = classifyGuests(
    { ...state, name: node.name, guests: onHost },
    { ...contents, members, guests: inCluster },
  );
  const own = onHost.filter(({ vmid }) => guests.own.includes(vmid));
  const otherGuests = onHost.filter((guest) => !own.includes(guest));
  const imported =
    own.length === 0
      ? null
      : await planGuestImport({ ...node, state, guests: own, otherGuests, member, cluster: contents, storageFacts });
  return { ...node, state, guests, imported, storageFacts };
}

async function readKeysInUse({ nodes, status }: Survey, joining: readonly JoiningNode[]): Promise<KeysInUse> {
  const members = await Promise.all(
    status.members.map(async ({ name, nodeId }) => {
      const host = nodes.find((node) => node.nodeId === nodeId)?.host;
      return { name: name ?? `node ${nodeId}`, keys: await host?.shell(OWN_KEYS, ASK_MS).catch(() => undefined) };
    }),
  );
  return {
    members: members.map(({ name }) => name),
    keysInUse: [...members.map(({ keys }) => keys ?? ''), ...joining.map(({ state }) => state.publicKeys)].join('\n'),
    silent: members.flatMap(({ keys, name }) => (keys === undefined ? name : [])),
  };
}

function checkAccess({ name, state }: JoiningNode, { contents }: Cluster): Check[] {
  if (findLostKeys(state, contents).length === 0) return [];
  const detail = `After the join, root on ${name} accepts only the SSH keys that are authorized in the cluster. If this app uses a different key for that host, first add the key to /etc/pve/${KEYS} on the cluster.`;
  return [{ id: 'access', title: 'Its SSH keys stay authorized', state: 'warn', detail }];
}

function checkBackups({ guests, name, state, storageFacts }: JoiningNode, { contents }: Cluster): Check[] {
  const backups = { node: name, vmids: guests.own, host: state.texts, cluster: contents.texts, facts: storageFacts };
  const detail = describeOtherBackups(
    backups,
    listGuestPaths(contents).map(({ vmid }) => vmid),
  ).join(' ');
  return detail === '' ? [] : [{ id: 'backups', title: 'Backups of other guests', state: 'warn', detail }];
}

async function planHost(cluster: Cluster, node: JoiningNode, earlier: readonly JoiningNode[]) {
  const { contents, keys, member, survey } = cluster;
  const { addresses, facts, host, imported, link, name, nodeId, state } = node;
  const entry = model(parse(survey.present)).nodelist.find((listedNode) => listedNode.nodeId === member.nodeId);
  const candidates = [member.link.entry.address, ...(entry?.addresses ?? []).map(({ address }) => address)];
  const found = await findSshAddress(host, member.host, candidates);
  const memberAddress = found ?? member.link.entry.address;
  const trust = await planSshTrust([{ from: host, to: member.host, address: memberAddress }]);
  const rejoin = planRejoin(member.host, name, contents, keys);
  const staleFiles = planStaleFiles(host, state, node.guests.stale);
  const isRejoin = hasFolder(contents, name);
  const knownAs = isRejoin ? [...new Set([name, ...addresses.map(({ address }) => address)])] : [];
  const hostKeys = await planHostKeyRenewal(
    survey.nodes.flatMap((from) => knownAs.map((address) => ({ from: from.host, to: host, address }))),
  );
  const login: Check = {
    id: 'ssh',
    title: 'pvecm can log in to a member',
    state: found === null ? 'warn' : 'pass',
    detail:
      found === null
        ? `${name} cannot reach the SSH server of ${member.name} on port 22 at ${listed([...new Set(candidates)])}. The SSH login is tested before the host is added to the cluster.`
        : `${name} reaches the SSH server of ${member.name} at ${found}.`,
  };
  return {
    checks: [login, ...trust.checks, ...checkAccess(node, cluster), ...checkBackups(node, cluster), ...rejoin.checks],
    confirmations: [...staleFiles.confirmations, ...(imported?.confirmations ?? [])],
    losses: [
      ...describeHostLosses(name, state, contents, imported?.handled, node.storageFacts),
      ...(imported?.losses ?? []),
      ...staleFiles.losses,
      ...rejoin.losses,
    ],
    steps: planHostJoin({
      host,
      link,
      guests: imported,
      nodeId,
      addresses,
      version: valueOf(facts?.observation.software)?.proxmox ?? null,
      isCorosyncMasked: state.isCorosyncMasked,
      hasFolder: isRejoin,
      member,
      memberAddress,
      members: [...survey.nodes, ...earlier],
      cleanup: staleFiles.steps,
      preparation: [...trust.steps, ...rejoin.steps, ...hostKeys],
    }),
  };
}

export const planProxmoxJoin: PlanJoin = async (fleet, clusterId, links, chosen = {}, nodeIds = {}) => {
  const described = await describeNewNodes(fleet, clusterId, links, { whyNotNow: whyNotWithAbsent, chosen, nodeIds });
  const { places, survey } = described;
  const { present } = survey;
  const outline = { places, apart: links.length > 1 ? ONE_BY_ONE : null };
  const [member] = survey.nodes;
  if (member === undefined) return { ...outline, ...refuse(described.checks) };
  const names = described.nodes.map(({ name }) => name);
  const contents = await withoutPlaceholders(member.host, await readHostState(member.host), names);
  const nodes = await Promise.all(described.nodes.map((node) => readJoiningNode(node, { survey, member, contents })));
  const checks = [
    ...described.checks,
    ...nodes.flatMap(({ facts, guests, imported, name, state, storageFacts }) => {
      const plugins = whyHostDrops(name, readStorages(storageConfOf(contents)), storageFacts);
      const host = {
        ...state,
        guests,
        name,
        version: valueOf(facts?.observation.software)?.proxmox ?? null,
        runsCorosync: facts !== null && runsCorosync(facts.observation),
      };
      return labelChecks(
        [
          ...checkJoiningHost(present, host),
          ...(imported?.checks ?? []),
          ...checkStaleHa(name, state, contents),
          ...failOn('plugins', "It has the cluster's storage plugins", plugins),
        ],
        name,
        nodes.length,
      );
    }),
    ...failIf('alone', 'A host with guests joins alone', whyNotTogether(nodes)),
    ...failIf('links', 'Every member has an address on every link', whyLinksRefused(present)),
  ];
  if (checks.some(({ state }) => state === 'fail')) return { ...outline, ...refuse(checks) };

  const keys = await readKeysInUse(survey, nodes);
  const cluster = { survey, member, contents, keys };
  const parts = await Promise.all(
    nodes.map(async (node, index) => ({ name: node.name, ...(await planHost(cluster, node, nodes.slice(0, index))) })),
  );
  const qdevice = await planQDeviceRenewal(survey, {
    after: predictConf(present, nodes),
    staying: survey.nodes,
    joining: nodes.map(({ host }) => host),
  });
  const { after } = qdevice;
  const folders = nodes.flatMap(({ name }) => (hasFolder(contents, name) ? `/etc/pve/nodes/${name}` : []));
  const backup = backupStep(member.host, 'before-join', [
    TREE_CONF,
    `/etc/pve/${KEYS}`,
    `/etc/pve/${KNOWN_HOSTS}`,
    ...folders,
  ]);
  const disarm = planDisarm(survey, whyQuorumAtRisk(survey, nodes));
  const progress = reportProgress(parts, qdevice.remove.length > 0);
  const procedure = prepareProcedure({
    tool: 'pvecm',
    checks: [
      ...checks,
      ...parts.flatMap((part) => labelChecks(part.checks, part.name, parts.length)),
      ...qdevice.checks,
      ...checkVotes(after),
      ...(await checkSelfFencing(survey, nodes)),
      ...disarm.checks,
    ],
    confirmations: [...parts.flatMap(({ confirmations }) => confirmations), ...qdevice.confirmations],
    losses: [...parts.flatMap(({ losses }) => losses), ...describeLostComments(present), ...qdevice.losses],
    tolerance: compareTolerance(survey, present, after),
    health: guardHealth(survey, { after, joining: links }),
    steps: [backup, ...qdevice.prepare, ...disarm.steps, ...qdevice.remove, ...progress.steps, ...qdevice.setUp],
  });
  return { ...outline, ...progress.wrap(procedure) };
};
