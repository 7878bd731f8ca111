/** The words that administrators know from Proxmox VE, Pacemaker and Corosync, for the pages and actions of the palette. Pure. */
import type { Screen } from '../../shared/routing/address.ts';

const split = (terms: string): string[] => terms.split(' ').filter((term) => term !== '');

/** A page also has the words of the actions that need a thing on it first, such as the rollback of one snapshot. */
const OF_SCREEN: Readonly<Record<Exclude<Screen, 'node'>, string>> = {
  overview: 'clusters datacenter dashboard summary',
  topology:
    'nodes members membership ring quorum votes status health upgrade update abort agents leftovers former clean-up separate wake',
  guests:
    'vm vms virtual machines containers ct lxc qemu kvm qm pct templates snapshots rollback resize enlarge detach attach eject',
  storage: 'storages disks volumes nfs shared iso images templates pvesm remove',
  configuration: 'corosync.conf corosync totem settings editor edit draft conflict merge',
  firewall:
    'rules rule add ports security groups ipset aliases macros nftables iptables cluster.fw host.fw apply trial',
  network: 'links knet latency ping mtu bandwidth omping matrix',
  files: '/etc/pve pmxcfs filesystem folders rename delete',
  timeline: 'logs journal syslog history',
  hosts: 'servers ssh login password keys',
};

export const termsOfScreen = (screen: keyof typeof OF_SCREEN): string[] => split(OF_SCREEN[screen]);

/** Each feature defines its own menu, so these search terms match entries by label. test/e2e/palette/find-and-enter tests them. */
const BY_TEXT: readonly (readonly [RegExp, string])[] = [
  [
    /^High availability$/,
    'ha failover pacemaker crm lrm ha-manager resources fence fencing-device stonith sbd watchdog affinity colocation rules remove',
  ],
  [/^Health check$/, 'check-up checkup doctor diagnose diagnosis audit findings problems warnings'],
  [/^Link history$/, 'links over time graphs charts monitoring metrics round trip rtt loss retransmits'],
  [/^Incidents$/, 'outages explain why crash split-brain partition'],
  [/^Activity$/, 'task log tasks events operations audit what people did'],
  [/^System log$/, 'lines journal syslog journalctl'],
  [/^History of corosync/, 'versions config_version rollback revert undo'],
  [/^Manual$/, 'documentation docs handbook guide help'],
  [/^Open node page$/, 'its summary load cpu memory versions kernel packages apt updates reboot-required'],
  [/standby/, 'maintenance drain evacuate cordon'],
  [/ off on purpose/, 'powered down offline cold spare sleep silence mute alarm'],
  [/^Wake /, 'wake-on-lan wakeonlan wol power on boot'],
  [/^Check shutdown safety/, 'may-stop may i switch it off now reboot poweroff'],
  [/^Simulate failure /, 'what if failed survive'],
  [/^(Add a|Remove the) QDevice/, 'witness qnetd quorum device arbiter arbitrator tiebreaker tie-breaker'],
  [/^Set up fencing/, 'fence stonith sbd watchdog softdog ipmi bmc ha'],
  [/ (to|from) HA/, 'high availability failover resource ha-manager'],
  [/^(Put HA into maintenance|Disarm HA)/, 'high availability pause freeze disarm unmanage maintenance-mode'],
  [/^Join /, 'add node addnode'],
  [/^Remove .+ from (?!the list|HA)/, 'delnode delete node'],
  [/^Separate /, 'standalone leave detach node'],
  [/^Build a cluster/, 'new create setup pvecm pcs'],
  [/^Dissolve /, 'destroy delete cluster'],
  [/^Add a link/, 'redundant ring knet network rrp'],
  [/^Change (address|subnet)/, 'ip interface nic network gateway'],
  [/^Change or remove link/, 'ip addresses readdress renumber ring'],
  [/^Rename…$/, 'hostname node'],
  [/^Switch to /, 'move engine corosync bundled'],
  [/^Restart cluster engine/, 'its corosync service'],
  [/^Repair the cluster/, 'break glass bring back emergency expected votes quorum force recovery fix authkey'],
  [/^Apply changes to corosync/, 'the edit of configuration trial'],
  [/^Test the network/, 'omping ping latency mtu bandwidth'],
  [/^Save support bundle/, 'a report to send sosreport pvereport crm_report'],
  [/^Color and read-only/, 'colour production protect'],
  [/^Create a guest/, 'new vm virtual machine container ct lxc'],
  [/^Create the bridge/, 'network'],
  [/^Start$/, 'boot power on'],
  [/^Shut down/, 'shutdown power off halt acpi'],
  [/^Reboot/, 'restart'],
  [/^Force stop/, 'at once kill power off'],
  [/^Destroy/, 'delete remove'],
  [/^Migrate/, 'move live migration relocate'],
  [/^Back up/, 'backup vzdump dump'],
  [/^Restore/, 'backup qmrestore vzdump'],
  [/^Clone/, 'copy duplicate'],
  [/^Edit options/, 'change settings onboot name'],
  [/^Edit CPU and memory/, 'change processors ram cores vcpus'],
  [/^Add a disk/, 'volume drive hardware'],
  [/^Add a network interface/, 'nic card vlan hardware'],
  [/^Backup jobs$|^Add a backup job|^Schedule backups/, 'schedule scheduled cron vzdump jobs.cfg retention prune'],
  [/^Clear HA error/, 'its cleanup failcount failed reset'],
  [/^Resume$/, 'unpause continue'],
  [/^Open VNC console/, 'show its screen novnc display'],
  [/^Open guest console|^Show configuration file/, 'its'],
  [/(?<!VNC) console$/, 'shell terminal ssh tty'],
  [/^Add storage/, 'a nfs directory folder pvesm'],
  [/^Add an image/, 'iso template download upload cloud pveam'],
  [/^Add a host/, 'server connect ssh'],
  [/^(Reinstall|Install|Remove) the agent/, 'package'],
  [/^Theme/, 'mode appearance'],
  [/^Analyze /, 'explain text'],
  [/^File history /, 'former versions'],
  [/^Copy link to /, 'address of url'],
  [/^Edit connection/, 'change address and login'],
  [/^Show link \d+ history$/, 'over time graphs'],
  [/^Copy link \d+ addresses$/, 'the of'],
  [/^(Show events|Show guests|Forget saved passwords)$/, 'its'],
];

/** The guests of a large cluster have thousands of actions, with a few different texts. */
const known = new Map<string, readonly string[]>();

export function termsOf(text: string): readonly string[] {
  return known.getOrInsertComputed(text, () =>
    BY_TEXT.flatMap(([pattern, words]) => (pattern.test(text) ? split(words) : [])),
  );
}
