/** The messages of the kernel, of systemd, and of the programs that set the clock or watch network cards. */
import { refusalOf } from './corosync.ts';
import type { Trigger } from './known-triggers.ts';
import { PACEMAKER_DAEMON } from './pacemaker.ts';
import { firstSign, mark, trigger, type Daemon, type Pattern, type Sign } from './sign.ts';

/** The cards of guests and containers come and go with them. */
const GUEST_CARD = /^(?:tap|veth|fwbr|fwpr|fwln|vnet|virbr|docker|br-|cali|lxc|tun|wl|usb|idrac|lo$)/;

const card = (name: string, state: string): Sign | null =>
  GUEST_CARD.test(name) ? null : { kind: 'card', name, isUp: /up|gained|becomes ready/i.test(state) };

const ofCard =
  (name: Trigger) =>
  (cardName: string): Sign | null =>
    GUEST_CARD.test(cardName) ? null : trigger(name)(cardName);

/** The name of a process, or of a unit. */
function daemonOf(name: string): Daemon | null {
  if (/^(?:corosync|ringmaster-engine)(?:\.service)?$|^Corosync Cluster Engine/.test(name)) return 'engine';
  return /^(?:pmxcfs|cfs_loop|pve-cluster|ringmaster-pmxcfs)(?:\.service)?$|^The Proxmox VE cluster filesystem/.test(
    name,
  )
    ? 'pmxcfs'
    : null;
}

const ofDaemon =
  (make: (daemon: Daemon, detail: string) => Sign | null) =>
  (name: string, detail = ''): Sign | null => {
    const daemon = daemonOf(name);
    return daemon === null ? null : make(daemon, detail);
  };

const killed = (process: string): Sign => ({ kind: 'out-of-memory', daemon: daemonOf(process), process });

const KERNEL_WORDS =
  /[Ll]ink|LINK|Linux version|Kill|oom-kill|segfault|traps:|panic|Oops|BUG|lockup|LOCKUP|stall|blocked|\[#\d|reset reason|timed out|shut down|[Ee]rror|read-only|Aborting|suspended|[Ww]atchdog|WATCHDOG|softdog|Hang|Split-Brain|active interface|entered disabled|[Cc]arrier|Shutting down|exception Emask|bond|own address|table full|uplicate address|hrtimer|PM: |Hypervisor|emperature|HARDWARE PROT|not responding|[Rr]eset adapter|[Tt][Xx].?(?:timeout|hang)/;

/** The patterns below are tried only on the lines that pass this test: a firewall or the audit may log a million others. */
export const mayBeKernelSign = (message: string): boolean =>
  message.includes(' SRC=')
    ? message.includes('DPT=54')
    : !message.includes('audit: type=') && KERNEL_WORDS.test(message);

/** A pattern that begins with a name begins at a word. Otherwise it would be tried again at each letter of each word. */
export const KERNEL: readonly Pattern[] = [
  [/^Linux version \d/, { kind: 'boot' }],
  // mm/oom_kill.c
  [
    /^Out of memory: Kill(?:ed)? process \d+ \(([^)]+)\)/,
    (name) => (daemonOf(name) === null ? { kind: 'no-memory' } : killed(name)),
  ],
  [/Killed process \d+ \(([^)]+)\)/, killed],
  [/^oom-kill:.*,task=([^,]+),/, killed],
  [
    /^(?:traps: )?([\w-]+)\[\d+\]:? (?:segfault|general protection|trap )/,
    ofDaemon((daemon) => ({ kind: 'died', daemon, how: 'had a segmentation fault' })),
  ],
  [
    new RegExp(`^(?:traps: )?(${PACEMAKER_DAEMON})\\[\\d+\\]:? (?:segfault|general protection)`),
    (daemon) => trigger('pacemaker-died')(`${daemon} had crashed`),
  ],
  // drivers/watchdog/softdog.c and drivers/char/ipmi/ipmi_watchdog.c. Both can be set to panic in place of a reset.
  [
    /softdog: Initiating (?:system reboot|panic)|Software Watchdog Timer expired|Kernel panic.* Watchdog pre-timeout/,
    { kind: 'watchdog', state: 'expired' },
  ],
  // Each oops has its number in brackets (arch/x86/kernel/dumpstack.c).
  [
    /Kernel panic|^Oops: |: [\da-f]{4} \[#\d+\]|^kernel BUG at|^BUG: (?:kernel NULL pointer|unable to handle)/,
    { kind: 'panic' },
  ],
  // kernel/watchdog.c, kernel/rcu/tree_stall.h and kernel/hung_task.c
  [/soft lockup|hard LOCKUP|rcu.* detected (?:expedited )?stalls?|self-detected stall/, { kind: 'hung', task: null }],
  [/task (.+):\d+ blocked(?: [\w/ ]+)? for more than/, (task) => ({ kind: 'hung', task })],
  // AMD's processors keep the reason of the last reset (arch/x86/kernel/cpu/amd.c).
  [/Previous system reset reason .*watchdog timer expired/, { kind: 'watchdog', state: 'caused-boot' }],
  [/Previous system reset reason .*(?:uncorrected|parity) error/, trigger('machine-check')],
  // drivers/block/drbd/drbd_receiver.c
  [/Split-Brain detected but unresolved/, trigger('drbd-split-brain')],
  [/^Hypervisor detected/, mark('virtual')],
  // kernel/time/hrtimer.c and clocksource.c
  [/hrtimer: interrupt took \d{9,} ns|Long readout interval, skipping watchdog check/, trigger('machine-paused')],
  [/PM: suspend entry/, trigger('suspended')],
  // drivers/thermal/thermal_core.c, kernel/reboot.c and arch/x86/kernel/cpu/mce/core.c
  [/[Cc]ritical temperature reached|HARDWARE PROTECTION \w+ \(Temperature/, trigger('overheated')],
  [/\[Hardware Error\]: (?:CPU \d+: Machine Check|event severity: fatal|Uncorrected)/, trigger('machine-check')],
  // net/netfilter/nf_conntrack_core.c, net/bridge/br_fdb.c and net/ipv6/addrconf.c
  [/nf_conntrack: table full, dropping packet/, trigger('conntrack-full')],
  [/received packet on (\S+) with own address as source address/, ofCard('loop')],
  [/IPv6 duplicate address (?!fe80)(\S+)/, trigger('address-twice')],
  [/(?:BLOCK|DROP|REJECT).* SRC=(\S+) .*PROTO=UDP .*DPT=54(?:0[4-9]|10)\b/, trigger('firewall-drop')],
  // net/sunrpc/clnt.c and drivers/scsi/scsi_transport_iscsi.c
  [/nfs: server (\S+) not responding/, trigger('storage-away')],
  [/session recovery timed out after/, () => trigger('paths-lost')('an iSCSI target')],
  [/watchdog did not stop!/, { kind: 'watchdog', state: 'armed' }],
  [
    /error.* dev (?:sr|fd|loop|nbd|zd|rbd)\d|\((?:device )?(?:loop|nbd|rbd|zd)\d|^(?:ata\d|usb |pcieport|PCI)\S* .*[Ll]ink/,
    () => null,
  ],
  // fs/ext4/super.c, fs/jbd2/journal.c, fs/xfs/xfs_fsops.c and xfs_log.c, and module/zfs/zio.c of OpenZFS
  [
    /Remounting filesystem read-only|Aborting journal on device|Pool '.*' has encountered an uncorrectable I\/O failure|XFS .*(?:Shutting down filesystem|Filesystem has been shut down)/,
    { kind: 'disk', fault: 'failing', hits: false },
  ],
  [
    /(?:I\/O|critical \w+) error,? (?:on )?dev|EXT4-fs error|BTRFS error|zio pool=.* error=|exception Emask/,
    { kind: 'disk', fault: 'failing', hits: false },
  ],
  // Bonds (drivers/net/bonding/bond_main.c and bond_3ad.c), in the wording since Linux 5.3 and before it.
  [/\(slave ([^)]+)\): link status definitely (up|down)/, card],
  [/link status definitely (up|down) for interface ([^\s,]+)/, (state, name) => card(name, state)],
  [/(?<!\S)(\S+): (?:\(slave \S+\): )?now running without any active interface/, ofCard('bond-empty')],
  [/(?<!\S)(\S+): (?:\(slave \S+\): )?making interface (?:\S+ )?the new active one/, ofCard('bond-failover')],
  [/(?<!\S)(\S+): Warning: No 802\.3ad response from the link partner/, ofCard('bond-no-partner')],
  [/link status (?:up|down)(?: again| for)/, () => null],
  // drivers/net/ethernet/aquantia/atlantic/aq_nic.c
  [/(?<!\S)(\S+): atlantic: link change old \d+ new (\d+)/, (name, speed) => card(name, speed === '0' ? 'down' : 'up')],
  // net/sched/sch_generic.c, in the wording since Linux 6.6 and before it, and the checks of e1000e, igb, ixgbe, tg3, bnxt and mlx5.
  [/(?<!\S)(\S+): NETDEV WATCHDOG: CPU/, ofCard('card-hang')],
  [/NETDEV WATCHDOG: ([^\s:]+)/, ofCard('card-hang')],
  [
    /(?<!\S)(\S+): (?:Detected (?:Hardware|Tx) Unit Hang|Reset adapter unexpectedly|[Tt][Xx][ _]timeout|transmit timed out)/,
    ofCard('card-hang'),
  ],
  [/port \d+\(([^)]+)\) entered disabled state/, (name) => card(name, 'down')],
  [/ADDRCONF\(NETDEV_CHANGE\): (\S+): link (becomes ready)/, card],
  // The drivers differ: "eno1: NIC Link is Down", "eno1 NIC Link is Down", "enp1s0: Link down", "eth0: link is down".
  [
    /([A-Za-z][\w.@-]*):? (?:NIC )?(?:Copper |SerDes |PCIe |[Ff]iber )?(?:[Ll]ink|LINK|[Cc]arrier) (?:is |status is |status: )?(Up|Down|up|down|UP|DOWN|lost|off)\b/,
    card,
  ],
];

/** libmultipath/structs_vec.c */
export const MULTIPATH: readonly Pattern[] = [[/^(\S+): remaining active paths: 0/, trigger('paths-lost')]];

const ROUTINE: readonly Pattern[] = [
  // A search for the cluster's programs finds the lines of their units too.
  [/corosync|pacemaker|pve|proxmox|sbd|cluster|ringmaster|watchdog/i, () => null],
  [/^Start(?:ed|ing) /, mark('unit-started')],
  [/^(?:Finished|Stopped|Removed slice) |: (?:Deactivated successfully|Succeeded)\.$/, mark('unit-ended')],
];

/** systemd has these in src/core/unit.c and service.c, src/login/logind-*.c, and src/network/networkd-*.c. */
export const SYSTEMD: readonly Pattern[] = [
  // systemd logs several lines for every login and every unit. Their patterns come first, because the first match ends the search.
  [/^(?:New|Removed) session |^Session \w+ logged out/, () => null],
  [
    /^(Started [Ss]ession.*|(?:session-\w+\.scope|\S+\.(?:service|mount)): (?:Deactivated|Succeeded|Consumed).*)/,
    (line) => firstSign(ROUTINE, line),
  ],
  [
    /^(\S+): (?:A process of this unit has been killed by the OOM killer|The kernel OOM killer killed some processes|Failed with result 'oom-kill')/,
    (unit) => (daemonOf(unit) === null ? null : killed(unit)),
  ],
  // src/core/transaction.c
  [
    /Job ((?:corosync(?:-qdevice)?|pacemaker|sbd|pve-cluster|pve-ha-(?:crm|lrm)|ringmaster[\w-]*)\.service)\/start deleted to break ordering cycle/,
    trigger('start-dropped'),
  ],
  [
    /^(pacemaker|pve-ha-crm|pve-ha-lrm)\.service:? [Mm]ain process exited, code=(?:killed|dumped), status=(?!15)(\d+)/,
    (unit, signal) =>
      unit === 'pacemaker'
        ? trigger('pacemaker-died')(`pacemakerd had been killed by signal ${signal}`)
        : trigger('ha-died')(`${unit} had been killed by signal ${signal}`),
  ],
  [/^corosync\.service:? [Mm]ain process exited, code=exited, status=(7|8|18)\b/, refusalOf],
  [
    /^(\S+?):? [Mm]ain process exited, code=(\w+, status=\S+)/,
    ofDaemon((daemon, how) => {
      const status = how.slice(how.indexOf('=') + 1).replace('/n/a', '');
      if (/^0\b|TERM/.test(status)) return null;
      return {
        kind: 'died',
        daemon,
        how: how.startsWith('exited') ? `ended with status ${status}` : `was killed by signal ${status}`,
      };
    }),
  ],
  [
    /^(\S+):? start operation timed out/,
    ofDaemon((daemon) => ({ kind: 'died', daemon, how: 'did not finish starting in time' })),
  ],
  [/^(\S+): Watchdog timeout/, ofDaemon((daemon) => ({ kind: 'died', daemon, how: 'hung, and systemd killed it' }))],
  [
    /^Process \d+ \((\S+)\) of user \d+ (?:dumped core|terminated abnormally)/,
    ofDaemon((daemon) => ({ kind: 'died', daemon, how: 'dumped core' })),
  ],
  [
    /^Stopping (corosync\.service|ringmaster-engine\.service|Corosync Cluster Engine)/,
    ofDaemon((daemon) => ({ kind: 'stop', daemon })),
  ],
  [
    /^Stopping (pve-cluster\.service|ringmaster-pmxcfs\.service|The Proxmox VE cluster filesystem)/,
    { kind: 'stop', daemon: 'pmxcfs' },
  ],
  [
    /^(?:The s|S)ystem (?:is (?:rebooting|powering down|halting)|will (?:reboot|power off|halt) now)|^Reached target (?:\S+ - )?(?:System (?:Shutdown|Reboot|Power Off)|Reboot|Power-Off)\b|^Shutting down\.$/,
    { kind: 'shutdown' },
  ],
  // rsyslog ends early in a shutdown, so a syslog often lacks the lines above.
  [
    /^Stopped target (?:\S+ - )?Multi-User System|^Stopping .*Restore \/run\/initramfs on shutdown/,
    { kind: 'shutdown' },
  ],
  [/exiting on signal 15|^Journal stopped/, { kind: 'shutdown', isHint: true }],
  [/^Power key pressed/, trigger('power-key')],
  [/^(?:Suspending|Entering sleep state|Performing sleep operation)/, trigger('suspended')],
  [/^Detected virtualization (?:kvm|qemu|vmware|microsoft|xen|oracle|amazon|google)/, mark('virtual')],
  [
    /^(?:Stopping|Reloading) (?:networking\.service|network\.service|Network initialization|Raise network interfaces|LSB: Bring up\/down networking)/,
    trigger('network-restart'),
  ],
  [/^(?:Starting|Reloading) (firewalld|nftables|ufw|netfilter-persistent|iptables)\b/, trigger('firewall-loaded')],
  [
    /^(\S+): DHCP lease lost|dhcp4 \((\S+)\): state changed \S+ -> expire/,
    (one, other) => ofCard('address-lost')(one + other),
  ],
  [/^Starting (?:apt-daily-upgrade|Daily apt upgrade|dnf-automatic)/, trigger('package-upgrade')],
  [
    /^(?:\d+|machine-(?:qemu|lxc)\S+)\.scope: (?:Deactivated|Succeeded|Failed)|^Stopp(?:ing|ed) (?:pve-container@|PVE LXC|pve-guests|PVE guests)/,
    { kind: 'guest-stop' },
  ],
  [/No space left on device/, { kind: 'disk', fault: 'full', hits: false }],
  [
    /^Time has been changed|^Clock change detected|^Time jumped backwards|System clock was stepped|^(?:step time server|time reset)/,
    { kind: 'clock' },
  ],
  [/^(\S+): (Lost|Gained) carrier/, card],
  [
    /device \((\S+)\): (?:carrier: link disconnected|state change: activated -> unavailable \(reason 'carrier-changed')/,
    (name) => card(name, 'down'),
  ],
  ...ROUTINE,
];
