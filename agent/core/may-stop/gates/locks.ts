/** Each lock of a guest has a living task. Proxmox VE keeps the lock of a task that was killed, and then neither moves nor starts the guest. */
import { lookupTable } from '../../lookup-table.ts';
import { quote } from '../../shell-word.ts';
import { costs } from '../reasons.ts';
import { wholeOutput, type Gate } from './gate.ts';
import { tasksOn } from './proxmox-tasks.ts';

interface StaleLock {
  readonly vmid: number;
  readonly lock: string;
  readonly tool: 'qm' | 'pct';
}

const script = (node: string): string =>
  `timeout -k 1 10 grep -sH '^lock:' "$RINGMASTER_ROOT"/etc/pve/nodes/${quote(node)}/*/[0-9]*.conf; [ $? -le 2 ]`;

/** These tasks lock other guests than the one in their id: a backup job has none, and a clone has that of its source. */
const LOCKS_OTHERS: Readonly<Record<string, RegExp>> = lookupTable({
  backup: /^vzdump$/,
  clone: /clone$/,
  create: /clone$|tunnel$/,
});

export const locks: Gate<readonly StaleLock[]> = {
  before: 'stop',
  unknown: (name) => `The state of the guest locks on ${name} is unknown`,

  ask: async ({ isProxmox, node, others }) => {
    if (!isProxmox) return [];
    const printed = await wholeOutput(node, script(node.name));
    const found = [...printed.matchAll(/\/(qemu-server|lxc)\/(\d+)\.conf:lock:\s*(\S+)/g)]
      .map(([, folder, vmid, lock = '']): StaleLock => ({
        vmid: Number(vmid),
        lock,
        tool: folder === 'lxc' ? 'pct' : 'qm',
      }))
      // A machine that is suspended to disk keeps its lock until it starts.
      .filter(({ lock }) => lock !== 'suspended');
    // A migration or a clone has its task on the source.
    const asked = found.some(({ lock }) => /^(migrate|clone|create)$/.test(lock)) ? [node, ...others] : [node];
    const tasks = (await Promise.all(asked.map(tasksOn))).flatMap((one) => one.tasks);
    // An open console is a task with the guest's id too.
    const working = tasks.filter(({ type }) => !/proxy$|shell$/.test(type));
    return found.filter(
      ({ lock, vmid }) => !working.some((task) => task.vmid === vmid || LOCKS_OTHERS[lock]?.test(task.type) === true),
    );
  },

  judge: (stale, { guestOf, name }) =>
    stale.map(({ lock, tool, vmid }) => ({
      ...costs(
        'stale-lock',
        'a guest has a stale lock',
        `The "${lock}" lock on ${guestOf(vmid)} is not held by any task, but it prevents the guest from migrating or starting.`,
        {
          text: `If the disks and snapshots are intact, remove the lock on ${name}.`,
          commands: [`${tool} unlock ${vmid}`],
        },
      ),
      key: `lock:${vmid}`,
    })),
};
