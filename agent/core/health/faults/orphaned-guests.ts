/** The guests that have stayed in the directory of a node that was removed or renamed. Pure. */
import { isOrAre } from '../../counted.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { listOrphanedDirectories } from '../cluster/unseen-guests.ts';
import type { FixStep } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { isAcknowledged, RECENT_MS } from '../past-events.ts';
import { listNames } from '../presenter/names.ts';
import type { Fault, Occurrence } from './fault.ts';

export function formatConfigMove(id: string, from: string, to: string): string {
  const file = `${id.startsWith('ct:') ? 'lxc' : 'qemu-server'}/${id.slice('vm:'.length)}.conf`;
  return `mv ${quoteAll([from, to].map((node) => `/etc/pve/nodes/${node}/${file}`))}`;
}

const AFTERWARDS =
  'Then start the guests that you need. A guest whose disks were local must be restored from a backup.';

const confirmOff = (node: string): string =>
  `${node} is powered off or no longer has these guests. A guest that runs twice corrupts its disks.`;

function findInDirectories(facts: Facts): Occurrence[] {
  const [member] = listReplicating(facts);
  return listOrphanedDirectories(facts).map(({ ids, node }) => {
    const steps = ids.flatMap((id): FixStep | [] =>
      member === undefined
        ? []
        : {
            node: member.name,
            title: `Recover ${id} on ${member.name}`,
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
        text: `Move each configuration file to the directory of a current node. ${AFTERWARDS} If ${node} has kept a guest, delete only its configuration file.`,
        doNot: `Do not move a guest that may still be running on ${node}.`,
        ...(steps.length > 0 && { steps, confirmation: confirmOff(node) }),
      },
    };
  });
}

/** The archive keeps the files for good, so the administrator may also acknowledge that the guests are no longer needed. */
function findInArchive(facts: Facts): Occurrence[] {
  const member = listLiveNodes(facts).find(
    ({ observation, state }) =>
      state === 'member' && valueOf(observation.agent)?.fileSystem?.writability.kind === 'writable',
  );
  if (member === undefined) return [];
  return (valueOf(member.observation.agent)?.archivedGuests ?? []).flatMap(({ ids, node, removedMs }) => {
    const event = { node, atMs: removedMs };
    const isOld = member.observation.atMs - removedMs > RECENT_MS;
    if (isOld || isAcknowledged(facts.acknowledged, 'guests-orphaned', event)) return [];
    const command = `pvecm restore-files ${quote(node)} --to ${quote(member.name)}`;
    return {
      message: `${listNames(ids)} ${isOrAre(ids)} archived with the removed node ${node}.`,
      detail: 'No disk was deleted.',
      summary: `Guests are left on the former node ${node}`,
      subjects: ids,
      events: [event],
      remedy: {
        text: `Recover the guests on a current node. ${AFTERWARDS}`,
        steps: [{ node: member.name, title: `Recover ${listNames(ids)} on ${member.name}`, command }],
        confirmation: confirmOff(node),
      },
    };
  });
}

export const GUESTS_ORPHANED: Fault = {
  id: 'guests-orphaned',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'unknown',
  during: ['membership', 'host'],
  explanation:
    'Guests belong to a node that is no longer in the cluster: their configuration files are in its directory in `/etc/pve/nodes`, or in the archive of the Ringmaster agent.',
  fixSummary:
    'Make sure that the former node no longer runs the guests. *Repair* then moves their configuration files to a current node, where you can start or destroy them.',
  find: (_hosts, facts) => [...findInDirectories(facts), ...findInArchive(facts)],
};
