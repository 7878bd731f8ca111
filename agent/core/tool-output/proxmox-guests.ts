/**
 * Shell that finds the processes of Proxmox VE guests. It does not use /etc/pve, so it also works on a node that has lost its cluster.
 * A pid file outlives a killed QEMU, and its pid may be reused. So a process is a VM only if its own arguments name the VM's pid file,
 * as in vm_running_locally of qemu-server.
 */
import { readScript } from '../../os/read-script.ts';
import { defineFunctions, quote, quoteAll } from '../shell-word.ts';

/** Prints the cmdline file of each candidate. The scope is searched too, because "qm stop" deletes the pid file without a check. */
const listCandidates = (vmid: string): string =>
  `sed 's|.*|/proc/&/cmdline|' /run/qemu-server/${vmid}.pid /sys/fs/cgroup/qemu.slice/${vmid}.scope/cgroup.procs 2>/dev/null`;

const matchPidFile = (vmid: string): string => String.raw`'-pidfile\x00[/a-z]*/qemu-server/\K${vmid}(?=\.pid\x00)'`;

/** Prints the pid of a VM, if it runs on this node. */
const formatVmPid = (vmid: number): string =>
  `${listCandidates(`${vmid}`)} | xargs -r grep -salP -e ${matchPidFile(`${vmid}`)} | cut -d/ -f3 | sort -u`;

/** Prints the ID of each VM that runs on this node, possibly twice. Without a candidate grep reads /dev/null, and not its input. */
// shellcheck allow SC2046: Each candidate is a path below /proc, without a space.
export const VM_PROCESSES_SHELL = `grep -sahoP -e ${matchPidFile('[0-9]+')} /dev/null $(${listCandidates('[0-9]*')})`;

/** Prints each running guest once. list_active_containers of pve-container finds the containers by their command sockets. */
export const RUNNING_GUESTS_SHELL = String.raw`${VM_PROCESSES_SHELL} | sort -un
sed -n 's|.* @/var/lib/lxc/\([0-9]*\)/command$|\1|p' /proc/net/unix | sort -u`;

/** The files that say whether a container has processes: lxc.cgroup.dir.container in pve-container, on cgroup v2 and on a hybrid system. */
export const formatContainerEvents = (vmid: string): string =>
  `/sys/fs/cgroup/lxc/${vmid}/cgroup.events /sys/fs/cgroup/unified/lxc/${vmid}/cgroup.events`;

/**
 * Stops a guest on this node without a shutdown, and fails unless its processes have ended. It is one line, and does not use /etc/pve.
 * `qm stop` needs the guest's configuration on this node, and only queues a request for an HA resource. A stop of VMID.scope succeeds
 * without any effect, because qemu-server sets KillMode=process.
 */
export function formatGuestStop(id: string): string {
  const vmid = Number(id.slice('vm:'.length));
  if (!id.startsWith('ct:'))
    return `${formatVmPid(vmid)} | xargs -rn1 start-stop-daemon --stop --oknodo --retry TERM/10/KILL/30 --pid`;
  // lxc-stop waits for a hook that reads /etc/pve, and fails for a container that has already stopped.
  const killRest = `while file=$(grep -ls "populated 1" ${formatContainerEvents(`${vmid}`)}); [ "$file" ]; do echo 1 > "\${file%.*}.kill"; sleep 1; done`;
  return `timeout 10 lxc-stop --kill --name ${vmid}; timeout 30 sh -c ${quote(killRest)}`;
}

const STOP_OTHER_GUESTS_SCRIPT = readScript('stop-other-guests.sh', import.meta.url);

/** Stops all guests on this node but these, in the same way and all at once. A guest that HA has started since the plan is included. */
export function formatOtherGuestsStop(spared: readonly string[]): string {
  const pids = `${listCandidates('"$id"')} | xargs -r grep -salP -e ${matchPidFile(`'"$id"'`)} | cut -d/ -f3 | sort -u`;
  return (
    defineFunctions({
      list_vms: VM_PROCESSES_SHELL,
      print_vm_pid: pids,
      list_event_files: `echo "${formatContainerEvents('$1')}"`,
      omit_spared: `grep -vxF ${quoteAll(['', ...spared].flatMap((id) => ['-e', id]))}`,
    }) + STOP_OTHER_GUESTS_SCRIPT
  );
}
