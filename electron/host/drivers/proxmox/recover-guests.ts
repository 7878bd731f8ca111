/**
 * Has HA recover the frozen guests of a node that the administrator has confirmed to be off. HA keeps them frozen while the node's
 * last status says that its LRM had closed the watchdog. Once that says "active", HA fences the node and places the guests by its
 * own rules. This is one write, so no guest is left half way if the app dies.
 */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { findManager, staysDisarmed } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import { isQuorateHost } from '../../../../agent/core/health/observation/host-state.ts';
import { frozenOn, type HaManager } from '../../../../agent/core/tool-output/proxmox-ha.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { Starts } from '../driver.ts';
import { startProcedure } from '../adopted/membership/operations.ts';
import {
  commandStep,
  prepareProcedure,
  type HostStep,
  type PreparedProcedure,
} from '../adopted/membership/procedure.ts';
import { inspectNodes, NO_QUORUM_FOR_TREE, surveyCluster } from '../adopted/survey.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { failed, SEEN, untilSeen, working, type Progress } from '../adopted/until-seen.ts';
import { pingNodes } from './ping-nodes.ts';

/** A new manager waits 120 s for its lock, and then 60 s before it fences. */
const RECOVERY_MS = 300_000;

export const recoverGuests: Starts<'recoverGuests'> = (context, clusterId, nodeId) => {
  const { fleet } = context;
  const name = fleet.cluster(clusterId).members.find((member) => member.nodeId === nodeId)?.name ?? `node ${nodeId}`;
  const operation = {
    kind: 'change-guests',
    title: `Recover the guests of ${name}`,
    result: `HA manages the guests of ${name} again.`,
    clusterId,
    hostIds: [],
    // The operation in which the node died may wait minutes for it. The guests must not wait for that.
    locks: [`${clusterId}/guests-of-${nodeId}`],
    // A retry would reuse the confirmation that the node is off.
    canRetry: false,
  } as const;
  return startProcedure(context, operation, () => planRecovery(fleet, clusterId, nodeId, name));
};

const stillRunning = (sign: string): Error =>
  new Error(`${sign}, so its guests may still be running. Power it off first. Nothing was changed.`);

async function planRecovery(fleet: Fleet, clusterId: string, nodeId: number, name: string): Promise<PreparedProcedure> {
  const { nodes, present, status } = await surveyCluster(fleet, clusterId);
  const members = nodes.filter(({ facts }) => isQuorateHost(facts.observation));
  const [member] = members;
  const manager = findManager(members);
  if (member === undefined) throw new Error(NO_QUORUM_FOR_TREE);
  if (manager === null) throw new Error(`The HA status cannot be read on ${member.name}.`);
  if (status.members.some((node) => node.nodeId === nodeId && node.state === 'member'))
    throw new Error(`${name} is online again. Nothing was changed.`);
  if (nodes.some((node) => node.nodeId === nodeId)) throw stillRunning(`${name} responds over SSH`);
  const replying = await pingNodes(member.host, present, [nodeId]);
  if (replying.length > 0) throw stillRunning(`${name} replies to ping at ${listed(replying)}`);
  const guests = frozenOn(manager, name);
  if (guests.length === 0) throw new Error(`HA has no frozen guest on ${name}. Nothing was changed.`);
  if (manager.disarm !== null && staysDisarmed(members))
    throw new Error('HA is disarmed and recovers no guest. Arm it on the High availability page first.');

  const links = members.map(({ link }) => link);
  const wait: HostStep = {
    id: 'recovery',
    title: `Wait until HA has fenced ${name} and recovered ${listed(guests)}`,
    where: member.name,
    command: 'ha-manager status',
    run: ({ log }) =>
      untilSeen(async () => {
        const now = findManager(await inspectNodes(links));
        if (now === null) throw new Error('No quorate node has told the state of HA.');
        const progress = recoveryProgress(now, guests, name);
        if (progress === SEEN)
          for (const { node, sid, state } of now.services) if (guests.includes(sid)) log(`${sid}: ${state} on ${node}`);
        return progress;
      }),
  };
  return prepareProcedure({ tool: 'pvecm', steps: [{ ...unfreezeStep(member.host, name), commits: true }, wait] });
}

export function unfreezeStep(host: TrialHost, name: string): HostStep {
  const file = quote(`/etc/pve/nodes/${name}/lrm_status`);
  const command = `sed 's/"mode" *: *"[a-z]*"/"mode":"active"/' ${file} > ${file}.new && mv ${file}.new ${file}`;
  return commandStep(host, { id: `unfreeze-${name}`, title: `Tell HA that ${name} can be fenced`, command });
}

/** A guest that should be stopped is recovered when it has reached that state, on whichever node. */
export function recoveryProgress({ services }: HaManager, guests: readonly string[], dead: string): Progress {
  const own = services.filter(({ sid }) => guests.includes(sid));
  const broken = own.filter(({ state }) => state === 'error').map(({ sid }) => sid);
  if (broken.length > 0) return failed(`HA could not start ${listed(broken)}. See the High availability page.`);
  const waiting = own
    .filter(({ isRunning, node, state }) => state !== 'stopped' && (node === dead || !isRunning))
    .map(({ sid }) => sid);
  return waiting.length === 0 ? SEEN : working(`${listed(waiting)} ${isOrAre(waiting)} not running yet.`, RECOVERY_MS);
}
