/** Plans the new name of a node, for our agent, Proxmox VE and Pacemaker. Each of them adds its own checks and steps. Pure. */
import { SEE_HEALTH } from '../../conf/repair-advice.ts';
import { isNameOf } from '../../conf/hosts-file.ts';
import { model, parse, setNodeKey } from '../../conf/index.ts';
import { nodeNamed } from '../../conf/named-node.ts';
import { checkNodeName, checkPlainName } from '../../conf/valid-names.ts';
import { counted } from '../../counted.ts';
import type { MemberStatus } from '../../engine/engine.ts';
import { err, ok, type Result } from '../../result.ts';
import { renameHost, whyNotHostName, whyNotResolvable } from '../../conf/renamed-host.ts';

export interface RenameFacts {
  /** The cluster's corosync.conf. */
  readonly present: string;
  readonly members: readonly Pick<MemberStatus, 'nodeId' | 'state'>[];
  /** The files below /etc/pve/nodes/NAME. Null for a cluster without /etc/pve, which also allows more names. */
  readonly filesOf: ((node: string) => readonly string[]) | null;
  /** The node's present host name, if it may have a domain or differ from the node name. */
  readonly hostname?: string;
}

export interface Rename {
  readonly nodeId: number;
  readonly from: string;
  readonly to: string;
  /** corosync.conf with the new name, and the same config_version. */
  readonly after: string;
  /** The keys of the node's entry that have the old name as an address, such as `ring0_addr`. */
  readonly addressKeys: readonly string[];
}

/** Plans the rename of a node. `from` is its current name or its node ID. */
export function planRename(
  { filesOf, hostname, members, present }: RenameFacts,
  from: string,
  to: string,
): Result<Rename, string> {
  const { nodelist } = model(parse(present));
  const valid = filesOf === null ? checkPlainName(to) : checkNodeName(to);
  if (!valid.ok) return valid;
  const node = nodeNamed(nodelist, from);
  if (!node.ok) return node;
  const { addresses, name, nodeId } = node.value;
  if (nodeId === null || name === null)
    return err(`${from} has no name or no nodeid in corosync.conf: add it there first`);
  if (name === to) return err(`the node is already named ${name}`);
  const newHostname = hostname === undefined ? null : renameHost(hostname, { from: name, to });
  const refusal = whyNotResolvable(to) ?? (newHostname === null ? null : whyNotHostName(newHostname));
  if (refusal !== null) return err(refusal);
  if (nodelist.some((other) => other !== node.value && other.name?.toLowerCase() === to.toLowerCase()))
    return err(`a node named ${to} already exists`);
  if (members.find((member) => member.nodeId === nodeId)?.state !== 'member')
    return err(`${name} is offline, but its host name must be changed too. ${SEE_HEALTH}`);
  const left = filesOf?.(to) ?? [];
  if (left.length > 0) {
    return err(
      `/etc/pve/nodes/${to} contains ${counted(left.length, 'file')} from a former node (${left.slice(0, 3).join(', ')}). If that node is permanently off, move the files you still need to the directory of a current member, and delete the rest.`,
    );
  }
  const renamed = setNodeKey(present, nodeId, 'name', to);
  if (!renamed.ok) return renamed;
  const addressKeys = addresses.flatMap(({ address, link }) => (isNameOf(address, name) ? `ring${link}_addr` : []));
  return ok({ nodeId, from: name, to, after: renamed.value, addressKeys });
}
