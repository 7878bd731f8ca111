/** The faults by which the shared configuration does not work on a node that is online. checks/configuration.ts reports those without a `find`. */
import { namesOf } from '../cluster/hosts.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { listGivenUp } from '../cluster/proxmox-node.ts';
import { findQuote, quoteLog } from '../cluster/tool-output.ts';
import { hasHungMount } from '../observation/host-state.ts';
import { onNodes, type Fault } from './fault.ts';
import { restartPveCluster, checkSpaceStep } from './pmxcfs-fixes.ts';
import type { FaultId } from '../finding-ids.ts';

/** The faults that follow on a node without a working /etc/pve. */
export const PMXCFS_EFFECTS: readonly FaultId[] = [
  'node-trouble',
  'watchdog-stalled',
  'lrm-dead',
  'ha-frozen',
  'guest-down',
  'no-recovery',
];

/** For the refusal of a change, which has no steps. */
export const RESTART_PMXCFS =
  'Check for a full disk with "df -h /var/lib/pve-cluster" there, and then run "systemctl restart pve-cluster".';

export const GUESTS_KEEP_RUNNING = 'Guests keep running during a restart of pve-cluster.';

const OUTAGE = {
  check: 'configuration',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  during: ['restart'],
} as const;

export const TREE_STALE: Fault = {
  ...OUTAGE,
  id: 'tree-stale',
  precedesRepair: true,
  during: ['restart', 'membership'],
  explains: PMXCFS_EFFECTS,
  explanation: 'pmxcfs answers on a node, but its view of the cluster or its copy of /etc/pve is not current.',
  fixSummary: '*Repair* restarts `pve-cluster` on that node. The guests keep running.',
};

export const CIB_SILENT: Fault = {
  ...OUTAGE,
  id: 'cib-silent',
  precedesRepair: true,
  explanation: 'Pacemaker is running on a node, but neither cibadmin nor crm_mon gets an answer there.',
  fixSummary:
    "*Repair* resumes Pacemaker's daemons in case they are suspended. If that does not help, check the load and the disk of the node, and `journalctl -b -u pacemaker`.",
};

export const WATCHDOG_STALLED: Fault = {
  ...OUTAGE,
  id: 'watchdog-stalled',
  releasedId: 'reset-coming',
  impact: 'reset',
  during: 'never',
  isInHeadline: true,
  explanation:
    'HA cannot renew its lock in /etc/pve on a node with an armed watchdog, so the watchdog resets that node.',
  fixSummary:
    'Fix the fault that causes it at once: its finding has the commands that start or restart the service. The reset comes one minute after the fault.',
};

export const PMXCFS_FAULTS: readonly Fault[] = [
  {
    ...OUTAGE,
    id: 'pmxcfs-gave-up',
    releasedId: 'store-failed',
    precedesRepair: true,
    during: 'never',
    explains: [...PMXCFS_EFFECTS, 'tree-stale', 'pmxcfs-hangs', 'tree-hangs'],
    explanation:
      'pmxcfs could not write its database, usually on a full disk. It serves its old copy until it is restarted.',
    fixSummary:
      'Free some space on the disk that holds `/var/lib/pve-cluster`. *Repair* then restarts `pve-cluster`, while the guests keep running.',
    find(_hosts, facts) {
      const live = listProxmoxNodes(facts);
      return facts.nodes.flatMap(({ name, nodeId }) => {
        const observer = live.find(({ observation }) => listGivenUp(observation).includes(nodeId));
        if (observer === undefined) return [];
        const text = `corosync-cpgtool lists ${name} in the group pve_kvstore_v1, but not in pve_dcdb_v1.`;
        const own = live.find((node) => node.nodeId === nodeId);
        const quote = own && findQuote(own, 'pve-cluster', 'pmxcfs', /disk is full/);
        const space = quote
          ? 'Its log reports a full disk, so first free some space on the disk of /var/lib/pve-cluster.'
          : 'If the disk of /var/lib/pve-cluster is full or read-only, correct that first.';
        return {
          message: `pmxcfs has stopped replicating on ${name}, so /etc/pve is outdated and cannot be written there.`,
          nodes: [name],
          evidence: [{ node: observer.name, text }, ...(own ? quoteLog(own, 'pve-cluster') : [])],
          ...(quote && { quote }),
          remedy: restartPveCluster(
            facts,
            [name],
            `It does not recover by itself. ${space} ${GUESTS_KEEP_RUNNING}`,
            (node) => [checkSpaceStep(node)],
          ),
        };
      });
    },
  },
  {
    ...OUTAGE,
    id: 'pmxcfs-hangs',
    releasedId: 'tree-hangs',
    precedesRepair: true,
    during: 'never',
    explains: [...PMXCFS_EFFECTS, 'tree-stale', 'tree-hangs'],
    explanation: 'pmxcfs does not answer reads on a node.',
    fixSummary: '*Repair* restarts `pve-cluster` on that node. The guests keep running.',
    find(_hosts, facts) {
      // A blocked write may be waiting for another node. pmxcfs serves reads from memory, so require that reading fails too.
      const hung = listProxmoxNodes(facts).filter(
        ({ observation }) => hasHungMount(observation) && observation.sharedConf.state === 'unreadable',
      );
      return onNodes(hung, (names) => ({
        message: `/etc/pve hangs on ${names}.`,
        detail: 'No guest can be started or changed there.',
        evidence: hung.flatMap((node) => [
          { node: node.name, text: 'A read of /etc/pve/corosync.conf did not return.' },
          ...quoteLog(node, 'pve-cluster'),
        ]),
        remedy: restartPveCluster(facts, namesOf(hung), GUESTS_KEEP_RUNNING),
      }));
    },
  },
  TREE_STALE,
  CIB_SILENT,
  WATCHDOG_STALLED,
];
