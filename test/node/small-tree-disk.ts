/** Puts the database of a node on a disk of its own that is small enough to be filled. */
import { until, type LabNodes } from './lab-nodes.ts';
import { GONE, PMXCFS, SUPERVISOR } from './pmxcfs-alone.ts';

const FOLDER = '/var/lib/ringmaster/tree';

/** Runs the script while pmxcfs is stopped and cannot be started. */
export function whileStopped(nodes: LabNodes, node: string, script: string): string {
  nodes.run(node, `kill -STOP $(${SUPERVISOR}); kill -9 $(${PMXCFS}); ${GONE}; umount -l /etc/pve || true`);
  try {
    // The last thread of pmxcfs may keep the file open for a moment.
    return nodes.run(node, `sleep 0.5; ${script}`);
  } finally {
    nodes.run(node, `kill -CONT $(${SUPERVISOR})`);
  }
}

export const putTreeOnSmallDisk = (nodes: LabNodes, node: string): string =>
  whileStopped(
    nodes,
    node,
    `cp -a ${FOLDER} /tmp/kept; mount -t tmpfs -o size=40m tmpfs ${FOLDER}; cp -a /tmp/kept/config.db* ${FOLDER}/`,
  );

/** Fills the disk. Resolves when the node has noticed. `writer`: another node. */
export async function fillTreeDisk(nodes: LabNodes, node: string, writer: string): Promise<void> {
  nodes.run(node, `dd if=/dev/zero of=${FOLDER}/filler bs=4k 2> /dev/null || true`);
  // Write more than the 4 MiB that SQLite's log has already reserved.
  nodes.run(writer, 'for i in $(seq 20); do head -c 400000 /dev/zero > /etc/pve/full$i || exit 1; done');
  await until(`${node} says that its disk is full`, 20_000, () =>
    /has stopped writing: the disk that holds .* is full/.test(nodes.run(node, 'cat /var/log/ringmaster/events.jsonl')),
  );
}

export const emptyTreeDisk = (nodes: LabNodes, node: string): string => nodes.run(node, `rm ${FOLDER}/filler`);
