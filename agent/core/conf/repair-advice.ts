/** The manual procedures that findings and refusals name beside the app's repair, for clusters without our agent. */

export const USE_REPAIR = 'Use the repair in the Health panel of the app.';
/** For refusals, which cannot tell whether a node may simply be started. While quorum is forced, it may not. */
export const SEE_HEALTH = 'The Health panel says how offline nodes can return.';
/** The same for the refusals of our agent, which are also read without the app. */
export const SEE_STATUS = 'Before an offline node returns, run "pvecm status": it warns if that is unsafe.';

/** pmxcfs installs the file in /etc/pve at its own start, unless the local one has a higher config_version. */
export const REPLACE_CONF_ON_PROXMOX =
  'install one corrected file with a higher config_version as /etc/corosync/corosync.conf on every node, and run "systemctl restart corosync" on all of them. When quorum is back, copy that file to /etc/pve/corosync.conf on one node. Otherwise pmxcfs can restore the old file at the next boot.';

/** A reload cannot change the address of an existing link, so the other nodes keep the old one until they restart. */
// shellcheck skip: This is the second half of a sentence.
export const CHANGE_ADDRESS_ON_PROXMOX =
  'if HA is in use, disarm it first. Correct /etc/pve/corosync.conf on a node with quorum and raise its config_version. Copy the file to /etc/corosync/corosync.conf on the moved node. Run "systemctl restart corosync" on that node, and then on every other node.';

export const describeQuorumRecovery = (hasPvecm: boolean): string =>
  `Bring the offline nodes back, or use the repair in the Health panel of the app. If you are sure that they are powered off, you can restore quorum with "${hasPvecm ? 'pvecm expected' : 'corosync-quorumtool -e'} VOTES", where VOTES is the total of the online nodes' votes.`;
