/** The events on a node that are known to cut it off, hold it up or end it, each with its words and its remedy. */
import type { IncidentCause } from '../incident.ts';

export interface Known {
  /** The kind of episode that it can explain. */
  readonly explains: 'cut' | 'stall' | 'reset' | 'stop' | 'nothing';
  /** A `proof` shows the cause of an incident. A `lead` only happened at the same time, perhaps by chance. */
  readonly weight: 'proof' | 'lead';
  readonly causes: readonly IncidentCause[];
  /** For how long before an episode it counts. */
  readonly withinMs: number;
  /** A clause. That of a lead follows a comma, unless it stands alone. */
  text(detail: string, isAlone: boolean): string;
  remedy(detail: string): string;
}

const known = (
  explains: Known['explains'],
  weight: Known['weight'],
  causes: Known['causes'],
  seconds: number,
  text: Known['text'],
  remedy: Known['remedy'] | string,
): Known => ({
  explains,
  weight,
  causes,
  withinMs: seconds * 1000,
  text,
  remedy: typeof remedy === 'string' ? () => remedy : remedy,
});

const joined =
  (conjunction: string, clause: (detail: string) => string): Known['text'] =>
  (detail, isAlone) =>
    isAlone ? clause(detail) : `${conjunction} ${clause(detail)}`;

export const VIRTUAL_REMEDY =
  'Check the node’s hypervisor for a snapshot, backup or migration at that time. Take snapshots without memory, and reserve CPU time for the node.';

/** Each of these is an incident by itself. */
export const DECISIVE_TRIGGERS = {
  'card-hang': known(
    'cut',
    'proof',
    ['link-down', 'card-hang'],
    5,
    (card) => `its NIC ${card} hung`,
    (card) =>
      `Disable offloading on that NIC (the known workaround for Intel’s e1000e): run "ethtool -K ${card} tso off gso off gro off", and add the command to the NIC’s configuration as a post-up line. If the hang recurs, change the NIC’s driver or firmware.`,
  ),
  'bond-empty': known(
    'cut',
    'proof',
    ['link-down', 'bond'],
    5,
    (bond) => `its bond ${bond} had no working NIC left`,
    'Check the switches that the bond’s NICs are connected to. NICs that fail together usually share a switch or a power supply.',
  ),
  overheated: known(
    'reset',
    'proof',
    ['hardware'],
    120,
    () => 'it overheated',
    'Check the node’s fans and the room cooling.',
  ),
  'machine-check': known(
    'reset',
    'lead',
    ['hardware'],
    120,
    joined('and', () => 'its kernel reported a hardware error'),
    'Read the error with rasdaemon or in the BMC, and test the memory. Update the microcode and the firmware.',
  ),
  'pacemaker-died': known(
    'reset',
    'lead',
    ['crash'],
    60,
    joined('after', (how) => `its ${how}`),
    'Look for a core dump with coredumpctl, and check whether the node ran short of memory or CPU time. Install the latest version of Pacemaker.',
  ),
  'ha-died': known(
    'reset',
    'lead',
    ['crash'],
    60,
    joined('after', (how) => `its ${how}`),
    'The watchdog resets a node whose active HA service is killed. Stop these services only with "systemctl stop", and check whether memory had run out.',
  ),
  'no-watchdog': known(
    'nothing',
    'lead',
    ['bad-config'],
    0,
    (error) => `HA could not open its watchdog (${error})`,
    'Load the node’s watchdog driver or softdog. Check that no other program holds /dev/watchdog open, as systemd does with RuntimeWatchdogSec.',
  ),
  'start-dropped': known(
    'nothing',
    'lead',
    ['bad-config'],
    0,
    (unit) => `systemd did not start ${unit}, because of an ordering cycle between units`,
    (unit) =>
      `Run "systemctl start ${unit}". Then find the cycle with "journalctl -b -g 'ordering cycle'", and remove the After= or Before= line that causes it, or it can recur at any boot.`,
  ),
  'reload-refused': known(
    'nothing',
    'lead',
    ['bad-config'],
    0,
    (why) => `Corosync refused to reload corosync.conf (${why}), and kept running with its former settings`,
    'Correct the file before Corosync restarts, because it may not start with it. Use the repair in the Health panel of the app if the file is still invalid.',
  ),
  'address-not-reloaded': known(
    'nothing',
    'lead',
    ['bad-config'],
    0,
    (link) =>
      `a reload did not change an address of link ${link}, so corosync.conf differs from the running configuration`,
    'Corosync cannot change the address of a link while it runs, and the next restart uses the file. Use the repair in the Health panel of the app to undo the edit or to complete it.',
  ),
  'fence-device': known(
    'nothing',
    'lead',
    ['fence-failed'],
    0,
    (error) => `a fence device failed (${error})`,
    'Check the address, password and timeout of that device, and run its agent manually with the status action. Resources remain blocked when fencing fails.',
  ),
  'witness-certificate': known(
    'nothing',
    'lead',
    ['witness'],
    0,
    () => 'it refused the QDevice certificate',
    'Check the clocks on both hosts, and set up the QDevice again to renew the certificates.',
  ),
};

const misconfigured = (text: Known['text'], remedy: Known['remedy'] | string): Known =>
  known('nothing', 'lead', ['bad-config'], 0, text, remedy);

/** Each of these needs its own remedy, so it is an incident even during another one. */
export const STANDALONE_TRIGGERS = {
  'no-fence-device': misconfigured(
    () => 'fencing was enabled but no fence device was configured, so Pacemaker started no resources',
    'Add a fence device for every node, with "pcs stonith create" or "crm configure primitive", or set up sbd. Disable fencing only on a test cluster without shared data.',
  ),
  'no-quorum-provider': misconfigured(
    () => 'Corosync had no quorum provider, which Pacemaker needs',
    'Add the section "quorum" with "provider: corosync_votequorum" to corosync.conf on all nodes, and restart Corosync. Repair in the app can do that.',
  ),
  'short-watchdog-timeout': misconfigured(
    (timeout) => `Pacemaker refused its watchdog timeout of ${timeout}, which is shorter than that of sbd`,
    'Set the cluster property that the log line names to twice SBD_WATCHDOG_TIMEOUT, and start Pacemaker again.',
  ),
  'database-missing': known(
    'nothing',
    'lead',
    ['disk'],
    0,
    () => 'config.db was missing, so /etc/pve had to be fetched from the other nodes',
    'Find out what deleted the file. If no node has the files of /etc/pve any more, list the backups with "pmxcfs restore --list".',
  ),
  'conf-restored': known(
    'nothing',
    'lead',
    ['bad-config'],
    0,
    (why) => `corosync.conf could not be used (${why}), so the agent restored the last version that had worked`,
    'Find out who changed the file on that node. Change corosync.conf with the app or with "pvecm conf apply", which test it first.',
  ),
  'active-twice': known(
    'nothing',
    'lead',
    ['resource-failure'],
    0,
    (resource) => `Pacemaker found that ${resource} might be running on several nodes at once`,
    'Check the data of that resource. Make sure that fencing is enabled, and that nothing but Pacemaker starts the service.',
  ),
  'drbd-split-brain': known(
    'nothing',
    'lead',
    ['resource-failure'],
    0,
    () => 'DRBD detected a split brain and disconnected, because both nodes had changed their copy of the data',
    'Decide which copy to keep, and follow "Manual split brain recovery" in the DRBD guide. Then set up fencing for Pacemaker and for DRBD.',
  ),
  'no-sbd-disk': known(
    'nothing',
    'lead',
    ['disk'],
    0,
    (device) => `sbd could not open its disk ${device}`,
    'Check that the disk is connected before sbd starts (iSCSI, multipath), and that SBD_DEVICE names it. Pacemaker does not start without sbd.',
  ),
  'sbd-slot': known(
    'nothing',
    'lead',
    ['fenced'],
    0,
    () => 'sbd refused to start, because the node had been fenced and SBD_STARTMODE is "clean"',
    'Find out why the node was fenced. Then clear its slot with "sbd -d DEVICE message LOCAL clear", and start the cluster services.',
  ),
};

/** Each of these is an incident unless the log shows that nothing followed. */
export const LESSER_TRIGGERS = {
  'address-lost': known(
    'cut',
    'proof',
    ['link-down', 'address'],
    5,
    (card) => `its NIC ${card} lost its DHCP lease`,
    'Use static addresses on the cluster network.',
  ),
  'cannot-send': known(
    'cut',
    'lead',
    ['firewall'],
    5,
    joined('while', (error) => `Corosync could not send (${error})`),
    (error) =>
      error.includes('permitted')
        ? 'The node’s own firewall blocks these packets: allow outbound UDP ports 5405 to 5412.'
        : 'Check the address and the route of the cluster NIC.',
  ),
  'bond-no-partner': known(
    'cut',
    'lead',
    ['bond'],
    60,
    joined('while', (bond) => `the node’s bond ${bond} received no LACP replies from the switch`),
    'Check the port channel on the switch, and set bond-lacp-rate fast on both sides: the slow rate needs 90 s to notice a failure.',
  ),
  loop: known(
    'cut',
    'lead',
    ['loop'],
    30,
    joined('while', (card) => `it received its own packets on ${card}, which indicates a network loop`),
    'Look for a loop between the switches, or a bond whose switch ports are not in a port channel.',
  ),
  'conntrack-full': known(
    'cut',
    'lead',
    ['firewall'],
    30,
    joined('while', () => 'its connection tracking table was full and packets were being dropped'),
    'Raise net.netfilter.nf_conntrack_max, and find out what is opening so many connections.',
  ),
  'firewall-drop': known(
    'cut',
    'lead',
    ['firewall'],
    10,
    joined('while', (from) => `its firewall dropped cluster packets from ${from}`),
    'Allow UDP ports 5405 to 5412 between all nodes.',
  ),
  'unknown-sender': known(
    'cut',
    'lead',
    ['address'],
    10,
    joined(
      'while',
      (from) =>
        `the node was rejecting packets from ${from}, an address that its corosync.conf does not list for that link`,
    ),
    'Compare corosync.conf on all nodes, and check which source address the sender uses.',
  ),
  'high-load': known(
    'stall',
    'lead',
    [],
    60,
    (load, isAlone) => `${isAlone ? 'it ran ' : ''}under a load of ${load}`,
    'Find the source of that load with sar or atop.',
  ),
  'storage-away': known(
    'stall',
    'lead',
    [],
    120,
    joined('while', (server) => `the NFS server ${server} was not responding`),
    'Check the NFS server and its network connection.',
  ),
  'slow-ha-loop': known(
    'reset',
    'lead',
    [],
    120,
    joined('after', (seconds) => `one cycle of its HA service took ${seconds} s`),
    'The watchdog expires if one iteration of the HA service’s main loop takes 60 s. Slow writes to /etc/pve or a slow system disk can delay the loop.',
  ),
  'waits-for-all': known(
    'nothing',
    'lead',
    [],
    0,
    () => 'it could not gain quorum until all nodes had been online at the same time (wait_for_all)',
    'Start the other nodes. With two_node, the cluster waits for both nodes after every cluster start; a QDevice avoids that.',
  ),
  'paths-lost': known(
    'stall',
    'lead',
    ['disk'],
    120,
    joined('while', (device) => `all storage paths to ${device} were down`),
    'Check the storage and its network. The sbd and resource timeouts must be longer than a multipath failover takes.',
  ),
  loopback: known(
    'cut',
    'lead',
    ['address'],
    10,
    joined('while', () => 'Corosync was using the loopback address after losing its own address'),
    'Restart Corosync after the address is restored on the NIC. Do not test a cluster with ifdown; block its ports instead.',
  ),
  'no-quorum': known(
    'nothing',
    'lead',
    [],
    0,
    () => 'Pacemaker had no quorum, so it neither fenced nor started resources',
    'Compare the expected votes in corosync-quorumtool with the number of running nodes. A former node may still be listed in corosync.conf.',
  ),
  'started-twice': known(
    'nothing',
    'lead',
    [],
    0,
    () => 'a second Corosync instance was started, and exited because one was already running',
    'Make sure that only one service or script starts Corosync.',
  ),
  'witness-dropped': known(
    'nothing',
    'lead',
    ['witness'],
    0,
    (client) => `its QDevice server disconnected the unresponsive client ${client}`,
    'Check corosync-qdevice on that node, and its connection to TCP port 5403 on the QDevice host.',
  ),
};

/** The others count only beside an incident. */
export const TRIGGERS = {
  ...DECISIVE_TRIGGERS,
  ...STANDALONE_TRIGGERS,
  ...LESSER_TRIGGERS,
  'network-restart': known(
    'cut',
    'proof',
    ['link-down', 'network-restart'],
    15,
    () => 'its network was restarted',
    'Put a node into maintenance before you restart its network, so that it is not fenced.',
  ),
  'bond-failover': known(
    'cut',
    'lead',
    ['bond'],
    10,
    (bond) => `just as its bond ${bond} failed over to another NIC`,
    'A bond failover can take longer than the token timeout. Set bond-miimon 100, and use separate cluster links instead of a bond.',
  ),
  'address-twice': known(
    'cut',
    'lead',
    ['address'],
    60,
    joined('while', (address) => `another host was using the node’s address ${address}`),
    'Find the other host that is using the node’s address.',
  ),
  'firewall-loaded': known(
    'cut',
    'lead',
    ['firewall'],
    20,
    (name) => `just after ${name} had started`,
    (name) =>
      `First check that the rules of ${name} allow UDP ports 5405 to 5412 between all nodes, in both directions.`,
  ),
  suspended: known(
    'stall',
    'proof',
    ['stall', 'paused-machine'],
    30,
    () => 'it was suspended',
    'Disable sleep on the node: systemctl mask sleep.target suspend.target.',
  ),
  'machine-paused': known(
    'stall',
    'lead',
    ['paused-machine'],
    5,
    joined('and', () => 'the kernel also stalled, so the whole machine was paused'),
    VIRTUAL_REMEDY,
  ),
  'power-key': known(
    'stop',
    'lead',
    [],
    600,
    joined('after', () => 'its power button was pressed'),
    'A hypervisor, a BMC or a fence agent can also trigger a power button event. On a node with a fence device, set HandlePowerKey=ignore in logind.conf.',
  ),
  'package-upgrade': known(
    'stop',
    'lead',
    [],
    600,
    () => 'during an automatic package upgrade',
    'Exclude the cluster packages from automatic upgrades.',
  ),
};

export type Trigger = keyof typeof TRIGGERS;
