/** A lab for real containers under high availability: its nodes have cgroups, a bridge, and their own view of the shared storage. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { FencedNodes, whyNoFencedLab } from '../../fenced-nodes.ts';
import type { Outcome } from '../../lab-nodes.ts';

/** The place and the options of this machine's cgroups of version 2. */
const [, CGROUPS, CGROUP_OPTIONS] =
  /^\S+ (\S+) cgroup2 (rw\S*)/m.exec(existsSync('/proc/mounts') ? readFileSync('/proc/mounts', 'utf8') : '') ?? [];

export const whyNoContainerLab =
  whyNoFencedLab ||
  (!existsSync('/usr/bin/bindfs') && "Debian's package bindfs is not installed") ||
  (CGROUPS === undefined && 'systemd in a container needs cgroups of version 2 on this machine');

/** Each node has this address on its bridge vmbr0, which leads nowhere else. */
export const BRIDGE_ADDRESS = '192.0.2.1';

/** `cgroup`: the node's own, relative to the root of all cgroups. */
const setUpScript = (cgroup: string): string => `set -e
# Nodes on one kernel would share the loop device and the cache of an image, and a second mount would then do no harm. With
# bindfs the image is another file on each node, as it is with NFS.
bindfs /var/lib/shared /var/lib/shared

# systemd does not boot without a cgroup. lxc makes one below that of the node's first process. It has no controllers, and in
# "unified" the agent sets no limits. The options are those of the machine, because a mount sets them for the whole kernel.
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
mkdir /sys/fs/cgroup/unified
mount -t cgroup2 -o ${CGROUP_OPTIONS} cgroup2 /sys/fs/cgroup/unified
echo 1 > /sys/fs/cgroup/unified/${cgroup}/cgroup.procs

ip link add vmbr0 up type bridge
ip address add ${BRIDGE_ADDRESS}/24 dev vmbr0
`;

/** Each node sees the loop devices of all. `view`: the device number of one node's bindfs, which tells its own apart. */
const devicesScript = (view: string): string =>
  `losetup --list --noheadings --output NAME,BACK-MAJ:MIN,BACK-FILE | awk '$2 == "${view}" { print "device", $1, $3 }'`;

/** A node also has the mounts of this machine, but none of them below its /run. */
const holdsScript = (view: string): string =>
  `${devicesScript(view)}; awk '$1 ~ "^/dev/loop" && $2 ~ "^/run/" { print "mount", $1, $2 }' /proc/mounts`;

export class ContainerNodes extends FencedNodes {
  readonly #cgroup = basename(this.directory);

  /** These additions to a node last until the node is reset. */
  override async connect(nodes: readonly string[], vmids: readonly number[]): Promise<void> {
    await super.connect(nodes, vmids);
    if (CGROUPS === undefined) throw new Error('this machine has no cgroups of version 2');
    for (const node of nodes) {
      mkdirSync(join(CGROUPS, this.#cgroup, node), { recursive: true });
      this.run(node, setUpScript(`${this.#cgroup}/${node}`));
    }
  }

  /** One line for each loop device of this node on the shared storage, and for each mount of a container's image. */
  holds(node: string): string {
    return this.run(node, holdsScript(this.#viewOf(node)));
  }

  /**
   * Waits until the node `next` opens an image, and tells what `former` holds at that moment. It looks from within the node and
   * often, because both may hold the image for less than a second.
   */
  watchHandover(former: string, next: string): Promise<Outcome> {
    const wait = `until [ -n "$(${devicesScript(this.#viewOf(next))})" ]; do sleep 0.02; done`;
    return this.begin(former, `${wait}\n${holdsScript(this.#viewOf(former))}`).ended;
  }

  #viewOf(node: string): string {
    return this.run(node, 'mountpoint --fs-devno /var/lib/shared').trim();
  }

  override remove(): void {
    super.remove();
    if (CGROUPS !== undefined) spawnSync('find', [join(CGROUPS, this.#cgroup), '-type', 'd', '-delete']);
  }
}
