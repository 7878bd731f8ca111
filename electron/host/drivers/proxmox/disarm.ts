/** Disarms HA of Proxmox VE for a creation, a join, a removal or a repair. A timer on each node arms it again when the app is gone. */
import { randomUUID } from 'node:crypto';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { findManager, type HaNodeFacts } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import { statusOf, hostnameOf } from '../../../../agent/core/health/observation/observation.ts';
import type { Say } from '../../../../agent/core/procedure.ts';
import { err, messageOf, ok, type Result } from '../../../../agent/core/result.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { ProxmoxDisarming } from '../adopted/active-ha.ts';
import { DISARM_COMMANDS, disarmHa, HA_STEP_MS } from '../adopted/disarm.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import { inspectNodes, unconnectedOf, type Survey } from '../adopted/survey.ts';
import { LEASE_S, renewLease } from '../adopted/trial/lease.ts';
import { onAll } from '../adopted/on-nodes.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { until } from '../adopted/wait.ts';
import { disarmMethodOf, isHaArmed, WHILE_DISARMED, whyNotArmed } from './fencing.ts';

interface HeldNode {
  readonly name: string;
  readonly link: RemoteHost;
}

/** If the manager's node has died, the next manager waits 120 s for its lock. */
const ARM_MS = 180_000;

async function inspectHa(links: readonly RemoteHost[]): Promise<HaNodeFacts[]> {
  const facts = links.length === 1 ? await links[0]?.inspect() : null;
  if (facts?.observation.pmxcfs.state !== 'known' || statusOf(facts.observation) !== null) return inspectNodes(links);
  return [{ name: hostnameOf(facts.observation).replace(/\..*/, ''), observation: facts.observation }];
}

export const waitUntilArmed = (links: readonly RemoteHost[], withinMs = ARM_MS): Promise<void> =>
  until(withinMs, async () => whyNotArmed(await inspectHa(links)));

/** Uses the current connection, because the first one may be lost during the procedure. */
function hostOf({ link: { ssh }, name }: HeldNode): TrialHost {
  if (ssh === null) throw new Error(`${name} is unreachable.`);
  return new TrialHost(name, 0, ssh);
}

export class HaHold {
  readonly #id = randomUUID();
  readonly #nodes: readonly HeldNode[];
  readonly #by: ProxmoxDisarming;
  #endLease: (() => Promise<void>) | null = null;

  /** `nodes`: all members of the quorate partition, or a standalone host. */
  constructor(nodes: readonly HeldNode[], by: ProxmoxDisarming) {
    this.#nodes = nodes;
    this.#by = by;
  }

  /** Call `arm` afterwards in any case, also when this has failed. */
  async disarm(log: Say): Promise<void> {
    const id = this.#id;
    this.#endLease = renewLease(this.#nodes, async (node) => hostOf(node).postpone(id, LEASE_S));
    await onAll(this.#nodes, async (node) => hostOf(node).startHaTimer(id, { by: this.#by }, LEASE_S));
    log(`Each node arms HA again if it does not hear from this app for ${LEASE_S} s.`);
    await disarmHa(this.#by, this.#nodes, async (node, command) => hostOf(node).runHa(id, command, HA_STEP_MS));
    log(`The watchdog is closed on ${listed(this.#nodes.map(({ name }) => name))}.`);
  }

  async arm(log: Say): Promise<void> {
    if (this.#endLease === null) return;
    await this.#endLease();
    this.#endLease = null;
    // A timer that misses this fires when its lease ends.
    await Promise.allSettled(this.#nodes.map(async (node) => hostOf(node).confirm(this.#id)));
    await waitUntilArmed(this.#nodes.map(({ link }) => link)).catch((error: unknown) => {
      const advice = 'The nodes keep trying to arm it: check the High availability page.';
      throw new Error(`${messageOf(error)}. ${advice}`, { cause: error });
    });
    log('HA is armed again.');
  }
}

const DISARM_CHECK = { id: 'disarm-ha', title: 'HA is disarmed for this change' };

function disarmStep(nodes: readonly HeldNode[], by: ProxmoxDisarming): HostStep {
  const hold = new HaHold(nodes, by);
  const where = listed(nodes.slice(0, by === 'proxmox' ? 1 : undefined).map(({ name }) => name));
  const { arm, disarm } = DISARM_COMMANDS[by];
  return {
    id: 'disarm-ha',
    title: 'Disarm HA',
    where,
    command: disarm,
    run: ({ log }) => hold.disarm(log),
    release: { id: 'arm-ha', title: 'Arm HA again', where, command: arm, run: ({ log }) => hold.arm(log) },
  };
}

/**
 * The step that disarms HA, and the check that announces it. Neither is needed without a `reason` (a sentence), or where no
 * watchdog is armed. `leaving`: the ids of the online nodes that stop their own HA services.
 */
export function planDisarm(
  survey: Pick<Survey, 'nodes' | 'status'>,
  reason: string | null,
  leaving: readonly number[] = [],
): { checks: Check[]; steps: HostStep[] } {
  const unconnected = unconnectedOf(survey);
  if (reason === null || !isHaArmed(survey.nodes, unconnected.length > 0)) return { checks: [], steps: [] };
  const why = `${reason} HA fences a node 60 s after it loses quorum.`;
  if (unconnected.length > 0) {
    const detail = `${why} To disarm HA, this app must be connected to ${listed(unconnected)}. Add every node as a host first.`;
    return { checks: [{ ...DISARM_CHECK, title: 'HA can be disarmed', state: 'fail', detail }], steps: [] };
  }
  const isOnline = (id: number): boolean =>
    survey.status.members.some(({ nodeId, state }) => nodeId === id && state === 'member');
  const nodes = survey.nodes.filter(({ nodeId }) => isOnline(nodeId) && !leaving.includes(nodeId));
  return {
    checks: [{ ...DISARM_CHECK, state: 'warn', detail: `${why} ${WHILE_DISARMED}` }],
    steps: [disarmStep(nodes, disarmMethodOf(survey.nodes))],
  };
}

/**
 * The same for a standalone host that creates a cluster. From then on it has quorum only while Corosync runs.
 * It stops the HA services on every version: a manager that runs while pmxcfs restarts may lose its lock for 120 s.
 */
export function planDisarmForCreation(link: RemoteHost): { checks: Check[]; steps: HostStep[] } {
  const {
    adopted: facts,
    entry: { name },
  } = link;
  if (facts !== null && !isHaArmed([{ name, observation: facts.observation }])) return { checks: [], steps: [] };
  const detail = `HA would reset ${name} after 60 s if Corosync failed to start. Its guests keep running while HA is disarmed, but are not restarted if they fail.`;
  return {
    checks: [{ ...DISARM_CHECK, state: 'warn', detail }],
    steps: [disarmStep([{ name, link }], 'proxmox-services')],
  };
}

/** The job of a cluster shutdown disarms HA itself, because it must stay disarmed across the reboots. */
export async function planDisarmForShutdown(
  fleet: Fleet,
  clusterId: string,
): Promise<Result<ProxmoxDisarming | null, string>> {
  const nodes = await inspectNodes(fleet.adoptedMembers(clusterId));
  const manager = findManager(nodes);
  if (manager !== null && manager.disarm !== null)
    return err('HA is disarmed, and the start would arm it. Arm it first on the High availability page.');
  return ok(isHaArmed(nodes) || (manager?.services.length ?? 0) > 0 ? disarmMethodOf(nodes) : null);
}
