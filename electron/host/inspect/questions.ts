/** The questions for a host without an agent: files, Corosync's own tools, versions. Nothing on it is changed. Pure. */
import {
  ADDRESSES_AND_SERVICE_IPS,
  hangScript,
  KEY_DIGEST,
  LOAD_COUNTERS,
} from '../../../agent/health/readers/machine-questions.ts';
import { HA_COMMANDS_SHELL, haNodeShell } from '../../../agent/health/readers/proxmox-ha.ts';
import { READ_STATS } from '../../../agent/health/readers/read-cmap.ts';
import { SBD_SHELL } from '../../../agent/pacemaker/fencing/sbd.ts';
import { TRIAL_DIRECTORY } from '../node-scripts/scripts.ts';
import { TOOL_SIGNS } from './cluster-tool.ts';
import { CIB_STANDBY } from './read-standby.ts';
import type { Question } from '../../../agent/health/readers/sections.ts';

/** Corosync's own file, and the one that Proxmox VE keeps the same on all nodes. */
export const LOCAL_CONF = '/etc/corosync/corosync.conf';
export const TREE_CONF = '/etc/pve/corosync.conf';

const PACKAGES = 'corosync pacemaker pcs crmsh libknet1 pve-cluster pve-ha-manager pve-manager';

export const RUNNING: Question = {
  name: 'running',
  command: 'for one in corosync pacemakerd pmxcfs pcsd; do pidof -s $one >/dev/null && echo $one; done; exit 0',
};

/** Facts that may change at any moment. */
export const BRIEF: readonly Question[] = [
  { name: 'now', command: 'date +%s; cat /proc/uptime' },
  { name: 'load', command: LOAD_COUNTERS },
  { name: 'conf', command: `cat ${LOCAL_CONF} 2>/dev/null` },
  // The mount of a pmxcfs that has died, or hangs, must not hold up the rest: each question has its own time.
  { name: 'tree-conf', command: `cat ${TREE_CONF} 2>/dev/null` },
  { name: 'tree-mount', command: "grep -m 1 ' /etc/pve fuse' /proc/mounts" },
  { name: 'tree-hangs', command: hangScript('/etc/pve') },
  RUNNING,
  { name: 'addresses', command: ADDRESSES_AND_SERVICE_IPS },
  { name: 'key', command: KEY_DIGEST },
  { name: 'runs-for', command: 'ps -o etimes= -C corosync' },
  { name: 'cmap', command: 'corosync-cmapctl' },
  { name: 'stats', command: READ_STATS },
  { name: 'objects', command: 'corosync-objctl' },
  { name: 'quorum', command: 'corosync-quorumtool -s' },
  { name: 'links', command: 'corosync-cfgtool -s' },
  // Before the manager's status, so that a command which is processed in between shows in one of them.
  { name: 'ha-commands', command: HA_COMMANDS_SHELL },
  {
    name: 'standby',
    // One read: the manager replaces the file every round, and a second read could return the tail of the new one.
    command: `if [ -d /etc/pve/ha ]; then dd if=/etc/pve/ha/manager_status bs=1M count=1 2>/dev/null || :; else pidof -s pacemakerd >/dev/null && { ${CIB_STANDBY}; }; fi`,
  },
  { name: 'ha-node', command: haNodeShell(TRIAL_DIRECTORY) },
  {
    name: 'ha-activity',
    command: 'pidof -s pacemakerd >/dev/null && cibadmin --query --xpath //lrm_rsc_op 2>/dev/null | cksum',
  },
  { name: 'ha-resources', command: "grep -q '<primitive ' /var/lib/pacemaker/cib/cib.xml 2>/dev/null && echo yes" },
  {
    name: 'cib-nodes',
    // A node that has left its cluster may still have the CIB, but has neither corosync.conf nor the authkey.
    command: `[ ! -s ${LOCAL_CONF} ] && { [ -e ${LOCAL_CONF} ] || [ -e /etc/corosync/authkey ]; } && grep -e '<node ' -e 'name="cluster-name"' /var/lib/pacemaker/cib/cib.xml`,
  },
  { name: 'sbd', command: SBD_SHELL },
  {
    name: 'trial',
    command: `cd ${TRIAL_DIRECTORY} 2>/dev/null && cat meta.json && echo && cat deadline phase && { cat decided 2>/dev/null || echo open; } && for name in why due incomplete; do sed "s/^/$name /" "$name" 2>/dev/null || :; done && { cat outcome 2>/dev/null || :; }`,
  },
];

/** Facts that change with an installation or a boot. */
export const WHOLE: readonly Question[] = [
  ...BRIEF,
  { name: 'hostname', command: 'uname -n' },
  { name: 'os', command: '. /etc/os-release 2>/dev/null; printf %s "${PRETTY_NAME:-$(uname -sr)}"' },
  { name: 'corosync-version', command: 'corosync -v' },
  { name: 'pve-version', command: 'pveversion' },
  {
    name: 'packages',
    command: `{ dpkg-query -W -f='\${Package} \${Version} \${Status}\\n' ${PACKAGES} 2>/dev/null; rpm -q --qf '%{NAME} %{VERSION}-%{RELEASE} installed\\n' ${PACKAGES} 2>/dev/null; } | grep ' installed$'; exit 0`,
  },
  {
    name: 'units',
    command:
      '[ -d /run/systemd/system ] && systemctl show -p Id,LoadState,ActiveState,UnitFileState corosync.service pacemaker.service pve-cluster.service pcsd.service',
  },
  { name: 'tool-signs', command: TOOL_SIGNS },
  {
    name: 'trial-tools',
    command: 'for one in setsid sha256sum corosync-cfgtool; do command -v $one >/dev/null || echo $one; done; exit 0',
  },
];
