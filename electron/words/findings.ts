/** Findings about clusters without our agent: nodes that differ, and the changes that are possible there. */

/** `pve1, pve2 and pve3`. */
export const listed = (names: readonly string[]): string =>
  names.length < 2 ? (names[0] ?? '') : `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;

export const isOrAre = (names: readonly string[]): string => (names.length === 1 ? 'is' : 'are');
export const hasOrHave = (names: readonly string[]): string => (names.length === 1 ? 'has' : 'have');

/** A value, and the nodes that have it. */
type Part = readonly [value: string, names: readonly string[]];

const parted = (parts: readonly Part[]): string =>
  listed(parts.map(([value, names]) => `${value} on ${listed(names)}`));

export const findings = {
  node: (nodeId: number) => `node ${nodeId}`,

  // Answers that a node did not give.
  corosyncKeys: 'Corosync’s keys (corosync-cmapctl)',
  corosyncStatistics: 'its statistics (corosync-cmapctl -m stats)',
  corosyncVotes: 'its votes (corosync-quorumtool)',
  corosyncLinks: 'its links (corosync-cfgtool)',
  packageVersions: 'the versions of its packages',
  didNotComeInTime: (what: string) => `${what}: no answer in time.`,
  connectionBrokeOff: (what: string) => `${what}: the connection was lost.`,
  commandMissing: (what: string) => `${what}: the command is not installed.`,
  cannotBeRead: 'it cannot be read.',
  notEverythingKnown: (name: string, gaps: string) => `${name} did not answer every question: ${gaps}`,
  lastKnownOf: (name: string) => `${name} is unreachable. What it said last is shown.`,

  // These texts tell what the app can change in a cluster without our agent.
  corosync1IsShownOnly:
    'Corosync 1 has no nodelist that can be changed while it runs, so this cluster is shown but cannot be changed.',
  releasesDiffer: 'The nodes run different releases of Corosync. Nothing can be changed until all run the same.',
  offersSeeing: 'See its nodes, votes and links.',
  offersSeeingDrift: 'See its nodes, votes, links and drift.',
  offersTreeFile: 'Edit /etc/pve/corosync.conf on trial; pmxcfs copies it to every node, as always.',
  offersLocalFile: 'Edit /etc/corosync/corosync.conf on trial, on every node at once.',
  offersPvecm: 'Add and remove nodes with pvecm of Proxmox VE.',
  offersNodesWithPacemaker: 'Add and remove nodes; Pacemaker is started and stopped with Corosync.',
  offersNodes: 'Add and remove nodes that have Corosync installed.',
  offersFiles: 'Read and change the other files in /etc/pve under Files. Proxmox VE keeps no history of them.',
  neverEvents: 'Follow events: that needs the agent on the nodes.',
  neverBrowsing: 'Browse /etc/pve under Files, and follow events: both need the agent on the nodes.',
  neverLocalFile:
    'Change /etc/corosync/corosync.conf, which belongs to pmxcfs, except to roll back a change that cost the quorum.',
  neverResources: 'Change resources: use pcs or crm.',
  neverKnet: 'Use knet links: they came with Corosync 3.',

  // Faults of single nodes and links.
  corosyncDownOn: (names: readonly string[]) => `Corosync does not run on ${listed(names)}.`,
  startUnit: 'Look at "journalctl -b -u corosync" there, then start it: systemctl start corosync.',
  startService: 'Start it there: service corosync start.',
  treeNotMounted: (name: string) =>
    `/etc/pve is not mounted on ${name}: pve-cluster does not run. No guest can be started or changed there.`,
  pveClusterDown: 'pve-cluster does not run: systemctl start pve-cluster',
  startPveCluster: 'Look at "journalctl -b -u pve-cluster" there, then start it: systemctl start pve-cluster.',
  ringFaulty: (link: number, name: string, fault: string) => `Ring ${link} is faulty on ${name}: ${fault}.`,
  repairRing: (name: string) => `Repair that network, then run on ${name}: corosync-cfgtool -r.`,
  linkDownBetween: (link: number, name: string, peer: string, hasOther: boolean) =>
    `Link ${link} from ${name} to ${peer} is down${hasOther ? '; the ring uses another link' : ''}.`,
  checkLink: (link: number) => `Check the network of link ${link} between them.`,
  addressNotThere: (name: string, link: number, address: string) =>
    `corosync.conf gives ${name} the address ${address} on link ${link}, and ${name} does not have it.`,
  correctAddress: (name: string, own: readonly string[]) =>
    `${name} has ${listed(own)}. Correct corosync.conf, or give the address to an interface of ${name}.`,
  linkUnstable: (link: number, name: string, peer: string, downs: number) =>
    `Link ${link} from ${name} to ${peer} has gone down ${downs} times since Corosync started there.`,
  checkNetwork: 'Check the cable, the switch and the load of that network.',
  knownByName: (names: readonly string[]) =>
    `${listed(names)} ${isOrAre(names)} known by name only: files and versions there are not compared.`,
  addAsHosts: 'Add them as hosts to see them too, and to be able to change the cluster.',

  // Different files.
  localIsOlder: (name: string, local: number, tree: number) =>
    `On ${name} /etc/corosync/corosync.conf is older than /etc/pve/corosync.conf (version ${local} and ${tree}).`,
  localIsNewer: (name: string, local: number, tree: number) =>
    `On ${name} /etc/corosync/corosync.conf is newer than /etc/pve/corosync.conf (version ${local} and ${tree}).`,
  localDiffers: (name: string, version: number) =>
    `On ${name} /etc/corosync/corosync.conf differs from /etc/pve/corosync.conf (both version ${version}).`,
  pmxcfsWillInstall:
    'pmxcfs installs it by itself once the node is in the quorate part. If it does not, look at "journalctl -u pve-cluster" there.',
  applyAgain: 'Apply the file again under Configuration: its version is raised, and pmxcfs installs it on every node.',
  confsDiffer: (names: readonly string[], version: number | null, others: readonly string[], other: number | null) =>
    `${listed(names)} ${hasOrHave(names)} another corosync.conf than ${listed(others)}: ` +
    (version === other
      ? `both say version ${version ?? 'none'}.`
      : `version ${version ?? 'none'} and ${other ?? 'none'}.`),
  isStranded: (name: string, own: number, cluster: number) =>
    `${name} cannot return to the ring: it has version ${own} of corosync.conf, and the cluster has version ${cluster}.`,
  bringItBack:
    'It needs the file of the cluster and a restart of Corosync. Then it starts its guests that start at boot.',
  applyRightOne:
    'Compare them under Configuration and apply the right one: it goes to every node. A node that restarts with another file may not find the ring.',
  runsOldVersion: (name: string, runs: number, disk: number) =>
    `Corosync on ${name} runs version ${runs}, but its disk has version ${disk}.`,
  applyToLoad: 'Apply the file under Configuration: every node loads it, and Ringmaster checks what they run.',

  // Different programs.
  releasesMixed: (majors: readonly string[], parts: readonly Part[]) =>
    `Corosync ${listed(majors)} are in one cluster: ${parted(parts)}. These releases are incompatible.`,
  upgradeTogether:
    'Bring all nodes to the same release in one maintenance window. Until then the cluster cannot be changed from here.',
  versionsMixed: (program: string, parts: readonly Part[]) =>
    `Not every node has the same ${program}: ${parted(parts)}.`,
  finishCorosync: 'A difference within one release is fine while you upgrade node by node. Finish the upgrade.',
  finishProxmox: 'Finish the upgrade: guests migrate from older nodes to newer ones only.',
  finishPacemaker: 'Finish the upgrade: the newest features wait until every node has them.',
  managersMixed: (parts: readonly Part[]) => `Different programs manage the nodes: ${parted(parts)}.`,
  nothingElse: 'nothing else',
  oldDialectOnNew:
    'corosync.conf is written for Corosync 2: its redundant rings (rrp_mode, ringnumber) mean nothing to Corosync 3.',
  convertNow:
    'Open Configuration and press Convert to links: the rings become links of knet, and each step is explained.',
  oldDialect: 'This cluster uses the redundant rings of Corosync 2.',
  convertLater:
    'They work as they are. When you upgrade to Corosync 3, convert them into knet links under Configuration, and restart all nodes together with the new file.',
} as const;
