/** Asks whether HA of Proxmox VE would fence a node that loses its quorum. */
import { ASK_FENCING_MS, type Fencing } from '../active-ha.ts';
import type { SurveyedNode } from '../survey.ts';

export async function askProxmoxFencing(node: SurveyedNode): Promise<Fencing | null> {
  const said = await node.host.shell(
    `command -v ha-manager >/dev/null || exit 0
dpkg-query -W -f='\${Version}\\n' pve-ha-manager 2>/dev/null || echo
limited 25 ha-manager status 2>&1`,
    ASK_FENCING_MS,
  );
  const [version = '', ...status] = said.split('\n');
  return fencingOfProxmox(version, status.join('\n'));
}

/**
 * `ha-manager status`: "fencing armed" since 5.1.3; before, "lrm pve1 (active, ...)" and a line for each service. "fencing standby"
 * is only about the master: the watchdog of a node is active as long as its line says so (PVE::API2::HA::Status). A node that has lost
 * its lock is about to be fenced (PVE::HA::LRM).
 */
export function fencingOfProxmox(version: string, status: string): Fencing | null {
  const fencing = /^fencing (\S+)/m.exec(status)?.[1];
  const isActive =
    fencing === undefined
      ? /^(service |lrm \S+ \((active|lost_agent_lock)\b)/m.test(status)
      : fencing.startsWith('armed') || /^lrm .*\bwatchdog active\b/m.test(status);
  if (!isActive) return null;
  const sentence = 'HA is active: Proxmox VE fences (resets) a node 60 s after it loses quorum.';
  return isAtLeast(version, [5, 1, 3])
    ? { sentence, advice: null, canDisarm: true, disarm: { by: 'proxmox' } }
    : {
        sentence,
        advice:
          'Disarming HA requires pve-ha-manager 5.1.3 or later. Before the change, stop pve-ha-lrm on every node, then pve-ha-crm on every node. Start both services afterward.',
        canDisarm: false,
        disarm: null,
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
