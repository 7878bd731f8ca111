/** Changes of clusters that run without our agent: checks, trials of corosync.conf, new and removed nodes. */
import { counted } from '../../agent/counted.ts';
import { hasOrHave, isOrAre, listed } from './findings.ts';

export const adopted = {
  // Failures that a node reports, and nodes that do not answer.
  serviceFailed: 'corosync.service has failed',
  corosyncDown: 'Corosync does not run',
  corosyncSilent: 'Corosync does not answer',
  corosyncSilentBecause: (why: string) => `Corosync does not answer: ${why}.`,
  hostSilent: 'The host did not answer.',
  logsNoHost: 'it is not in the list of hosts',
  reportIsSimulated: 'Simulated nodes have no files of a system and no tools.',
  reportIsGone: 'The report is no longer kept. Collect it again.',
  logsNotRead: 'the command that reads its logs did not end well',
  nodeUnreachable: 'This node is unreachable.',
  stepFailed: (code: number) => `a step failed (exit code ${code})`,
  silentNode: (name: string) => `${name} does not answer`,
  hasNoQuorum: (name: string) => `${name} has no quorum`,
  stillSees: (member: string, name: string) => `${member} still sees ${name}`,
  waited: (missing: string, seconds: number) => `${missing} (waited ${seconds} s)`,

  // Reasons why a cluster cannot be changed.
  hasNoConf: (name: string) => `${name} has no corosync.conf.`,
  lacksTools: (name: string, tools: string) => `${name} lacks ${tools}, which a trial needs there.`,
  noQuorumForTree:
    'The cluster has no quorum, so /etc/pve is read-only. Bring nodes back, or read "Write Configuration When Not Quorate" in the manual of Proxmox VE.',
  noQuorumToChange: 'The cluster has no quorum. Bring nodes back first: a change now could split it.',
  inRingUnreachable: (names: readonly string[]) =>
    `${listed(names)} ${isOrAre(names)} in the ring but unreachable from here. Add every node as a host first: each needs the same file.`,
  emergencyByHand:
    'Without the agent, do this by hand: copy the same corosync.conf into /etc/corosync on every node, compare the copies, and restart Corosync on all of them.',

  // About files in /etc/pve.
  folderTooLarge: (path: string, most: number) =>
    `/etc/pve/${path} has more than ${most} entries, which is too much to show here.`,
  notAPath: 'A part of the path has no name.',
  changeUnclear: (name: string) =>
    `${name} did not say whether the file was changed. Look at the file before you repeat the change.`,

  // Standby.
  nowhereToMigrate: (name: string) =>
    `Pacemaker has no other node for what ${name} runs, and would stop it. Bring another node back first, or put ${name} in standby with Pacemaker's own tools.`,
  pacemakerSilent: (names: string) => `Pacemaker does not answer on ${names}.`,

  // The plan of a change.
  cannotSpeakKnet: (names: string) =>
    `${names} does not support knet, which came with Corosync 3. Keep this file until every node is upgraded, then install it and restart all nodes together.`,
  reloadReadBack:
    'The effects of a reload were measured on Corosync 3 only. Ringmaster checks afterwards what every node runs.',
  rrpWaits: (names: readonly string[]) =>
    `rrp_mode takes effect when Corosync has restarted on ${listed(names)}: Corosync 2 reads it only at its start.`,
  couldNotReturn: (names: string, count: number) =>
    `${names} ${count === 1 ? 'is' : 'are'} not in the ring, and could not return after this change: Corosync ends where its corosync.conf is older than that of the others. Start ${count === 1 ? 'it' : 'them'} first, or remove what never comes back from the cluster.`,
  /** `commands`: null where one of these nodes answers. */
  wouldStrand: (names: readonly string[], commands: string | null) =>
    `${listed(names)} ${isOrAre(names)} not in the ring either, and could not return after this removal: Corosync ends where its corosync.conf is older than that of the others. ${
      commands === null
        ? 'Not all of them are off: bring those that answer back into the ring first.'
        : `Start what is to stay first. If all of them are switched off for good, run this on a node: ${commands}`
    }`,
  bringBack: (name: string) => `Bring ${name} back into the cluster`,
  nothingToCleanUp: (cluster: string) => `The app cleans up only after nodes of Proxmox VE, and ${cluster} has none.`,
  isNotStranded: 'This node is not stranded with an old corosync.conf now. Nothing was changed.',
  compareTrees: (name: string) => `Check that ${name} would not overwrite /etc/pve`,
  giveConf: (name: string, from: string) => `Copy corosync.conf from ${from} to ${name}`,
  oldConfIsKept: (path: string) => `The old file is kept as ${path}.`,
  treeWouldWin: (name: string) =>
    `/etc/pve was changed on ${name} while it was alone, and its copy would replace that of the cluster. Nothing was changed. Save /var/lib/pve-cluster/config.db on both sides, and decide by hand which one stays.`,
  treeVersionUnknown: (name: string, said: string) =>
    `The version of /etc/pve on ${name} cannot be read, so nothing was changed: ${said}`,
  treeIsBehind: (name: string) => `/etc/pve on ${name} does not have the corosync.conf of the cluster`,
  qdeviceByPvecm: (host: string) =>
    `Proxmox VE sets up and removes a QDevice with pvecm, which also takes care of its certificates and its service: run "pvecm qdevice setup ${host}" or "pvecm qdevice remove" on any node.`,
  clusterKeepsName: 'The manual of Proxmox VE says that the name of a cluster cannot be changed later.',
  keepsHostName: (name: string) =>
    `${name} cannot get another name here: Proxmox VE looks for each node by the name of its host.`,
  keepsOldFile: 'is not in the ring and keeps its old file. Install the new one there before Corosync starts on it.',
  rollsBackThroughTree:
    'A rollback goes through /etc/pve, which needs quorum. If the new file costs the quorum, each node restarts Corosync with the old settings, and /etc/pve gets them afterwards.',
  pacemakerStopsResources:
    'Pacemaker restarts with Corosync and stops the resources of the node, unless it is in maintenance mode.',
  haFencesNodes: 'HA is active: Proxmox VE fences (resets) a node 60 s after it lost quorum.',
  haCannotBeDisarmed:
    'This version cannot disarm it (pve-ha-manager 5.1.3 can). Before the change, stop pve-ha-lrm on every node, then pve-ha-crm on every node. Start both afterwards.',
  onlySafeChanges: 'This change keeps the quorum. Changes that may cost it are refused.',
  noNodeFencesItself: 'No node fences itself',
  pacemakerMovesFirst: 'Pacemaker moves the resources away first. That may take up to 30 minutes.',
  pacemakerFencesNodes: (resources: number) =>
    `Pacemaker runs ${resources === 1 ? 'a resource' : `${resources} resources`}, and fences (resets) nodes that leave the ring.`,
  pacemakerStops: (resources: number) =>
    resources === 1
      ? 'Pacemaker runs a resource. Without quorum it stops it.'
      : `Pacemaker runs ${counted(resources, 'resource')}. Without quorum it stops them.`,

  // The steps of a trial.
  armEveryNode: 'Check the file on every node, and start the countdown to the rollback',
  disarmHa: 'Disarm HA until the trial is over',
  disarmPacemaker: 'Put Pacemaker into maintenance mode until the trial is over',
  writeConf: 'Install the new corosync.conf, and keep the old one as corosync.conf.bak',
  loadEverywhere: 'Load the file on every node',
  restartInTurn: 'Restart Corosync on one node after the other',
  restartTogether: 'Restart Corosync on all nodes together',
  readBack: 'Check what every node runs',
  confirmEverywhere: 'Confirm the file on every node',
  returnToOldFile: 'Roll back every node',
  isOnDisk: (name: string) => `${name}: installed`,
  isInTree: (name: string) => `${name}: written to /etc/pve`,
  notInstalledByPmxcfs: (name: string) => `pmxcfs has not installed the file on ${name}`,
  installedByPmxcfs: (name: string) => `${name}: installed by pmxcfs`,
  loadedByPmxcfs: 'pmxcfs has every node load it',
  restarted: (name: string) => `${name}: restarted`,
  backInRing: (name: string) => `${name}: restarted, and back in the ring`,
  runsVersion: (names: string, version: number) => `${names}: version ${version} runs`,

  // The end of a trial.
  trialIsOpen: (version: number, author: string) =>
    `Version ${version} by ${author} is on trial. Confirm it or roll it back first.`,
  planHasChanged: 'The change now needs another method than planned. Review the plan again.',
  confHasChanged: 'corosync.conf has changed since it was planned.',
  trialIsLeft: (name: string) =>
    `${name} has an earlier trial without a rollback timer. Apply starts that timer again, and refuses this change.`,
  nothingOnTrial: 'No file is on trial: it has been confirmed or rolled back already.',
  notYetEverywhere: 'Not every node runs the file yet. Wait until the countdown begins.',
  notEveryNodeTookPart: 'Not every node took part.',
  nodeRolledBack: (name: string, why: string) => `${name} rolled back: ${why}`,
  wouldRollBackAlone: (names: readonly string[]) =>
    `${listed(names)} ${isOrAre(names)} unreachable and would roll back alone. Bring every node back, or roll back.`,
  notEveryNodeConfirmed: (why: string) =>
    `Not every node received the confirmation: ${why}. Such a node rolls back by itself. Apply the file again once every node is reachable.`,
  confStays: (names: readonly string[]) => `The new corosync.conf stays on ${listed(names)}.`,
  haArmedAgain: 'HA is armed again.',
  haNotArmedYet: 'HA is not armed again yet. The nodes go on trying: look at High availability.',
  haStaysArmed: 'HA stays armed. If the rules cut the ring, the nodes roll back before it resets them.',
  notRolledBack: (now: string) => `The rollback is not complete. ${now}`,
  rolledBackBy: (who: string) => `${who} rolled it back.`,
  endedWithoutApp: 'This app did not run when the trial ended.',
  endedUnknown: (name: string) =>
    `This app did not run when the trial ended, and ${name} has neither the old nor the new file now.`,
  haveOldFile: (names: readonly string[]) => `${listed(names)} ${hasOrHave(names)} the old file again.`,
  haveNewFile: (names: readonly string[]) => `${listed(names)} still ${hasOrHave(names)} the new file.`,
  haveAnotherFile: (names: readonly string[]) => `${listed(names)} ${hasOrHave(names)} another file.`,
  areUnreachable: (names: readonly string[]) => `${listed(names)} ${isOrAre(names)} unreachable.`,
  areWithoutQuorum: (names: readonly string[]) => `${listed(names)} ${isOrAre(names)} without quorum.`,

  // The checks before a host joins.
  addressOnEveryLink: 'It has an address on every link',
  canTakeNode: 'The cluster can take another node',
  pausesQuorum: (version: number, name: string) =>
    `The members load version ${version}; nothing restarts. The cluster has no quorum for some seconds, until ${name} is in the ring. Afterwards quorum needs every node: two nodes stop when one of them does.`,
  loadsVersion: (version: number) => `The members load version ${version}; nothing restarts.`,
  restartsForVersion: (version: number) =>
    `The members have to restart Corosync for version ${version}: the cluster has no quorum for a moment.`,
  canBeChanged: (cluster: string) => `${cluster} can be changed`,
  nodesAnswer: (count: number) => `${count} nodes answer; the cluster is quorate.`,
  corosyncInstalled: 'Corosync is installed there',
  installFirst: (name: string, packages: string) =>
    `Install it on ${name} first: apt-get install ${packages} (or dnf, zypper).`,
  versionsThereAndHere: (there: string, here: string) => `${there} there, ${here} in the cluster`,
  releasesApart: (versions: string) => `These releases are incompatible: Corosync ${versions}.`,
  sameCorosync: (version: string) => `Corosync ${version}, as in the cluster.`,
  releasesNear: (versions: string) => `Corosync ${versions}: bring both to the same version soon.`,
  inNoCluster: 'It belongs to no other cluster',
  hasClusterConf: (name: string) =>
    `${name} has the corosync.conf of another cluster. Remove it from that cluster first.`,
  hasNoClusterConf: 'It has no corosync.conf of a cluster.',
  isProxmox: 'It is a node of Proxmox VE',
  needsProxmox: (name: string) => `${name} has no Proxmox VE: install it there first.`,
  holdsNoGuests: 'It has no guests',
  noGuestThere: 'It has neither virtual machines nor containers.',
  hasGuests: (name: string, guests: number) =>
    `${name} has ${guests === 1 ? 'a guest' : `${guests} guests`}. Joining replaces its /etc/pve, and their configuration would be lost. Back them up, remove them, and restore them under free ids after the join.`,
  hasNoQdevice: 'The cluster has no QDevice',
  /** `word`: the same host, quoted for a shell. */
  qdeviceFirst: (host: string, word: string, nodes: number) =>
    `The cluster has a QDevice on ${host}. Proxmox VE wants it removed before a node joins: run "pvecm qdevice remove" on any node while all are on. ${
      nodes % 2 === 0
        ? `Afterwards "pvecm qdevice setup ${word}" sets it up again.`
        : `With ${nodes} nodes pvecm sets up none again: it takes an even number of nodes.`
    }`,
  nameIsFree: 'The cluster has no node of its name',
  nameTaken: (name: string) =>
    `The cluster has a node ${name} already, whose place this host would take. Remove that node first, or install this host under another name.`,
  hasNoOldKey: 'It has no key of another cluster',
  hasOldKey: (name: string) =>
    `${name} has /etc/corosync/authkey, and pvecm refuses such a host. If it has left its old cluster for good, remove that file.`,
  runsNoCorosync: 'Corosync does not run there yet',
  stopCorosyncFirst: (name: string) =>
    `Corosync runs on ${name}, and pvecm refuses such a host. Stop it there: systemctl stop corosync.`,
  linksAreWhole: 'Every member has an address on every link',
  lacksAddressOn: (name: string, link: number) =>
    `${name} has no address on link ${link} in corosync.conf, and pvecm adds no node to such a file. Correct it under Configuration.`,
  linkWithoutSection: (link: number) =>
    `corosync.conf has interface sections, and none for link ${link}: pvecm adds no node to such a file. Correct it under Configuration.`,
  joinsProxmoxOnly: (name: string) => `${name} belongs to Proxmox VE, and joins clusters of Proxmox VE only.`,
  inNoSoftware: 'It belongs to no other software',
  pacemakerInstalled: 'Pacemaker is installed there',
  runsNoResources: (name: string) => `Without Pacemaker ${name} votes and runs no resources.`,
  reachesMembers: 'It reaches the members',
  everyAddressAnswers: (cluster: string) => `Every address of ${cluster} answers.`,
  nobodyAt: (address: string, name = '') =>
    `Nothing answers at ${address}${name === '' ? '' : `, the address of ${name}`}.`,
  otherHostAt: (address: string, name: string) =>
    `Another host answers at ${address}: it does not have the SSH host key of ${name}. Correct the address, or the host that uses it too.`,
  refusesSsh: (address: string, name = '') =>
    `A host answers at ${address}${name === '' ? '' : `, the address of ${name},`} and refuses SSH.`,
  pvecmLogsIn: 'pvecm can log in at a member',
  mayLogIn: (name: string, member: string) => `root of ${name} can log in at ${member}.`,
  mayNotLogIn: (name: string, member: string, word: string) =>
    `root of ${name} cannot log in at ${member} with a key. Add its public key to authorized_keys there, or run "pvecm add ${word}" on its console, which asks for the password.`,
  otherKeyKnown: (name: string, member: string) =>
    `${name} knows another SSH host key for ${member}: another host answers at this address, or it was installed anew. Compare the keys, then run on ${name}: ssh-keygen -R ${member}.`,
  cannotBePlanned: 'The change of corosync.conf cannot be planned.',

  // The steps of a join.
  startNewcomer: (name: string) => `Copy corosync.conf and the key to ${name}, and start Corosync there`,
  confWithoutKey: 'corosync.conf is there; the cluster has no key',
  confAndKey: 'corosync.conf and the key are there',
  rollBackNewcomer: (name: string) => `Stop Corosync on ${name} and restore its files`,
  newcomerRestored: (name: string) => `${name} has its own files again, and Corosync is stopped there.`,
  newcomerNotRestored: (name: string, why: string) =>
    `The files of ${name} were not restored (${why}). Stop Corosync there by hand.`,
  trustHostKey: (name: string, member: string) => `Add the host key of ${member} to known_hosts on ${name}`,
  pvecmRefuses: (why: string) => `pvecm refuses: ${why}`,
  proxmoxAdds: (name: string) => `Add ${name} with pvecm`,
  listedButAbsent: (name: string, why: string, command: string) =>
    `pvecm has added ${name}, but it does not take part: ${why}. Look at "journalctl -u corosync -u pve-cluster" there. To take it out again, make sure that it is switched off, and run on a member: ${command}`,
  checkPacemakerOn: (name: string) => `Check that Pacemaker uses ${name}`,
  notInPacemaker: (name: string) => `Pacemaker does not list ${name} as online`,
  joinedWithoutPacemaker: (name: string, why: string) =>
    `${name} has joined the ring, but ${why}. Look at "journalctl -u pacemaker" there.`,
  notListedInTree: (name: string) => `/etc/pve/corosync.conf does not list ${name}`,

  // The removal of a node.
  onlyNodeLeft: (name: string) => `${name} is the only node that answers: the cluster cannot be changed without it.`,
  wouldLoseQuorum: (name: string, quorum: number) =>
    `Without ${name} the cluster would lose quorum: ${quorum} votes are needed. Bring other nodes back first.`,
  stopCorosync: (name: string) => `Stop Corosync on ${name}`,
  stopByHandFirst: (name: string) => `${name} is in the ring but unreachable. Stop Corosync there by hand first.`,
  mustNotStartAgain: 'not in the ring; never start Corosync there again with its old file',
  stoppedWithoutQuorum: 'stopped; there is no quorum until the others run the new file',
  waitUntilGone: (name: string) => `Wait until the others no longer see ${name}`,
  pacemakerForgets: (name: string) => `Remove ${name} from Pacemaker`,
  staysAsLost: (command: string, why: string) =>
    `Pacemaker still lists it as lost (${why}). Make sure that Pacemaker no longer runs there, and run on another node: ${command}`,
  putFilesAside: (name: string) => `Rename the cluster’s files on ${name}`,
  removeFilesByHand: (name: string) => `${name} is unreachable: remove /etc/corosync/corosync.conf and authkey there`,
  endInRemoved: 'their names end in .removed',
  startCorosyncAgain: (name: string) => `Start Corosync on ${name} again`,
  startedAgain: (name: string) => `Corosync runs on ${name} again.`,
  startByHand: (name: string) => `Corosync is stopped on ${name}: start it there by hand.`,
  powerOffFirst: (name: string) =>
    `First migrate the guests of ${name} away, power it off, and make sure that it never starts again as it is: Proxmox VE removes only nodes that are off.`,
  runsOutsideRing: (name: string) =>
    `${name} is not in the ring, but it answers over SSH: it is not off. Power it off, and make sure that it never starts again as it is.`,
  qdeviceBeforeRemoval: (host: string, name: string, word: string) =>
    `The cluster has a QDevice on ${host}, which Proxmox VE wants removed first, while all nodes are on. Start ${name}, run "pvecm qdevice remove", power ${name} off, and remove it then. If ${name} is off and can never start again, run "pvecm delnode ${word}" on another node, and "pvecm qdevice remove" after it.`,
  guestsStayBehind: (name: string, guests: readonly string[]) =>
    `The configuration of ${guests.length === 1 ? 'guest' : 'guests'} ${listed(guests)} stays in /etc/pve/nodes/${name}. After the removal, Topology says which guest another node can take, and how.`,
  wasOffAlready: (name: string) => `${name} was off already`,
  proxmoxRemoves: (name: string) => `Remove ${name} with pvecm`,
  checkNotListed: (name: string) => `Check that the cluster no longer lists ${name}`,
  treeUnread: (name: string) => `/etc/pve/corosync.conf cannot be read on ${name}`,
  notLoadedOn: (name: string) => `Corosync on ${name} does not run the new corosync.conf`,
  stillLists: (name: string) => `the cluster still lists ${name}`,
} as const;
