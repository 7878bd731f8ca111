/** Lists the guests of Proxmox VE with what became of their start at boot. */
import type { ConfiguredGuest } from '../../../../agent/core/health/missing-workloads.ts';
import { runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { runOn } from '../../read-host/ask-members.ts';

const ANSWER_MS = 20_000;

/**
 * Prints the time of the boot, whether pve-guests.service is still starting guests, the tasks that have started or stopped a guest,
 * and each guest's file with its `onboot` and `template`. The first bracket of a file begins its snapshots.
 */
const BOOT_GUESTS_SHELL = `grep '^btime ' /proc/stat
[ ! -d /run/systemd/system ] || systemctl list-jobs --no-legend pve-guests.service | sed 's/^/job /'
grep -shE '^UPID:([^:]*:){4}(qm|vz)(start|stop|shutdown|suspend):' /var/log/pve/tasks/index.1 /var/log/pve/tasks/index
cd /etc/pve/nodes || exit 1
set --
for file in */qemu-server/[0-9]*.conf */lxc/[0-9]*.conf; do [ ! -e "$file" ] || set -- "$@" "$file"; done
limited 10 awk 'FNR == 1 { printf "\\nguest %s", FILENAME; own = 1 } /^\\[/ { own = 0 }
  own && /^(onboot|template): *(1|on|yes|true) *$/ { printf " %s", $1 }' /dev/null "$@"`;

/** The last start or stop of each guest since the boot. The fifth field of a UPID is its time (PVE/UPID.pm). */
function readLastTasks(printed: string): Map<string, { readonly isStart: boolean; readonly status: string }> {
  const bootS = Number(/^btime (\d+)/m.exec(printed)?.[1]);
  const tasks = [...printed.matchAll(/^UPID:(?:[^:]*:){3}(\w+):(?:qm|vz)(\w+):(\d+):\S* \w+ (.*)$/gm)];
  return new Map(
    tasks.flatMap(([, time = '', type, vmid = '', status = '']) =>
      parseInt(time, 16) >= bootS ? [[vmid, { isStart: type === 'start', status }] as const] : [],
    ),
  );
}

/** `printed`: the output of `BOOT_GUESTS_SHELL` by the name of the node. The first one tells where the guests are. */
export function readBootGuests(printed: ReadonlyMap<string, string>): ConfiguredGuest[] {
  const [files = ''] = printed.values();
  const tasks = new Map([...printed].map(([node, text]) => [node, readLastTasks(text)]));
  return [...files.matchAll(/^guest ([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf(.*)$/gm)].map(
    ([, node = '', folder, vmid = '', options = '']) => {
      const task = tasks.get(node)?.get(vmid);
      const isDue = options.includes('onboot') && !options.includes('template') && task?.isStart !== false;
      const isStarting = task === undefined && /^job .* start /m.test(printed.get(node) ?? '');
      return {
        id: `${folder === 'lxc' ? 'ct' : 'vm'}:${vmid}`,
        node,
        ...(isDue && { bootStart: isStarting ? 'starting' : 'over' }),
        ...(task?.isStart === true && !/^(OK|WARNINGS)/.test(task.status) && { failure: task.status }),
      };
    },
  );
}

/** Rejects when no node can read /etc/pve. */
export async function listBootGuests(fleet: Fleet, clusterId: string): Promise<ConfiguredGuest[]> {
  const { members } = fleet.cluster(clusterId);
  const ask = async ({ id, ssh }: ReturnType<Fleet['host']>) => {
    const name = members.find(({ hostId }) => hostId === id)?.name;
    if (name === undefined || ssh === null) return [];
    const printed = await runReading(() => runOn({ name, ssh }, BOOT_GUESTS_SHELL, ANSWER_MS)).catch(() => null);
    return printed === null ? [] : [[name, printed] as const];
  };
  const answers = (await Promise.all(fleet.adoptedMembers(clusterId).map(ask))).flat();
  if (answers.length === 0) throw new Error('No node can list the guests in /etc/pve.');
  return readBootGuests(new Map(answers));
}
