/** No backup runs on the node. */
import { listed } from '../../conf/named-node.ts';
import { prevents } from '../reasons.ts';
import type { Gate } from './gate.ts';
import { tasksOn } from './proxmox-tasks.ts';

interface Backups {
  /** `vmid` is null for a job of several guests. Proxmox VE's has the processor time of its process, and ours the size of its archive. */
  readonly jobs: readonly { readonly vmid: number | null; readonly ticks?: number; readonly bytes?: number }[];
  /** `jobs` has every backup, so a guest's `lock: backup` is a leftover if none is listed. Proxmox VE does not remove such locks. */
  readonly hasAll: boolean;
}

/**
 * A job of ours holds an abstract socket for each guest in turn, also while it prunes: turnOf in guests/backup/backup-job.ts. The position
 * in the open archive tells its size, and does not touch a storage that hangs (proc_pid_fdinfo(5)).
 */
const OWN_JOBS = String.raw`[ -z "$RINGMASTER_ROOT" ] && grep -s ' @ringmaster-vzdump-' /proc/net/unix || exit 0
find /proc/[0-9]*/fd -lname '*/vzdump-*.dat' -printf '%hinfo/%f %l\n' 2>/dev/null | while read -r info path; do
  printf 'archive %s %s\n' "$(sed -n 's/^pos:[[:space:]]*//p' "$info" 2>/dev/null)" "$path"
done`;

export const backups: Gate<Backups> = {
  before: 'stop',
  unknown: (name) => `The state of backups and other jobs on ${name} is unknown`,

  ask: async ({ isProxmox, node }) => {
    if (isProxmox) return { jobs: (await tasksOn(node)).tasks.filter(({ type }) => type === 'vzdump'), hasAll: true };
    const printed = await node.shell(OWN_JOBS);
    const archives = [...printed.matchAll(/^archive (\d+) .*\/vzdump-[a-z]+-(\d+)-/gm)];
    const jobs = [...printed.matchAll(/@ringmaster-vzdump-(\d+)/g)].map(([, vmid]) => ({
      vmid: Number(vmid),
      bytes: Number(archives.find(([, , own]) => own === vmid)?.[1] ?? 0),
    }));
    return { jobs, hasAll: false };
  },

  judge: ({ jobs }, { guestOf, name }) => {
    if (jobs.length === 0) return [];
    const saved = [...new Set(jobs.flatMap(({ vmid }) => (vmid === null ? [] : guestOf(vmid))))];
    const message = `${name} is backing up ${listed(saved) || 'its guests'}. Wait for that job to finish.`;
    const progress = jobs.reduce((sum, { bytes = 0, ticks = 0 }) => sum + ticks + bytes, 0);
    return [{ ...prevents('backup', 'a backup is running', message), ends: 'itself', progress, isQuiet: true }];
  },
};
