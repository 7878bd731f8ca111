/** Lists the guests of Proxmox VE with what became of their start at boot. */
import { readScript } from '../../../../agent/os/read-script.ts';
import type { ConfiguredGuest } from '../../../../agent/core/health/missing-workloads.ts';
import { runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { runOn } from '../../read-host/ask-members.ts';

const ANSWER_MS = 20_000;

const BOOT_GUESTS_SHELL = readScript('boot-guests.sh', import.meta.url);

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
