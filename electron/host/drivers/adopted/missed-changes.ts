/** Remembers the config_version of each node, and reports the offline nodes that have missed a change. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { findMissedChange } from '../../../../agent/core/health/cluster/missed-change.ts';
import type { Finding } from '../../../../agent/core/health/finding.ts';
import {
  runningKeysOf,
  runsCorosync,
  isProxmox,
  packageOf,
} from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import { runtimeMembers } from '../../../../agent/core/tool-output/read-cmap.ts';
import type { ClusterState } from '../../api.ts';
import { diskTextOf, clusterTextOf, type HostReading } from '../../read-host/host-reading.ts';
import type { AdoptedHistory } from '../../task-log/adopted-history.ts';

const addressOf = ({ addresses, name }: ReturnType<typeof model>['nodelist'][number]): string =>
  addresses[0]?.address ?? name ?? '';

/** Corosync knows the version of a member that has left, but only until it restarts. */
export function noteVersions(history: AdoptedHistory, facts: HostReading): void {
  const status = statusOf(facts.observation);
  const version = versionOf(diskTextOf(facts));
  if (status === null || version === null) return;
  const known = history.nodeVersions(status.clusterName);
  const members = runtimeMembers(runningKeysOf(facts.observation));
  const changed = model(parse(diskTextOf(facts) ?? '')).nodelist.flatMap((entry) => {
    const member = members.find(({ nodeId }) => nodeId === entry.nodeId);
    const seen = member?.configVersion ?? null;
    const address = addressOf(entry);
    const recorded = known.get(address);
    const isLocal = entry.nodeId === status.localNode;
    const current = isLocal ? Math.max(version, seen ?? 0) : member?.joined === true ? (seen ?? 0) : 0;
    // A node that was never seen misses at least the changes from now on.
    if (recorded === undefined) return { address, version: Math.max(current, seen ?? version) };
    // Only a quorate node lowers its own version, as after a rollback. A removed host takes itself for node 1.
    const isNew = isLocal && status.quorum.quorate ? current !== recorded : current > recorded;
    return isNew ? { address, version: current } : [];
  });
  if (changed.length > 0) history.recordNodeVersions(status.clusterName, changed);
}

/** `answering`: the facts of the hosts that respond now. The rules of agent/core/health/cluster compare the files of those. */
export function findMissedChanges(
  history: AdoptedHistory,
  {
    members,
    name,
  }: Pick<ClusterState, 'name'> & {
    readonly members: readonly Pick<ClusterState['members'][number], 'name' | 'nodeId' | 'state'>[];
  },
  answering: readonly HostReading[],
): Finding[] {
  const absent = members.filter(({ state }) => state === 'absent');
  if (absent.length === 0) return [];
  const nodes = answering.map((facts) => ({ facts, nodeId: statusOf(facts.observation)?.localNode ?? 0 }));
  const running = nodes.filter(({ facts }) => runsCorosync(facts.observation));
  const facts = running[0]?.facts;
  const conf = facts === undefined ? null : clusterTextOf(facts);
  if (facts === undefined || conf === null) return [];
  const onProxmox = isProxmox(facts.observation);
  const online = running.map((node) => ({
    nodeId: node.nodeId,
    corosyncPackage: packageOf(node.facts.observation, 'corosync'),
  }));
  const { nodelist, totem } = model(parse(conf));
  const recorded = history.nodeVersions(name);
  const seen = running.flatMap((node) => runtimeMembers(runningKeysOf(node.facts.observation)));
  // The timer of a node that lost power in a trial installs the version of the rollback before Corosync starts.
  const rolledBack = history
    .of(name)
    .find(({ outcome, version }) => onProxmox && outcome === 'reverted' && version + 1 === totem.configVersion);
  return absent.flatMap((member) => {
    const isMember = ({ nodeId }: { readonly nodeId: number | null }): boolean => nodeId === member.nodeId;
    const entry = nodelist.find(isMember);
    if (entry === undefined || nodes.some(isMember)) return [];
    const versions = seen.filter(isMember).map(({ configVersion }) => configVersion ?? 0);
    const last = Math.max(recorded.get(addressOf(entry)) ?? 0, ...versions);
    return last === rolledBack?.version
      ? []
      : findMissedChange(member.name, last, { isProxmox: onProxmox, conf, online });
  });
}
