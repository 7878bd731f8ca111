/** The help of each page: at most five sentences, and the manual pages for more. */
import { MANUAL } from '../../agent/conf/index.ts';
import type { ManualPage } from '../../agent/conf/index.ts';
import type { Screen } from '../routing/address.ts';

interface PageHelp {
  readonly sentences: readonly string[];
  readonly manual: readonly ManualPage[];
}

export const HELP: Readonly<Record<Screen, PageHelp>> = {
  overview: {
    sentences: [
      'This page shows every cluster with its health, the worst first.',
      'Each small mark is a node; its colour says how it is.',
      'Select a cluster to open it.',
    ],
    manual: [MANUAL.clusterManager],
  },
  topology: {
    sentences: [
      'This page shows the nodes of the cluster and the links between them.',
      'The cluster can be changed while more than half of the votes are together.',
      'Select a node to see its state, its links and what would happen if it failed.',
      'Right-click a node or a link for everything that you can do with it; Ctrl-click nodes to see what would happen if they failed.',
      'Drag a host onto the ring to join it, or a node off the ring to remove it.',
    ],
    manual: [MANUAL.clusterManager, MANUAL.votequorum, MANUAL.pvecm],
  },
  guests: {
    sentences: [
      'This page shows the virtual machines and containers of the cluster, and how they run.',
      'Select a name to see the screen of a guest; right-click a row for everything that you can do with it.',
      'Select several guests by their boxes, or with Ctrl and Shift, to start, move or back them up together.',
      'A guest moves to another node while it runs, also when you drag it there on the Topology page.',
      'High availability shows what is started again by itself when it or its node fails.',
      'Each guest is a file in /etc/pve, and runs only on the node whose folder has that file.',
    ],
    manual: [MANUAL.clusterManager],
  },
  configuration: {
    sentences: [
      'This page edits corosync.conf, which says who belongs to the cluster and how its nodes talk.',
      'Mistakes are underlined, and most can be fixed with one click.',
      'Nothing changes on the nodes before you press Apply and have seen the plan.',
      'After that you confirm the change, or every node goes back to the old file by itself.',
      'An edit that you have not applied is still here when you come back.',
    ],
    manual: [MANUAL.corosyncConf, MANUAL.votequorum, MANUAL.clusterManager],
  },
  firewall: {
    sentences: [
      'This page edits one firewall for all nodes; a node can have more rules of its own.',
      'The first rule that matches a packet decides, and what no rule names is refused on the way in.',
      'Ask at the top who would reach what: the answer is for what you see, before it is applied.',
      'New rules are on trial: you keep them, or every node goes back to the old ones by itself.',
      'Given rules, which the page shows too, always let through the traffic of the cluster and your SSH.',
    ],
    manual: [MANUAL.firewall],
  },
  network: {
    sentences: [
      'This page measures the network between the nodes, on every link and in both directions.',
      'A test takes about ten seconds and does not disturb the cluster.',
      'Corosync needs a latency below 5 ms and almost no lost packets.',
      'Select a cell to see its measurements and what to change.',
    ],
    manual: [MANUAL.clusterManager, MANUAL.corosyncConf],
  },
  files: {
    sentences: [
      'This page shows the files in /etc/pve, which are the same on every node.',
      'A change on one node appears on all others within a moment.',
      'Files can be changed only while the cluster has quorum.',
      'Former versions, also of deleted files, are in the History of a file; keys and passwords have none.',
      'Changes of corosync.conf belong on the Configuration page, where they can be rolled back.',
    ],
    manual: [MANUAL.clusterFiles],
  },
  events: {
    sentences: [
      'This page lists what happened on all nodes, the newest first.',
      'Nodes that were lost, links that failed and changed configurations appear here.',
      'Filter by text, severity, node or source; the filter is part of the address that you can copy.',
      'Pause the list to read while new events arrive.',
      'What people did is in the Log.',
    ],
    manual: [MANUAL.clusterManager],
  },
  log: {
    sentences: [
      'This page lists everything that was done to the clusters and hosts: by whom, from where, and how it ended.',
      'It has changes from the app, from pvecm, and from a console.',
      'Every node keeps the whole log; "pvecm log" shows it there.',
      'Select a line to see its steps.',
    ],
    manual: [MANUAL.pvecm],
  },
  hosts: {
    sentences: [
      'This page lists the servers that Ringmaster connects to over SSH, and their menus open consoles.',
      'Compare the fingerprint of a new host with the one that its console shows.',
      'Passwords stay in memory until Ringmaster ends, or in the system’s keychain if you tick that.',
      'A host with the agent can create a cluster or join one.',
      'Hosts of Proxmox VE never get the agent.',
    ],
    manual: [MANUAL.pvecm, MANUAL.clusterManager],
  },
};
