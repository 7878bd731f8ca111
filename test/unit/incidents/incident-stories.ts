/** Frequent incidents of the field, with the answer to each. Every message is worded as in the source of its program. */
import { Logs, PAUSE } from './incident-logs.ts';

interface Story {
  logs(): Logs;
  readonly verdicts: readonly string[];
  /** In the summary or the remedy. */
  readonly says: RegExp;
}

/** A cluster that has formed, with a journal that nobody has filtered. */
const running = (nodes = 3): Logs => {
  const logs = new Logs(nodes).whole(-100);
  for (const id of logs.ids) logs.start(id, -60);
  return logs.rejoin(-50, [nodes]).whole(0, 900);
};
const cut = (): Logs => running().lose(100, [3], true).rejoin(130, [3]);
const paused = (): Logs => running().lose(100, [3], false).say(3, 110.4, 'corosync', PAUSE).rejoin(114, [3]);
const gone = (): Logs => running().lose(100, [3], false);
const reset = (logs: Logs): Logs => logs.boot(3, 200).rejoin(213, [3]);
const stopped = (logs: Logs): Logs => logs.leave(100, 3);
const restarted = (logs: Logs): Logs => stopped(logs).start(3, 104).rejoin(107, [3]);
const FENCED = 'notice: Peer pve3 was terminated (reboot) by pve2 on behalf of pacemaker-controld.1@pve1: OK';
const ORDER = 'warning: Cluster node pve3 will be fenced: peer is no longer part of the cluster';
const INSTALLED = 'supervisor: notice: agent 0.2.0 installed in place of 0.1.0';
const story = (verdict: string, says: RegExp, logs: () => Logs): Story => ({ verdicts: [verdict], says, logs });

export const STORIES: Readonly<Record<string, Story>> = {
  'a cable is pulled': story(
    'pve3: link-down',
    /eno1 lost its link\. The cluster kept quorum; no guest stopped\..*A second link/,
    () => cut().say(3, 100, 'kernel', 'igb 0000:01:00.0 eno1: igb: eno1 NIC Link is Down'),
  ),
  'an e1000e hangs': story('pve3: link-down, card-hang', /eno1 hung.*ethtool -K eno1 tso off/, () =>
    cut().say(3, 101, 'kernel', 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:'),
  ),
  'a queue of a card times out': story('pve3: link-down, card-hang', /eno1 hung/, () =>
    cut().say(3, 104, 'kernel', 'igc 0000:02:00.0 eno1: NETDEV WATCHDOG: CPU: 1: transmit queue 0 timed out 5000 ms'),
  ),
  'a bond loses all cards': story('pve3: link-down, bond', /bond0 had no working NIC/, () =>
    cut().say(3, 100, 'kernel', 'bond0: now running without any active interface!'),
  ),
  'a bond changes over slowly': story(
    'pve3: link-down, one-way, bond',
    /just as its bond bond0 failed over.*bond-miimon/,
    () => cut().say(3, 100, 'kernel', 'bond0: (slave eno2): making interface the new active one'),
  ),
  'the network is restarted': story('pve3: link-down, network-restart', /its network was restarted/, () =>
    cut().say(3, 99, 'systemd', 'Stopping networking.service - Raise network interfaces...'),
  ),
  'a lease runs out': story('pve3: link-down, address', /static addresses/, () =>
    cut().say(3, 100, 'systemd-networkd', 'eth0: DHCP lease lost'),
  ),
  'the switches have a loop': story('pve3: link-down, one-way, loop', /indicates a network loop/, () =>
    cut().say(
      3,
      99,
      'kernel',
      'vmbr0: received packet on bond0 with own address as source address (addr:02:00:00:00:00:01, vlan:0)',
    ),
  ),
  'the connection tracking table is full': story('pve3: link-down, one-way, firewall', /nf_conntrack_max/, () =>
    cut().say(3, 99, 'kernel', 'nf_conntrack: nf_conntrack: table full, dropping packet'),
  ),
  'a firewall has just loaded': story('pve3: link-down, one-way, firewall', /just after pve-firewall had started/, () =>
    cut().say(3, 95, 'pve-firewall', 'starting server'),
  ),
  'a backup fills the link': story('pve3: link-down, one-way', /during the backup of VM 104.*bwlimit/, () =>
    cut().say(3, 60, 'pvescheduler', 'INFO: Starting Backup of VM 104 (qemu)'),
  ),
  'a virtual node is paused': story('pve3: stall, paused-machine', /whole machine was paused.*hypervisor/, () =>
    paused().say(3, 110.4, 'kernel', 'hrtimer: interrupt took 10399667000 ns'),
  ),
  'the power fails': story('pve3: power-loss', /without a preceding shutdown/, () => reset(gone())),
  'a node overheats': story('pve3: hardware, power-loss', /it overheated/, () =>
    reset(gone().say(3, 99, 'kernel', 'thermal thermal_zone0: acpitz: critical temperature reached, shutting down')),
  ),
  'the kernel crashes': story('pve3: crash', /its kernel crashed/, () =>
    reset(gone().say(3, 100, 'kernel', 'Kernel panic - not syncing: Fatal exception')),
  ),
  'a person reboots a node': story('pve3: restart', /rebooted cleanly, after its power button/, () =>
    reset(stopped(running().say(3, 90, 'systemd-logind', 'Power key pressed short.', 'System is rebooting.'))),
  ),
  'Corosync fails an assertion': story('pve3: crash', /failed an assertion/, () =>
    gone()
      .say(
        3,
        100,
        'corosync',
        "corosync: totemsrp.c:1289: memb_consensus_agreed: Assertion `token_memb_entries >= 1' failed.",
      )
      .start(3, 120)
      .rejoin(123, [3]),
  ),
  'memory runs out': story('pve3: out-of-memory', /Corosync was killed/, () =>
    gone()
      .say(3, 100, 'kernel', 'Out of memory: Killed process 1533 (corosync) total-vm:561000kB')
      .say(3, 100.1, 'systemd', 'corosync.service: Main process exited, code=killed, status=9/KILL')
      .start(3, 120)
      .rejoin(123, [3]),
  ),
  'the watchdog resets a node that is cut off': story(
    'pve3: link-down, one-way, fenced',
    /then its watchdog fenced it/,
    () =>
      reset(
        running()
          .lose(100, [3], true)
          .say(3, 160, 'watchdog-mux', 'client watchdog expired - disable watchdog updates'),
      ),
  ),
  'sbd resets a node before its journal has the cut': story(
    'pve3: link-down, power-loss, fenced',
    /either it was isolated and sbd’s watchdog reset it/,
    () =>
      gone()
        .say(3, -40, 'sbd', 'notice: inquisitor_child: Servant pcmk is healthy (age: 0)')
        .say(1, 109, 'pacemaker-schedulerd', ORDER)
        .say(
          1,
          109,
          'pacemaker-fenced',
          'notice: Waiting 60s for pve3 to self-fence (reboot) for client pacemaker-controld.1',
        )
        .say(1, 169, 'pacemaker-controld', FENCED)
        .boot(3, 140)
        .rejoin(153, [3]),
  ),
  'a stop times out': story(
    'pve3: fenced, resource-failure',
    /because the stop of db had failed there \(Timed Out after 20s\).*a suitable timeout/,
    () =>
      reset(
        gone()
          .say(3, 96, 'pacemaker-controld', 'error: Result of stop operation for db on pve3: Timed Out after 20s')
          .say(1, 97, 'pacemaker-schedulerd', 'warning: Cluster node pve3 will be fenced: db failed there')
          .say(1, 103, 'pacemaker-controld', FENCED),
      ),
  ),
  'a fence device fails': story(
    'pve3: unknown, fenced, fence-failed',
    /tried to fence it and failed \(No such device\).*host list/,
    () =>
      new Logs()
        .lose(100, [3], false)
        .say(1, 109, 'pacemaker-schedulerd', ORDER)
        .say(
          1,
          110,
          'pacemaker-fenced',
          "error: Operation 'reboot' targeting pve3 on <no-one> for pacemaker-controld.1@pve1.91142682: No such device",
        ),
  ),
  'sbd’s disk is slow': story(
    'pve3: disk, fenced',
    /sbd’s disk \/dev\/sdb did not respond for 6 s; then sbd reset it/,
    () =>
      reset(
        gone()
          .say(
            3,
            96,
            'sbd',
            '/dev/sdb: warning: servant_md: Latency: 6s exceeded watchdog warning timeout 3s on disk /dev/sdb',
          )
          .say(3, 99.9, 'sbd', 'emerg: do_exit: Rebooting system: reboot'),
      ),
  ),
  'the cluster splits in halves': story(
    'pve1+pve2+pve3+pve4: link-down, one-way',
    /with pve1 and pve2 on one side and pve3 and pve4 on the other.*The cluster lost quorum/,
    () => running(4).lose(100, [3, 4], true).rejoin(130, [3, 4]),
  ),
  'the switch of one link dies': story(
    'pve1+pve2+pve3: link-down, switch',
    /^Link 0 failed for 60 s between all nodes.*switch of link 0/,
    () => {
      const logs = running();
      for (const id of logs.ids) {
        const others = logs.ids.filter((one) => one !== id);
        logs.link(-49, [id], others, 'up', 1).link(100, [id], others, 'down').link(160, [id], others, 'up');
      }
      return logs;
    },
  ),
  'the QDevice is lost': story('pve1: unknown, witness', /corosync-qnetd/, () =>
    running(2).say(1, 100, 'corosync-qdevice', "Server didn't send echo reply message on time"),
  ),
  'an upgrade restarts Corosync': story('pve3: restart', /during an automatic package upgrade/, () =>
    restarted(
      running().say(3, 40, 'systemd', 'Starting apt-daily-upgrade.service - Daily apt upgrade and clean activities...'),
    ),
  ),
  'Ringmaster makes a bridge': story(
    'pve3: planned',
    /^Ringmaster created the bridge vmbr0 on ens3: that took pve3 offline for 30 s\.$/,
    () =>
      cut()
        .say(3, 99, 'ringmaster', 'cluster: notice: the bridge vmbr0 is on trial on ens3, for 120 s')
        .say(3, 100, 'kernel', 'vmbr0: port 1(ens3) entered disabled state'),
  ),
  'Ringmaster upgrades a node': story('pve3: restart, planned', /^Ringmaster installed its version 0\.2\.0/, () =>
    restarted(running().say(3, 98, 'ringmaster', 'supervisor: notice: agent 0.2.0 installed in place of 0.1.0')),
  ),
  'Ringmaster logs an upgrade when it is over': story(
    'pve3: restart, planned',
    /^Ringmaster installed its version/,
    () => restarted(running()).say(3, 112, 'ringmaster', INSTALLED),
  ),
  'a person restarts Corosync soon after an upgrade': {
    verdicts: ['pve3: restart, planned', 'pve3: restart'],
    says: /^Ringmaster installed its version/,
    logs: () => restarted(running()).say(3, 112, 'ringmaster', INSTALLED).leave(140, 3).start(3, 144).rejoin(147, [3]),
  },
  'a person restarts Corosync soon after the first installation': story('pve3: restart', /restarted cleanly/, () =>
    restarted(running().say(3, 98, 'ringmaster', 'supervisor: notice: agent 0.2.0 installed')),
  ),
  'a person restarts Corosync soon after Ringmaster has': {
    verdicts: ['pve3: restart, planned', 'pve3: restart'],
    says: /^Ringmaster restarted the engine/,
    logs: () =>
      restarted(running().say(3, 99, 'ringmaster', 'cluster: notice: root restarts the cluster engine'))
        .leave(140, 3)
        .start(3, 144)
        .rejoin(147, [3]),
  },
  'a rolling update reboots a node, and a person restarts it later': {
    verdicts: ['pve3: restart, planned', 'pve3: restart'],
    says: /^Ringmaster rebooted pve3 for maintenance/,
    logs: () =>
      restarted(running().say(3, 90, 'ringmaster', 'cluster: notice: pve3 reboots for the rolling update of ann@pve1'))
        .leave(140, 3)
        .start(3, 144)
        .rejoin(147, [3]),
  },
  'two trials follow each other': story('pve3: restart, planned', /^Ringmaster tried version 4 of/, () =>
    restarted(running())
      .say(3, 60, 'ringmaster', 'cluster: notice: corosync.conf version 2 of root is on trial on this node')
      .say(3, 99, 'ringmaster', 'cluster: notice: corosync.conf version 4 of root is on trial on this node'),
  ),
  'only a late line shows that a card hangs': story(
    'pve3: link-down, one-way, card-hang',
    /in that time its NIC eno1 hung.*tso off/,
    () => cut().say(3, 125, 'kernel', 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:'),
  ),
  'the paths to the storage fail': story('pve3: stall, disk', /while all storage paths to mpatha were down/, () =>
    paused().say(3, 95, 'multipathd', 'mpatha: remaining active paths: 0'),
  ),
  'a watchdog is set to panic': story('pve3: fenced', /its watchdog fenced it/, () =>
    reset(gone().say(3, 100, 'kernel', 'Kernel panic - not syncing: Software Watchdog Timer expired')),
  ),
  'HA has no watchdog': story('pve3: bad-config', /could not open its watchdog.*softdog/, () =>
    running().say(3, 100, 'watchdog-mux', 'watchdog open: Device or resource busy'),
  ),
  'Ringmaster removes a node soon after an installation': story(
    'pve3: restart, planned',
    /^Ringmaster removed pve3 from the cluster: pve3 left the membership\.$/,
    () =>
      stopped(
        running()
          .say(3, 70, 'ringmaster', 'supervisor: notice: agent 0.2.0 installed in place of 0.1.0')
          .say(1, 98, 'ringmaster', 'cluster: notice: root removes pve3 (node 3) from the cluster'),
      ),
  ),
  'Ringmaster removes a node': story(
    'pve3: restart, planned',
    /^Ringmaster removed pve3 from the cluster: pve3 left the membership\.$/,
    () => stopped(running().say(1, 98, 'ringmaster', 'cluster: notice: root removes pve3 (node 3) from the cluster')),
  ),
};
