/** Reads the firewall of a cluster of Proxmox VE. Its own service pve-firewall carries out the files. */
import { networkOf } from '../../../../agent/core/conf/index.ts';
import { flowsForEditor } from '../../../../agent/core/firewall/rules/flows.ts';
import { reached } from '../../../../agent/core/firewall/rules/reaches.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import type { FirewallState, NodeFirewall, ReachAnswer, ReachQuestion } from '../../api.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { digestOf } from '../adopted/survey.ts';
import { localNetworkOf, proxmoxPlan, readStatus, surroundingsOf } from './firewall-rules.ts';
import { flowsOf } from './firewall-flows.ts';
import { readText } from './host-files.ts';

/** The time limit is long, because pve-firewall compiles all rules for its answer. */
const STATUS = 'LC_ALL=C timeout 20 pve-firewall status';

const CLUSTER_FILE = 'firewall/cluster.fw';

const addressesOf = (fleet: Fleet, hostId: string | null) =>
  (hostId === null ? null : valueOf(fleet.host(hostId).observation?.addresses)) ?? [];

export async function firewallState(fleet: Fleet, clusterId: string): Promise<FirewallState> {
  const { members, reportedBy } = fleet.cluster(clusterId);
  const listed = reportedBy === null ? '' : await readText(fleet, reportedBy, '.members').catch(() => '');
  const ring = members.flatMap((one) => one.addresses.map(({ address }) => address));
  const nodes = await Promise.all(
    members.map(async ({ hostId, name }): Promise<NodeFirewall> => {
      const ssh = hostId === null ? null : fleet.host(hostId).ssh;
      // A node that does not answer counts as unknown, like one that is off.
      const said = await ssh?.exec(STATUS).catch(() => null);
      const hostFile =
        said && hostId !== null ? await readText(fleet, hostId, `nodes/${name}/host.fw`).catch(() => null) : null;
      if (!said || hostFile === null) return readStatus(name, { stdout: '', stderr: '' }, Date.now());
      const localNetwork = localNetworkOf(name, listed, addressesOf(fleet, hostId));
      return {
        ...readStatus(name, said, Date.now(), hostFile),
        ...(localNetwork.length > 0 && { surroundings: surroundingsOf({ nodes: ring, localNetwork }) }),
      };
    }),
  );
  const read = (path: string): Promise<string> => readText(fleet, reportedBy ?? '', path);
  // If the needed flows cannot be read, the editor only lacks some warnings. The trial does not begin without them.
  const needed = await read('corosync.conf')
    .then((conf) => flowsOf(fleet, clusterId, conf, read))
    .catch(() => null);
  return {
    nodes,
    change: null,
    lastChange: null,
    ...(needed !== null && {
      flows: flowsForEditor(
        needed.flows,
        members.map(({ name }) => name),
      ),
    }),
  };
}

export async function reaches(
  fleet: Fleet,
  clusterId: string,
  { files = [], node, port, source }: ReachQuestion,
): Promise<ReachAnswer> {
  const { members, name, reportedBy } = fleet.cluster(clusterId);
  const member = members.find((one) => one.name === node);
  if (member === undefined) throw new Error(`${name} has no node ${node}.`);
  if (reportedBy === null) throw new Error(noMemberReachable(name));
  const host = `nodes/${node}/host.fw`;
  const textOf = async (path: string): Promise<string> => {
    const edited = files.find((file) => file.path === path);
    return edited === undefined ? readText(fleet, reportedBy, path) : (edited.text ?? '');
  };
  const own = addressesOf(fleet, member.hostId).map(({ address, interface: iface, prefix }) => ({
    address,
    iface,
    network: networkOf(address, prefix),
  }));
  const addresses = member.addresses.map(({ address }) => address);
  const localNetwork = localNetworkOf(
    node,
    await readText(fleet, reportedBy, '.members'),
    [member.hostId, reportedBy].flatMap((hostId) => addressesOf(fleet, hostId)),
  );
  const plan = proxmoxPlan(
    { cluster: await textOf(CLUSTER_FILE), host: await textOf(host) },
    {
      nodes: members.flatMap((one) => one.addresses.map(({ address }) => address)),
      localNetwork,
    },
  );
  if (!plan.ok) throw new Error(`Line ${plan.error.line} of ${plan.error.file} has an error: ${plan.error.message}`);
  const found = reached(plan.value, {
    source,
    node,
    port,
    networks: own,
    targets: [...addresses, ...own.map(({ address }) => address)],
  });
  if (!found.ok) throw new Error(found.error);
  const { action, by, sentence } = found.value;
  const isUnsure = action !== 'ACCEPT' && by === null && localNetwork.length === 0;
  return {
    action,
    sentence: isUnsure
      ? `${sentence} However, ${node} has not reported its local network, which Proxmox VE may allow.`
      : sentence,
    by: by === null ? null : { path: by.file === 'host.fw' ? host : CLUSTER_FILE, line: by.line },
  };
}

/** Whether /etc/pve has the files of this trial. */
export async function hasFilesOf(
  fleet: Fleet,
  clusterId: string,
  files: readonly { readonly path: string; readonly after: string | null }[],
): Promise<boolean> {
  const { name, reportedBy } = fleet.cluster(clusterId);
  if (reportedBy === null) throw new Error(noMemberReachable(name));
  for (const { path, after } of files)
    if (digestOf(await readText(fleet, reportedBy, path)) !== (after ?? digestOf(''))) return false;
  return true;
}
