/** The texts for the state of Proxmox VE or Pacemaker: about a guest, about HA, and about a request to them. */

const list = (names: readonly string[]): string => names.join(', ');

export const results = {
  noMemberTells: (reasons: string) => `No node gives an answer. ${reasons}`,
  resultUnknown: (why: string) => `The request was made, and its result is unknown. ${why}`,
  resultNotSeen: (state: string, seconds: number) =>
    `No result after ${seconds < 120 ? `${seconds} s` : `${seconds / 60} minutes`}. ${state} It may still come.`,
  waitForGuest: (vmid: number) => `Wait until the cluster shows the result for guest ${vmid}`,
  waitForHa: 'Wait until HA shows the result',
  proxmoxShows: (state: string, node: string) => `Proxmox VE shows it as ${state} on ${node}.`,
  stillExpects: (node: string, votes: number) =>
    `Corosync on ${node} expects ${votes} ${votes === 1 ? 'vote' : 'votes'}.`,
  taskFailed: (node: string, why: string) => `Its task on ${node} failed: ${why}`,

  guestLastKnown: (node: string, status: string) =>
    `${node} does not answer.${status === 'unknown' ? '' : ` Last known: ${status}.`}`,
  guestUnreported: (node: string, status: string) =>
    status === 'unknown' ? `${node} does not report it: see pvestatd there.` : `${node} reports "${status}".`,
  guestIoError: 'I/O error: its storage is full or does not answer.',
  guestHalted: (status: string) => `QEMU has halted it: ${status}.`,

  noHaRuns: 'High availability runs on no node that can be reached.',
  haQueued: 'Queued: HA has not taken up the request yet.',
  haNotInMaintenanceModeYet: 'HA is not in maintenance mode yet.',
  haStillInMaintenanceMode: 'HA is still in maintenance mode.',
  haInMaintenanceMode: 'HA is in maintenance mode, and would not carry this out. End that mode first.',
  haStartsOn: (node: string) => `HA starts it on ${node}.`,
  haStarts: (names: readonly string[]) => `HA starts ${list(names)}.`,
  haStopsOn: (node: string) => `HA stops it on ${node}.`,
  haMigratesFrom: (node: string) => `HA migrates it from ${node}.`,
  haLeftItOn: (node: string) => `It is on ${node}: the migration failed, or HA has undone it.`,
  haFences: (node: string) => `${node} has failed. HA waits until it is fenced.`,
  haRecovers: 'Its node has failed. HA looks for another one.',
  haGaveUp: (sid: string) =>
    `HA has given up on it. Fix the cause, then clear the error with "ha-manager set ${sid} --state disabled".`,
  haHasNoGuest: 'No guest has this number.',
  haSilentOn: (node: string) => `HA does not answer on ${node}.`,

  haRuleName: (id: string, isGroup: boolean) => `The HA ${isGroup ? 'group' : 'rule'} "${id}"`,
  haRuleOrigin: (id: string, isGroup: boolean) => `${isGroup ? 'Group' : 'Rule'} "${id}"`,
  haRuleDisabled: 'it is disabled',
  withPriority: (node: string, priority: number) => `${node} (priority ${priority})`,
  haAllowsOnly: (rule: string, nodes: readonly string[]) => `${rule} allows it on ${list(nodes)} only.`,
  haKeepsApart: (rule: string, other: string, node: string) =>
    `${rule} keeps it apart from ${other}, which is on ${node}.`,
  haMigratesBack: (rule: string, nodes: readonly string[]) =>
    `${rule} prefers ${list(nodes)}, and HA would migrate it back there. Change that, or turn off its failback.`,
  haTargetInStandby: (node: string) => `${node} is in standby, and HA migrates nothing there.`,
  haTargetOffline: (node: string) => `HA does not answer on ${node}, and migrates nothing there.`,

  beginStandby: (node: string) => `Put ${node} in standby`,
  endStandby: (node: string) => `End the standby of ${node}`,
  standbyBegun: (node: string) => `HA runs nothing on ${node} any more.`,
  standbyEnded: (node: string) => `HA no longer keeps resources away from ${node}.`,
  standbyStands: (why: string, node: string) => `${why} ${node} stays in standby until you end it.`,
  haMigratesAway: (names: readonly string[], node: string) => `HA migrates ${list(names)} away from ${node}.`,
  stillRunOn: (names: readonly string[], node: string) => `HA has not migrated ${list(names)} away from ${node}.`,
  noOtherNodeFor: (names: readonly string[], node: string) =>
    `${node} still runs ${list(names)}: HA has no other node that its rules allow.`,
  pacemakerLeavesAlone: (names: readonly string[], node: string) =>
    `${node} still runs ${list(names)}, which Pacemaker does not manage, or cannot stop.`,
  runNowhere: (names: readonly string[]) => `No other node has started ${list(names)}.`,

  isLocked: (lock: string) => `It is locked: ${lock}.`,
  usesDevices: (devices: readonly string[]) => `It uses ${list(devices)} of its node.`,
  treeHangs: 'requests to /etc/pve get no answer: see "journalctl -u pve-cluster"',
} as const;
