/**
 * Reads the file `.rrd` of /etc/pve, into which each node writes its own measurements every ten seconds. Proxmox VE has the
 * same file. Pure.
 */
import type { StopDetails } from './facts.ts';

/** Free memory in bytes, by the name of the node. A node is missing while its pmxcfs does not run. */
export function freeMemory(rrd: string): ReadonlyMap<string, number> {
  return new Map(
    [...rrd.matchAll(/^pve[a-z0-9.-]*node[a-z0-9.-]*\/([^:\n]+):(.*)$/gm)].flatMap(([, node = '', values = '']) => {
      // The columns are uptime, subscription, time, load, processors, their use, I/O wait, then total and used bytes of memory.
      const [total, used] = values.split(':').slice(7, 9).map(Number);
      return total === undefined || used === undefined || Number.isNaN(total - used) ? [] : [[node, total - used]];
    }),
  );
}

/** For a cluster with our agent. */
export const measuredByPmxcfs = (rrd: string): Pick<StopDetails, 'free' | 'isFromPmxcfs'> => ({
  free: Object.fromEntries(freeMemory(rrd)),
  isFromPmxcfs: true,
});
