/** Finds the way to each node of a cluster that is no host yet, and holds its host key against those that the cluster knows. */
import pLimit from 'p-limit';
import { within } from '../../../../agent/os/wait.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { visibleText } from '../../../../agent/core/visible-text.ts';
import type { ClusterMember, HostAddress, OfferedKey } from '../../api.ts';
import type { KnownHostLine } from '../../ssh/known-hosts.ts';
import { type ConnectOptions, settingsOf } from '../../ssh/log-in.ts';
import { presentedKey } from '../../ssh/presented-key.ts';
import type { ResolvedTarget } from '../../ssh/target.ts';
import { readUserConfig } from '../../ssh/user-config.ts';
import { noMemberReachable } from '../clusters.ts';
import type { Fleet } from '../fleet.ts';
import { machinesOf } from '../machines.ts';
import type { RemoteHost } from '../remote-host.ts';
import { judgeByCluster, KEYS_SCRIPT, keysOfNode, readClusterKeys } from './cluster-keys.ts';
import { type FirstNode, placesOf, type Ways, waysTo } from './ways.ts';

export interface Tried {
  readonly entry: HostAddress;
  readonly resolved: ResolvedTarget;
  readonly key: OfferedKey;
  readonly isThroughFirst: boolean;
  /** Neither the cluster's keys nor the first node show that this machine is the node. */
  readonly mayBeStranger?: true;
}

export interface FoundNode extends Tried {
  readonly nodeId: number;
  readonly name: string;
  /** The keys that the cluster knows of it. */
  readonly records: readonly KnownHostLine[];
}

export interface FoundNodes {
  readonly first: RemoteHost;
  /** The first node's settings. */
  readonly login: ResolvedTarget;
  readonly nodes: readonly FoundNode[];
}

const ANSWER_MS = 4_000;
const KEYS_MS = 30_000;
/** sshd drops some connections when ten have not logged in yet (sshd_config(5), MaxStartups), and the first node gets one for each. */
const AT_ONCE = 4;

export async function findNodes(fleet: Fleet, clusterId: string): Promise<FoundNodes> {
  const { members, name: cluster } = fleet.cluster(clusterId);
  const monitored = members
    .flatMap(({ hostId }) => (hostId === null ? [] : fleet.host(hostId)))
    .filter((host) => host.isMonitored && host.answers);
  const connected = [...fleet.reachableMembers(clusterId), ...fleet.adoptedMembers(clusterId), ...monitored];
  // A host that is itself behind a jump host is the worse way in.
  const first = connected.find(({ entered }) => entered.jump === undefined) ?? connected[0];
  if (first === undefined || first.ssh === null) throw new Error(noMemberReachable(cluster));
  const missing = members.filter(({ hostId }) => hostId === null);
  const options = { ...first.connectOptions(), timeoutMs: ANSWER_MS };
  const [{ stdout }, machines, login] = await Promise.all([
    // A capture has no host keys, so the user's known_hosts decides.
    first.isMonitored
      ? { stdout: '' }
      : within(first.ssh.exec(KEYS_SCRIPT), KEYS_MS, `${first.entry.name} is not responding.`),
    machinesOf(
      fleet,
      clusterId,
      missing.map(({ name }) => name),
    ),
    settingsOf(first.entered, options),
  ]);
  if (typeof login === 'string') throw new Error(login);
  const keys = readClusterKeys(stdout);
  const own = members.find(({ hostId }) => hostId === first.id);
  const machineOf = (member: ClusterMember | undefined) => machines.find(({ nodeId }) => nodeId === member?.nodeId);
  const from: FirstNode = { entered: first.entered, resolved: login, name: own?.name ?? '', machine: machineOf(own) };
  const find = async (member: ClusterMember): Promise<FoundNode[]> => {
    const { nodeId, name } = member;
    const places = placesOf(member, from, { machine: machineOf(member), address: keys.addresses.get(name) });
    const records = await keysOfNode(keys, [name, ...places], [login.port]);
    const best = await bestWay(waysTo(name, places, from, readUserConfig()), records, options);
    return best === undefined ? [] : [{ ...best, nodeId, name, records }];
  };
  const limit = pLimit(AT_ONCE);
  const nodes = (await Promise.all(missing.map((member) => limit(find, member)))).flat();
  return { first, login, nodes: nodes.sort((a, b) => a.nodeId - b.nodeId) };
}

async function bestWay(
  ways: Ways,
  records: readonly KnownHostLine[],
  options: ConnectOptions,
): Promise<Tried | undefined> {
  const types = records.filter(({ revoked }) => !revoked).map(({ keyType }) => keyType);
  const attempt = async (entry: HostAddress, isThroughFirst: boolean): Promise<Tried[]> => {
    const resolved = await settingsOf(entry, options);
    if (typeof resolved === 'string') return [];
    const seen = await presentedKey(resolved, options, types).catch((error: unknown) => messageOf(error));
    const key: OfferedKey =
      typeof seen !== 'string' && seen.ok
        ? judgeByCluster(records, seen.value)
        : { kind: 'unreachable', reason: visibleText(typeof seen === 'string' ? seen : seen.error) };
    return [{ entry, resolved, key, isThroughFirst }];
  };
  const direct = (await Promise.all(ways.direct.map((entry) => attempt(entry, false)))).flat();
  const confirmed = direct.find(({ key }) => key.kind === 'confirmed');
  if (confirmed !== undefined) return confirmed;
  const through: Tried[] = [];
  for (const entry of ways.throughFirst) {
    through.push(...(await attempt(entry, true)));
    if (through.some(({ key }) => key.kind === 'confirmed' || key.kind === 'unknown')) break;
  }
  return chosenWay(direct, through);
}

/** Chooses among the ways when no direct one has a confirmed key. */
export function chosenWay(direct: readonly Tried[], through: readonly Tried[]): Tried | undefined {
  const fingerprintOf = ({ key }: Tried): string | null => ('fingerprint' in key ? key.fingerprint : null);
  const inside = through.find(({ key }) => key.kind === 'confirmed' || key.kind === 'unknown');
  // On this computer's network a private address may be another machine. The first node sees the real one.
  if (inside !== undefined) return direct.find((one) => fingerprintOf(one) === fingerprintOf(inside)) ?? inside;
  const answered = [...direct, ...through].find((one) => fingerprintOf(one) !== null);
  return answered === undefined ? (through[0] ?? direct[0]) : { ...answered, mayBeStranger: true };
}
