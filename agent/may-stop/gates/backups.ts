/** No backup runs on the node. */
import { listed } from '../../conf/named-node.ts';
import { prevents } from '../reasons.ts';
import type { Gate } from './gate.ts';
import { tasksOn } from './proxmox-tasks.ts';

interface Backups {
  /** `vmid` is null for a job of several guests. `ticks` is the processor time of its process. */
  readonly jobs: readonly { readonly vmid: number | null; readonly ticks?: number }[];
  /** `jobs` has every backup, so a guest's `lock: backup` is a leftover if none is listed. Proxmox VE does not remove such locks. */
  readonly hasAll: boolean;
}

/** A job of ours holds an abstract socket for each guest in turn, also while it prunes: turnOf in guests/backup/backup-job.ts. */
const OWN_JOBS = `[ -n "$RINGMASTER_ROOT" ] || grep -s ' @ringmaster-vzdump-' /proc/net/unix
exit 0`;

export const backups: Gate<Backups> = {
  before: 'stop',
  unknown: (name) => `The jobs of ${name} are unknown`,

  ask: async ({ isProxmox, node }) => {
    if (isProxmox) return { jobs: (await tasksOn(node)).tasks.filter(({ type }) => type === 'vzdump'), hasAll: true };
    const guests = [...(await node.shell(OWN_JOBS)).matchAll(/@ringmaster-vzdump-(\d+)/g)];
    return { jobs: guests.map(([, vmid]) => ({ vmid: Number(vmid) })), hasAll: false };
  },

  judge: ({ jobs }, { guestOf, name }) => {
    if (jobs.length === 0) return [];
    const saved = [...new Set(jobs.flatMap(({ vmid }) => (vmid === null ? [] : guestOf(vmid))))];
    const message = `${name} backs up ${listed(saved) || 'its guests'}. Wait for the end of that job.`;
    const progress = jobs.reduce((sum, { ticks = 0 }) => sum + ticks, 0);
    return [{ ...prevents('backup', 'a backup runs', message), ends: 'itself', progress, isQuiet: true }];
  },
};
