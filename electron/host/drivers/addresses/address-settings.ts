/** The files of the rollback timer in a change of addresses. node-scripts/address-change.sh reads them. Pure. */
import { formatCidr } from '../../../../agent/core/changes/addresses/cidr.ts';
import type { AddressChangePlan, NodePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { setConfigVersion } from '../../../../agent/core/conf/index.ts';
import { spareLink } from '../../../../agent/core/conf/link-edits.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { digestOf } from '../adopted/survey.ts';
import { asVariables } from '../adopted/trial/timer-settings.ts';
import type { AddressCluster } from './address-cluster.ts';

type Cluster = Pick<AddressCluster, 'conf' | 'firstVersion' | 'graceS' | 'localConfs' | 'manager'>;

function moveVariables({ changesNodeAddress, move, node }: NodePlan) {
  const { from = null, gateway = null, route = null, storing } = move ?? {};
  const edit = storing?.kind === 'edit' ? storing : null;
  const manual = storing?.kind === 'manual' ? storing : null;
  return {
    device: move?.device ?? '',
    old: from === null ? '' : formatCidr(from),
    new: move === null ? '' : formatCidr(move.to),
    was_down: node.network.nics.some(({ isUp, name }) => name === move?.device && !isUp) ? 'yes' : 'no',
    // The default route through this interface, as words for "ip route replace".
    old_route: route?.words.join(' ') ?? '',
    new_route: route?.words.map((word) => (word === gateway?.from ? gateway.to : word)).join(' ') ?? '',
    new_gateway: gateway?.to ?? '',
    // Empty where the administrator changes the network configuration.
    interfaces: edit?.before.path ?? '',
    interfaces_digest: digestOf(edit?.before.text ?? ''),
    stanza: edit?.stanza ?? '',
    stored_in: edit?.before.path ?? manual?.paths.join(' ') ?? '',
    // One path on each line, because the name of a NetworkManager profile may have spaces.
    old_stored_in: edit?.before.path ?? manual?.oldPaths.join('\n') ?? '',
    renews_certificate: changesNodeAddress ? 'yes' : 'no',
  };
}

function listConfFiles(
  { conf, localConfs, manager }: Cluster,
  plan: AddressChangePlan,
  nodeId: number,
): Record<string, string> {
  if (manager === 'agent') return {};
  const own = localConfs.get(nodeId) ?? conf;
  // pmxcfs installs a file only if its version is not lower than the local one.
  const back = manager === 'proxmox' ? setConfigVersion(conf, plan.rollbackVersion) : own;
  const files = Object.entries({ ...plan.files, 0: own, back });
  return Object.fromEntries(files.map(([name, text]) => [`conf.${name}`, text]));
}

export function listTimerFiles(
  id: string,
  cluster: Cluster,
  plan: AddressChangePlan,
  own: NodePlan,
): Record<string, string> {
  const { hosts, move, node } = own;
  const variables = {
    id,
    subject: 'address',
    manager: cluster.manager,
    conf: TREE_CONF,
    local: LOCAL_CONF,
    original: digestOf(cluster.conf),
    grace: cluster.graceS,
    node_id: node.nodeId,
    peers: plan.nodes.flatMap((other) => (other.node === node ? [] : other.node.nodeId)).join(' '),
    node_names: plan.nodes.map((other) => `${other.node.nodeId} ${other.node.name}`).join('\n'),
    turn: plan.nodes.findIndex((other) => other.node === node),
    first_version: cluster.firstVersion,
    // The link that must work again before the temporary one goes.
    link: plan.spare === null ? '' : (plan.link ?? ''),
    // For the log. Our agent takes the same temporary link as the app.
    used_links: plan.link === null ? '' : [...new Set([plan.link, spareLink(cluster.conf)])].join(' '),
    link_addresses: plan.link === null ? '' : plan.moves.map(({ to }) => to.address).join(' '),
    // Our agent takes the change of the link back with these two.
    changed_link: plan.link ?? '',
    old_link_addresses: plan.moves
      .flatMap(({ from, node: { nodeId } }) => (from === null ? [] : `${nodeId}=${from.address}`))
      .join(' '),
    hosts_digest: digestOf(node.network.hosts?.text ?? ''),
    known_hosts_edit: plan.moves
      .flatMap(({ from, to }) =>
        from === null ? [] : `/"addr"/s/"${from.address.replaceAll('.', '\\.')}"/"${to.address}"/g`,
      )
      .join(';'),
    ...moveVariables(own),
  };
  return {
    settings: asVariables(variables),
    ...listConfFiles(cluster, plan, node.nodeId),
    ...(hosts !== null && { 'hosts.new': hosts }),
    ...(move?.storing.kind === 'edit' && { 'interfaces.new': move.storing.text }),
    ...(move?.storing.kind === 'manual' && { commands: `${move.storing.commands.join('\n')}\n` }),
  };
}
