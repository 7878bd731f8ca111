/** The parts that a join, its rollback and a removal have in common. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { runningKeysOf } from '../../../../agent/core/health/observation/host-state.ts';
import { valueOf, type Observation } from '../../../../agent/core/health/observation/observation.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { withBufferedOutput, type StepContext } from '../adopted/membership/procedure.ts';
import { treeUnread, type SurveyedNode } from '../adopted/survey.ts';
import { renewLease } from '../adopted/trial/lease.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { firstMissing, until } from '../adopted/wait.ts';

const PVECM_S = 60;
export const SETTLE_MS = 60_000;

export type Member = Pick<SurveyedNode, 'host' | 'link' | 'name'>;

/**
 * pmxcfs learns of quorum up to some seconds after Corosync. pvecm reads it from the mode of /etc/pve/local, which the kernel caches
 * for another second (check_cfs_quorum in PVE/Cluster.pm).
 */
export const waitForWritable = (host: TrialHost): Promise<void> =>
  until(SETTLE_MS, async () => {
    const script = 'limited 5 stat -c %A /etc/pve/local 2>/dev/null; limited 5 cat /etc/pve/.members';
    const state = await host.shell(script, 15_000);
    return /"quorate": 1/.test(state) && !/^l.-/.test(state)
      ? null
      : `/etc/pve on ${host.name} is read-only, because the node has no quorum`;
  });

/** Null once the member `asked` runs a corosync.conf without the node. Until then its vote is still expected. */
export function whyStillThere(
  asked: string,
  observation: Pick<Observation, 'runningConf' | 'sharedConf'>,
  name: string,
): string | null {
  const treeConf = valueOf(observation.sharedConf);
  if (treeConf === null || treeConf === '') return treeUnread(asked);
  if (model(parse(treeConf)).nodelist.map(proxmoxName).includes(name)) return `the cluster still lists ${name}`;
  return Number(runningKeysOf(observation).get('totem.config_version')) === versionOf(treeConf)
    ? null
    : `Corosync on ${asked} is not running the new corosync.conf`;
}

export const deleteNodeCommand = (name: string): string => `pvecm delnode ${quote(name)}`;

/**
 * Only the node that has written the file asks Corosync to reload it (dcdb_sync_corosync_conf in src/pmxcfs/dcdb.c). If that node
 * dies first, the others still expect the removed vote, and may lose quorum until their watchdogs reset them.
 */
async function reloadIfBehind({ host, link }: Member, name: string): Promise<void> {
  const { observation } = await link.observe();
  const conf = valueOf(observation.diskConf);
  if (conf === null || model(parse(conf)).nodelist.map(proxmoxName).includes(name)) return;
  if (Number(runningKeysOf(observation).get('totem.config_version')) !== versionOf(conf))
    await host.shell('limited 10 corosync-cfgtool -R 2>&1', 15_000);
}

/** Runs "pvecm delnode" on `member`, and waits until Corosync on all of `members` has reloaded. */
export async function deleteNode(
  member: Member,
  members: readonly Member[],
  name: string,
  log: StepContext['log'],
): Promise<void> {
  await waitForWritable(member.host);
  const others = members.filter((other) => other.name !== member.name);
  const findUnfinished = (nodes: readonly Member[]): Promise<string | null> =>
    firstMissing(nodes, (node, facts) => whyStillThere(node.name, facts.observation, name));
  const endReloads = renewLease(others, (other) => reloadIfBehind(other, name));
  try {
    const command = withBufferedOutput(`limited ${PVECM_S} ${deleteNodeCommand(name)} </dev/null`);
    const output = await member.host.shell(command, (PVECM_S + 15) * 1000);
    // pvecm tries to stop Corosync on the node, which fails when the node is off.
    if (output !== '') log(/CS_ERR_NOT_EXIST/.test(output) ? `${name} was already offline.` : output);
    await until(SETTLE_MS, () => findUnfinished(members));
  } catch (error) {
    await Promise.allSettled(others.map((other) => reloadIfBehind(other, name)));
    const isRemoved = others.length > 0 && (await findUnfinished(others).catch(messageOf)) === null;
    if (!isRemoved) throw error;
    log(`${fullSentence(error)} The other members have removed ${name}.`);
  } finally {
    void endReloads();
  }
}
