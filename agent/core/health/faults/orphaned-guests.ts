/** The guests that have stayed in the directory of a node that was removed or renamed. Pure. */
import { isOrAre } from '../../counted.ts';
import { quoteAll } from '../../shell-word.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import { listOrphanedDirectories } from '../cluster/unseen-guests.ts';
import type { FixStep } from '../finding.ts';
import { listNames } from '../presenter/names.ts';
import type { Fault } from './fault.ts';

export function formatConfigMove(id: string, from: string, to: string): string {
  const file = `${id.startsWith('ct:') ? 'lxc' : 'qemu-server'}/${id.slice('vm:'.length)}.conf`;
  return `mv ${quoteAll([from, to].map((node) => `/etc/pve/nodes/${node}/${file}`))}`;
}

export const GUESTS_ORPHANED: Fault = {
  id: 'guests-orphaned',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'unknown',
  during: ['membership', 'host'],
  explanation: 'A directory in `/etc/pve/nodes` has guests, but belongs to no node of the cluster.',
  fixSummary:
    'Make sure that the former node no longer runs the guests. Then move their configuration files to a node that has their disks, and start or destroy them there.',
  find: (_hosts, facts) =>
    listOrphanedDirectories(facts).map(({ ids, node }) => {
      const [member] = listReplicating(facts);
      const steps = ids.flatMap((id): FixStep | [] =>
        member === undefined
          ? []
          : {
              node: member.name,
              title: `Move ${id} to ${member.name}`,
              command: formatConfigMove(id, node, member.name),
            },
      );
      const guests = ids.length === 0 ? 'Guests are' : `${listNames(ids)} ${isOrAre(ids)}`;
      return {
        message: `${guests} left in /etc/pve/nodes/${node}, and ${node} is not a node of the cluster.`,
        detail: 'No node of the cluster can start or back up a guest in that directory.',
        summary: `Guests are left on the former node ${node}`,
        subjects: ids.length === 0 ? [node] : ids,
        remedy: {
          text: `Move each configuration file to the directory of a node that has the guest's disks, and start or destroy the guest there. If ${node} has kept a guest, delete only its configuration file.`,
          doNot: `Do not move a guest that may still be running on ${node}.`,
          ...(steps.length > 0 && { steps, isManual: true }),
        },
      };
    }),
};
