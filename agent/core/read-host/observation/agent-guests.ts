/** Finds the processes of our agent's guests. It needs neither /etc/pve nor the agent, so it also works on a broken node. Pure. */
import { GUEST_SUPPORT_FILE } from '../../guests/reports/guest-support.ts';
import type { Observation } from '../../health/observation/observation.ts';

export const AGENT_GUEST_SIGNS = ['/run/libvirt/qemu', '/run/ringmaster/containers', GUEST_SUPPORT_FILE];

/** A pid file outlives a killed QEMU, so the arguments of the process decide. Both nodes of a migration have a journal. */
export const AGENT_GUESTS_SHELL = String.raw`set -- /run/libvirt/qemu/vm-*.pid
[ ! -e "$1" ] || sed 's|.*|/proc/&/cmdline|' "$@" | xargs -r grep -sahoP 'guest=vm-\K[0-9]+(?=,)' | sed 's/^/vm:/'
[ ! -d /run/ringmaster/containers ] || sed -n 's|.* @/run/ringmaster/containers/\([0-9]*\)/command$|ct:\1|p' /proc/net/unix
for file in /var/lib/ringmaster/moves/*.json; do [ ! -e "$file" ] || echo "migrating $(basename "$file" .json)"; done`;

export function readAgentGuests(text: string): Extract<Observation['guests'], { state: 'known' }>['value'] {
  const running = [...new Set(text.match(/^(vm|ct):\d+$/gm))].sort();
  const migrating = new Set(text.match(/(?<=^migrating )\d+$/gm));
  return { running, leaving: running.filter((id) => migrating.has(id.slice('vm:'.length))) };
}
