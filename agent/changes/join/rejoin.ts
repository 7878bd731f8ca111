/**
 * Brings back a listed node that was reinstalled, wiped or separated. It keeps its name and node ID, and corosync.conf stays as it is,
 * so this also works while the cluster lacks that node's vote for quorum.
 */
import type { JoinTicket } from '../../core/changes/join/ticket.ts';
import { listed, nameOrId, nodeNamed } from '../../core/conf/named-node.ts';
import { counted } from '../../core/counted.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { allGuests } from '../../guests/guests.ts';
import { isEncrypted, readTreeConf } from '../../node/conf-write.ts';
import type { Node } from '../../node/node.ts';
import { whyNotWritable } from '../../node/wait-for.ts';
import { watchdogTerms } from '../../pacemaker/fencing/joining-node.ts';
import { changeUnderWay } from '../../rollout/store.ts';
import { haFacts } from '../dependents/ask.ts';

/** Runs on a member, and changes nothing. */
export async function makeRejoinTicket(node: Node, status: EngineStatus, name: string): Promise<JoinTicket> {
  const { clusterName, engine, members } = status;
  const found = nodeNamed(members, name);
  if (!found.ok) throw new Error(found.error);
  if (found.value.state !== 'absent') throw new Error(`${nameOrId(found.value)} is online, so it needs no rejoin`);
  const change = await changeUnderWay(node.tree);
  if (change !== null) throw new Error(change);
  const conf = node.files.readConf();
  if (conf === null || conf !== (await readTreeConf(node)))
    throw new Error(`${node.paths.conf} differs from the copy in /etc/pve. Repair that first, or use another member.`);
  const absent = members.filter(({ state }) => state === 'absent');
  return {
    clusterName,
    engine,
    nodeId: found.value.nodeId,
    conf,
    authkey: isEncrypted(conf, engine) ? node.files.readAuthkey() : null,
    ...(await watchdogTerms(engine)),
    ...((await haFacts({ engine })) !== null && { hasHa: true }),
    rejoin: {
      vmids: (await allGuests(node.tree)).map(({ vmid }) => vmid),
      awaitsOthers: absent.length > 1 && (await whyNotWritable(node)) !== null,
    },
  };
}

/** The cluster's /etc/pve replaces that of the node, which would lose the guests that were created since it left. */
export async function refuseUnknownGuests(node: Node, vmids: readonly number[]): Promise<void> {
  const own = (await node.tree.status())?.mode === 'local' ? await allGuests(node.tree) : [];
  const unknown = own.flatMap(({ vmid }) => (vmids.includes(vmid) ? [] : String(vmid)));
  if (unknown.length > 0)
    throw new Error(
      `${node.hostname} has ${counted(unknown.length, 'guest')} that the cluster does not know: ${listed(unknown)}. To keep its guests, remove the node from the cluster, and join it with "pvecm add --with-guests".`,
    );
}
