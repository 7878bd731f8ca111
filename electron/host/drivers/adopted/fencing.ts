/**
 * High availability that is active on an adopted cluster: it resets nodes, or stops what runs on them, when a change
 * costs the ring. What it says of itself, and what a plan says of it. Pure, but for the asking.
 */

import { cannotBeDisarmed, isArmed, type NodeSbd } from '../../../../agent/pacemaker/fencing/self-reset.ts';
import type { ActiveHa } from '../../api.ts';
import type { GroundNode, Ground } from './survey.ts';
import type { Disarmed } from './trial/rollback-timer.ts';
import { words } from '../../../words/index.ts';
import { messageOf } from '../../../../agent/result.ts';

export interface Fencing extends ActiveHa {
  /** How it is disarmed; null where this version cannot be. */
  readonly disarm: Disarmed | null;
}

const ASK_MS = 50_000;

type Asked = Pick<Ground, 'manager' | 'nodes'>;

/** Tries one node with HA after the other, until the work succeeds. Null without such a node. Rejects with every failure. */
export async function onNodeWithHa<T>(
  { manager, nodes }: Asked,
  work: (node: GroundNode) => Promise<T>,
): Promise<T | null> {
  const reasons: string[] = [];
  for (const node of nodes.filter(({ facts }) => manager === 'proxmox' || facts.running.pacemaker)) {
    try {
      return await work(node);
    } catch (error) {
      reasons.push(messageOf(error));
    }
  }
  if (reasons.length > 0) throw new Error(reasons.join('; '));
  return null;
}

/** Null where nothing is active. */
export const askFencing = (asked: Asked): Promise<Fencing | null> =>
  onNodeWithHa(asked, (node) => fencingOn(asked.manager, node));

async function fencingOn(manager: Asked['manager'], node: GroundNode): Promise<Fencing | null> {
  if (manager === 'proxmox') {
    const said = await node.host.shell(
      `command -v ha-manager >/dev/null || exit 0
dpkg-query -W -f='\${Version}\\n' pve-ha-manager 2>/dev/null || echo
limited 25 ha-manager status 2>&1`,
      ASK_MS,
    );
    const [version = '', ...status] = said.split('\n');
    return fencingOfProxmox(version, status.join('\n'));
  }
  const said = await node.host.shell(
    `limited 8 cibadmin --query --scope crm_config >/dev/null 2>&1 || { echo 'Pacemaker does not answer'; exit 1; }
property() { echo "$1=$(limited 8 crm_attribute --type crm_config --name "$1" --query --quiet 2>/dev/null)"; }
echo "resources=$(limited 8 crm_resource --list-raw 2>/dev/null | grep -c .)"
property maintenance-mode
property stonith-enabled
property fencing-enabled`,
    ASK_MS,
  );
  return fencingOfPacemaker(said);
}

/**
 * `ha-manager status`: "fencing armed" since 5.1.3; before, "lrm pve1 (active, ...)" and a line for each service. "fencing standby"
 * is only about the master: the watchdog of a node is active as long as its line says so (PVE::API2::HA::Status). A node that has lost
 * its lock is about to be reset (PVE::HA::LRM).
 */
export function fencingOfProxmox(version: string, status: string): Fencing | null {
  const fencing = /^fencing (\S+)/m.exec(status)?.[1];
  const isActive =
    fencing === undefined
      ? /^(service |lrm \S+ \((active|lost_agent_lock)\b)/m.test(status)
      : fencing.startsWith('armed') || /^lrm .*\bwatchdog active\b/m.test(status);
  if (!isActive) return null;
  const sentence = words.haResets;
  return isAtLeast(version, [5, 1, 3])
    ? { sentence, advice: null, canDisarm: true, disarm: { by: 'proxmox' } }
    : {
        sentence,
        advice: words.haCannotBeDisarmed,
        canDisarm: false,
        disarm: null,
      };
}

/** Lines `resources=3`, `maintenance-mode=`, `stonith-enabled=false`; a property that is not set is empty. */
export function fencingOfPacemaker(answer: string): Fencing | null {
  const value = (name: string): string => new RegExp(`^${name}=(\\S*)$`, 'm').exec(answer)?.[1] ?? '';
  const count = Number(value('resources'));
  const before = value('maintenance-mode');
  if (!(count > 0) || isTrue(before)) return null;
  // Since Pacemaker 3.0.2 the option is called fencing-enabled (Pacemaker Explained, cluster options). A word that is no boolean
  // counts as the default, true (cluster_options in lib/common/options.c).
  const said = value('fencing-enabled') || value('stonith-enabled');
  const fences = !isFalse(said);
  return {
    sentence: fences ? words.pacemakerResets(count) : words.pacemakerStops(count),
    advice: null,
    canDisarm: true,
    disarm: { by: 'pacemaker', before: /^[A-Za-z0-9]*$/.test(before) ? before : '' },
  };
}

/** Adds what a plan says of sbd without a disk. Maintenance mode is not offered then, because it would promise safety. */
export function withSbd(fencing: Fencing | null, nodes: readonly NodeSbd[]): Fencing | null {
  const timeouts = nodes.flatMap(({ sbd }) => (sbd !== null && isArmed(sbd) ? [sbd.timeoutS] : []));
  if (timeouts.length === 0) return fencing;
  const sbd = cannotBeDisarmed(Math.min(...timeouts));
  const sentence = fencing === null ? sbd : `${fencing.sentence} ${sbd}`;
  return { sentence, advice: words.onlySafeChanges, canDisarm: false, disarm: null };
}

/** crm_str_to_boolean (lib/common/strings.c of Pacemaker). */
const isTrue = (value: string): boolean => /^(true|on|yes|y|1)$/i.test(value);
const isFalse = (value: string): boolean => /^(false|off|no|n|0)$/i.test(value);

function isAtLeast(version: string, least: readonly number[]): boolean {
  const parts = version.split(/[.~+-]/).map(Number);
  for (const [index, wanted] of least.entries()) {
    const part = parts[index] ?? 0;
    if (part !== wanted) return part > wanted;
  }
  return true;
}
