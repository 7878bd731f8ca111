/** The faults of the parts that a Proxmox VE node has for itself: its database, its directory in /etc/pve, and its API services. Pure. */
import { quoteAll } from '../../shell-word.ts';
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { PVE_DATABASE } from '../../tool-output/pve-database.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating } from '../cluster/guest-owners.ts';
import { listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { isBooting, lacksDirectory } from '../cluster/proxmox-node.ts';
import { findQuote, quoteLog } from '../cluster/tool-output.ts';
import type { Remedy } from '../finding.ts';
import { isQuorateHost } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault } from './fault.ts';
import { formatSetAside, listRestartSteps, listUnmaskSteps } from './pmxcfs-fixes.ts';
import { PMXCFS_EFFECTS } from './pmxcfs.ts';

/** The words of SQLite, and of bdb_backend_load_index in src/pmxcfs/database.c. A full or read-only disk has others. */
const DAMAGE = /file is not a database|disk image is malformed|DB load failed/;

const hasFailedStart = ({ observation: { pmxcfs, units } }: LiveNode): boolean =>
  pmxcfs.state === 'absent' && valueOf(units)?.['pve-cluster']?.state !== 'inactive';

/** A new database imports /etc/corosync/corosync.conf. It has the fewest changes, so the cluster's copy replaces it (main in pmxcfs.c). */
function replaceDatabase(facts: Facts, { name: node, observation }: LiveNode): Remedy {
  const [source] = listReplicating(facts);
  const restart = listRestartSteps(facts, node);
  const own = valueOf(observation.diskConf);
  const isCurrent = source !== undefined && own !== null && own === valueOf(source.observation.sharedConf);
  if (!isCurrent || restart === null || !isQuorateHost(observation))
    return {
      text: `The node can fetch /etc/pve again once it is in a quorate partition with a working node, and has the same /etc/corosync/corosync.conf. If no node has a working database, restore ${PVE_DATABASE} from a backup.`,
    };
  return {
    text: `The node fetches /etc/pve from the other nodes again, and the damaged database is kept. Check the disk of ${node} for errors.`,
    steps: [
      { node, title: 'Stop the attempts to start pve-cluster', command: 'systemctl stop pve-cluster' },
      { node, title: 'Set the damaged database aside', command: formatSetAside('damaged') },
      { node, title: 'Allow another start', command: 'systemctl reset-failed pve-cluster' },
      ...restart,
    ],
  };
}

const DATABASE_DAMAGED: Fault = {
  id: 'pmxcfs-database-damaged',
  releasedId: 'no-tree',
  check: 'configuration',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  during: 'never',
  precedesRepair: true,
  explains: ['no-tree', ...PMXCFS_EFFECTS],
  explanation: 'pve-cluster does not start on a node, because its config.db is damaged.',
  fixSummary:
    '*Repair* moves the damaged database aside, and the node fetches `/etc/pve` from the others. If no node has a working database, restore one from a backup.',
  find: (_hosts, facts) =>
    listProxmoxNodes(facts)
      .filter(hasFailedStart)
      .flatMap((node) => {
        const quote = findQuote(node, 'pve-cluster', 'pmxcfs', DAMAGE);
        if (quote === undefined) return [];
        return {
          message: `pve-cluster cannot start on ${node.name}, because its database is damaged.`,
          nodes: [node.name],
          evidence: quoteLog(node, 'pve-cluster'),
          quote,
          remedy: replaceDatabase(facts, node),
        };
      }),
};

const DIRECTORY_MISSING: Fault = {
  id: 'pve-directory-missing',
  check: 'configuration',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  during: ['membership'],
  explains: ['login-failed', 'lrm-dead', 'no-recovery'],
  allowsChanges: true,
  explanation: 'The directory of a Proxmox VE node in /etc/pve/nodes was deleted.',
  fixSummary:
    "*Repair* creates the directory again with `pvecm updatecerts`. Restore the configuration files of the node's guests from a backup.",
  find: (_hosts, facts) =>
    listReplicating(facts)
      .filter(({ observation }) => lacksDirectory(observation))
      .map(({ name: node }) => ({
        message: `/etc/pve/nodes/${node}/qemu-server does not exist, so no VM can be moved to ${node} or recovered there.`,
        nodes: [node],
        evidence: [{ node, text: `"ls -d /etc/pve/nodes/*/qemu-server" does not list ${node}.` }],
        remedy: {
          text: 'The node can create its directory and its certificate again. Restore the configuration of any guest that was in it from a backup.',
          steps: [
            { node, title: 'Create the files of the node', command: 'pvecm updatecerts' },
            { node, title: 'Load the certificate', command: 'systemctl try-reload-or-restart pveproxy' },
          ],
        },
      })),
};

const API_UNITS = {
  pvedaemon: 'its web interface and API cannot change anything',
  pveproxy: 'its web interface and API cannot be reached, also by the other nodes',
  pvestatd: 'the web interface shows its status as unknown',
};

/** These units want pve-cluster, which wants Corosync. Only on a working member does their start affect nothing else. */
const API_STOPPED: Fault = {
  id: 'pve-service-stopped',
  check: 'management',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'restart', 'host', 'update'],
  explanation: 'pvedaemon, pveproxy or pvestatd is not running on a Proxmox VE node.',
  fixSummary: '*Repair* starts the service and enables it at boot. Running guests are not affected.',
  find: (_hosts, facts) =>
    listReplicating(facts).flatMap((node) => {
      const { name, observation } = node;
      const stateOf = (unit: string): string => valueOf(observation.units)?.[unit]?.state ?? '';
      const stopped = Object.entries(API_UNITS).filter(([unit]) => /^(inactive|failed)$/.test(stateOf(unit)));
      const units = stopped.map(([unit]) => unit);
      if (units.length === 0 || isBooting(observation) || valueOf(observation.system)?.isStopping) return [];
      const command = `systemctl enable --now ${quoteAll(units)}`;
      return {
        message: `${listed(units)} ${isOrAre(units)} not running on ${name}, so ${stopped[0]?.[1]}.`,
        nodes: [name],
        evidence: units.flatMap((unit) => [
          { node: name, text: `"systemctl is-active ${unit}" prints ${stateOf(unit)}.` },
          ...quoteLog(node, unit),
        ]),
        remedy: {
          text: 'Running guests are not affected.',
          steps: [
            ...listUnmaskSteps(node, units),
            { node: name, title: `Start ${listed(units)}, now and at boot`, command },
          ],
        },
      };
    }),
};

export const PROXMOX_NODE_FAULTS: readonly Fault[] = [DATABASE_DAMAGED, DIRECTORY_MISSING, API_STOPPED];
