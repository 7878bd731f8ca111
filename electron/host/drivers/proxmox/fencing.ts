/** Decides from each node's own facts whether HA of Proxmox VE would fence a node that loses quorum. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { findManager, quorateOf, haOf, type HaNodeFacts } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import { packageOf } from '../../../../agent/core/health/observation/host-state.ts';
import { frozenOn } from '../../../../agent/core/tool-output/proxmox-ha.ts';
import type { Fencing, ProxmoxDisarming } from '../adopted/active-ha.ts';

/**
 * Whether a watchdog is armed, or may be within HA's next rounds. A node that has not told counts as armed.
 * `hasUnconnected`: a member is online, and missing from `nodes`.
 */
export function isHaArmed(nodes: readonly HaNodeFacts[], hasUnconnected = false): boolean {
  if (nodes.some((node) => haOf(node)?.isWatchdogArmed !== false)) return true;
  // Without quorum the stored status is old, but HA acts on it as soon as quorum returns.
  const manager = findManager(nodes) ?? (nodes[0] && haOf(nodes[0]))?.manager ?? null;
  const runsLrm = hasUnconnected || nodes.some((node) => haOf(node)?.runsLrm);
  if (manager === null) return runsLrm;
  if (manager.services.length === 0) return false;
  const isArming = nodes.some((node) => haOf(node)?.isArmPending);
  return runsLrm && (manager.disarm !== 'disarmed' || isArming);
}

/** Null once HA manages the guests of these nodes again; otherwise what is missing. */
export function whyNotArmed(nodes: readonly HaNodeFacts[]): string | null {
  const manager = findManager(nodes);
  if (manager === null) return 'No quorate node has told the state of HA';
  if (manager.disarm !== null) return 'HA is still disarmed';
  const members = quorateOf(nodes);
  // The LRM of a node in maintenance never reports the mode "active", so its guests stay frozen until the maintenance ends.
  const frozen = members.flatMap(({ name }) => (manager.maintained?.includes(name) ? [] : frozenOn(manager, name)));
  if (frozen.length > 0) return `${listed(frozen)} ${isOrAre(frozen)} still frozen`;
  const open = members.find(
    (member) =>
      haOf(member)?.isWatchdogArmed !== true &&
      manager.services.some(({ node, state }) => node === member.name && state === 'started'),
  );
  return open === undefined ? null : `The watchdog on ${open.name} is not armed yet`;
}

/** A manager that is older than 5.1.3 would drop the request, and an older LRM would keep its watchdog. */
export const disarmMethodOf = (nodes: readonly Pick<HaNodeFacts, 'observation'>[]): ProxmoxDisarming =>
  nodes.every(({ observation }) => isAtLeast(packageOf(observation, 'pve-ha-manager') ?? '', [5, 1, 3]))
    ? 'proxmox'
    : 'proxmox-services';

export const WHILE_DISARMED =
  'If a node fails while HA is disarmed, its guests stay frozen: HA cannot tell whether they still run. An alarm then offers to recover them after you confirm that the node is off. Do not reboot a node meanwhile, because that kills its HA guests.';

/** Null where no watchdog is armed. */
export function fencingOfProxmox(nodes: readonly HaNodeFacts[], hasUnconnected: boolean): Fencing | null {
  if (!isHaArmed(nodes, hasUnconnected)) return null;
  const sentence = 'HA is armed: Proxmox VE fences (resets) a node 60 s after it loses quorum.';
  return hasUnconnected
    ? { sentence, advice: null, canDisarm: false, disarm: null }
    : {
        sentence,
        advice: null,
        canDisarm: true,
        warningWhileDisarmed: WHILE_DISARMED,
        disarm: { by: disarmMethodOf(nodes) },
      };
}

function isAtLeast(version: string, least: readonly number[]): boolean {
  const parts = version.split(/[.~+-]/).map(Number);
  for (const [index, wanted] of least.entries()) {
    const part = parts[index] ?? 0;
    if (part !== wanted) return part > wanted;
  }
  return true;
}
