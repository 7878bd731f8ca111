/** `pvecm`: forms, shows and changes a cluster. Commands and options are those of Proxmox VE's pvecm(1), and some more. */
import { Argument, Command, CommanderError } from 'commander';
import type { NodeLayout } from '../node/layout.ts';
import { DATABASE_FORMAT } from '../pmxcfs/store/store.ts';
import { messageOf } from '../result.ts';
import { ROLLOUT_FORMAT } from '../rollout/record.ts';
import { TASK_FORMAT } from '../this-node/task-log/task.ts';
import { GENERATION } from '../replica/messages.ts';
import { AGENT_PROTOCOL } from '../rpc/api.ts';
import { PACKET_FORMAT } from '../totem/packet.ts';
import { completionScript, type Shell } from './completion.ts';
import { manual } from './manual.ts';
import { addClusterCommands } from './pvecm-cluster.ts';
import { addConfCommands } from './pvecm-conf.ts';
import { EXIT_USAGE, NotInCluster, openContext, type PvecmContext } from './pvecm-context.ts';
import { addFirewallCommands } from './pvecm-firewall.ts';
import { addHaCommands } from './pvecm-ha.ts';
import { addHistoryCommand } from './pvecm-history.ts';
import { addLogCommand } from './pvecm-log.ts';
import { addKeyCommands } from './pvecm-key.ts';
import { addRemovalCommands } from './pvecm-removal.ts';
import { addMayStopCommand } from './pvecm-may-stop.ts';
import { addMemberCommands } from './pvecm-members.ts';
import { addWitnessCommands } from './pvecm-qdevice.ts';
import { addNetworkCommands } from './pvecm-network.ts';
import { addProbeCommand } from './pvecm-probe.ts';
import { addUpgradeCommand } from './pvecm-upgrade.ts';
import { complain, print } from './terminal.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());
  const context = openContext(layout, interrupted.signal);
  try {
    await pvecmProgram(context).parseAsync(args.map(longOption), { from: 'user' });
    return context.exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT_USAGE;
    complain(`pvecm: ${messageOf(error)}\n`);
    return error instanceof NotInCluster ? EXIT_USAGE : 1;
  } finally {
    await context.close();
  }
}

/** Proxmox VE's tools take long options with one dash too: -ring0_addr. */
export const longOption = (arg: string): string => (/^-[a-z][a-z0-9_-]+(=|$)/.test(arg) ? `-${arg}` : arg);

export function pvecmProgram(context: PvecmContext): Command {
  const program = new Command('pvecm')
    .description('form servers into a cluster, show it and change it')
    .exitOverride()
    .configureOutput({ writeErr: complain });
  addMemberCommands(program, context);
  addClusterCommands(program, context);
  addRemovalCommands(program, context);
  addMayStopCommand(program, context);
  addWitnessCommands(program, context);
  addHaCommands(program, context);
  addNetworkCommands(program, context);
  addProbeCommand(program, context);
  addKeyCommands(program, context);
  addConfCommands(program, context);
  addFirewallCommands(program, context);
  addUpgradeCommand(program, context);
  addHistoryCommand(program, context);
  addLogCommand(program, context);
  program
    .command('completion')
    .description('print the completion of this command for a shell')
    .addArgument(new Argument('<shell>').choices(['bash', 'zsh']))
    .action((shell: Shell) => print(completionScript(program, shell)));
  manual(program, SECTIONS, TOPICS);
  return program;
}

const SECTIONS = {
  'Exit codes': [
    ['0', 'Done.'],
    ['1', 'Failed; the reason is on standard error. "pvecm conf" has more codes: see its commands.'],
    ['2', 'The command line is wrong, or this node is in no cluster.'],
  ],
} as const;

const TOPICS = {
  'The bundled engine': [
    'The engine forms the ring of nodes and counts votes. Its configuration is corosync.conf(5), with transport udpu (unicast), udp (multicast; the group follows from the name of the cluster when none is given) or knet, and IPv4 or IPv6 addresses.',
    [
      'Links',
      'Two rings (rrp_mode passive or active, with a ring1_addr on every node), or links 0 to 7 with knet_link_priority. A failed link is named in the app and in the log, is avoided within half a second, and is used again by itself when it works. The size of packets follows the MTU of the path.',
    ],
    [
      'Broken paths',
      'Where no link joins two nodes, a third that both reach carries their packets, and no node drops out. "pvecm status", the log and the app name the two nodes and the third.',
    ],
    [
      'Encryption',
      'On from the creation of the cluster: AES-GCM with the key in /etc/corosync/authkey. Replayed packets are refused, also after a restart. See "pvecm rekey" for a new key.',
    ],
    [
      'Votes',
      'Counted as votequorum(5) says: two_node, wait_for_all, auto_tie_breaker, last_man_standing, allow_downscale, expected_votes_tracking. "pvecm expected" changes the expected votes on all nodes of the partition at once. A part with quorum has the latest writes: "Quorate: Yes" means that /etc/pve takes writes.',
    ],
    [
      'Failures',
      'A dead engine is noticed in 1.3 s, with three nodes as with nine. A process that stands still for 500 ms stays a member.',
    ],
    [
      'Older files',
      'A node with an older corosync.conf stays out of the ring until it has the newer one, which it fetches by itself.',
    ],
  ],
  'Corosync as the engine': [
    'With "--engine corosync" the cluster runs on the distribution\'s Corosync 3. When it is missing, "pvecm create" and "pvecm add" install it with apt-get and show each line of its output; other systems are told what to type. The example configuration of the package never starts. The key is written with mode 0400, and the service is enabled and started.',
    [
      'Votes',
      'Corosync can give quorum to two parts at once: to both nodes with two_node, and to what last_man_standing or allow_downscale leaves. /etc/pve takes writes in one part only: with a majority of the votes of all nodes, or with half of them and the node that breaks ties (with two_node: the lower nodeid). Elsewhere "pvecm status" says "Quorate: No", and why. The bundled engine has these rules without the fault.',
    ],
  ],
  'The last good corosync.conf': [
    'A corosync.conf that is moved into /etc/pve by hand is installed when every node of the ring has answered that it could start with it: names resolve there, its addresses are its own, the key fits, quorum holds. If one node cannot, no node installs it.',
    'A file is confirmed when a change of all nodes has ended with it, or when a ring with quorum runs it. Each node notes that at once, and from then on no crash, power cut or broken network brings an older one back.',
    'A file that was never confirmed gives way to the confirmed one when the engine cannot run with it, or forms no ring within about 20 s. "pvecm status", the log and the app then say which version runs, which one is not used, and why.',
    'If a confirmed file has brought no ring for ten minutes, although a majority of the nodes hear each other on TCP port 5405, they return to the one before it, all together. The cluster tries the confirmed one once more a minute later.',
    'A member whose /etc/corosync/corosync.conf was deleted gets it back. To leave a cluster, use "pmxcfs -l" as pvecm(1) of Proxmox VE describes.',
  ],
  'The firewall': [
    '/etc/pve/firewall/cluster.fw is for all nodes, and /etc/pve/nodes/NODE/host.fw for one, in the format of Proxmox VE. While cluster.fw has "enable: 1" under [OPTIONS], every node has their rules in a table of nftables of its own, "inet ringmaster". Other tables stay as they are. nftables is installed when the firewall is first switched on.',
    [
      'Always let through',
      'What the nodes need of each other, the ICMP that a network needs, answers of DHCP, and SSH from where an administrator was logged in when the rules were loaded. Such an address is forgotten after a week without a login.',
    ],
    [
      'Then, in this order',
      'The set "blacklist" is refused. The rules of host.fw follow, then those of cluster.fw. SSH and port 8006 are let through from the set "management", which holds the local network too; SSH from everywhere while there is no such set. The policies decide about the rest. "pvecm firewall rules" lists all of them.',
    ],
    [
      'SSH for some only',
      'Allow it for them, and write "IN SSH(DROP)" below. Or write the set "management". Without one of these SSH stays open to all, and "pvecm firewall check" warns of it.',
    ],
    [
      'As in Proxmox VE',
      'In a set the smallest entry that holds an address decides, with or without "!". A second set or group of the same name replaces the first. Macros and the names of ICMP messages, services and protocols are the same.',
    ],
    [
      'Ports that differ from Proxmox VE',
      'Its own services do not run here, so 3128, 5900 to 5999 and 60000 to 60050 stay closed, and 8006 is open only to a set "management". SSH is open to all without that set; Proxmox VE opens it to the local network only. With policy_out DROP, SSH goes out to the nodes only. The ports 5403 to 5412 are open between all addresses of the nodes, and for UDP to the local network; Proxmox VE opens 5404 and 5405 within each link. No rule closes what is always let through.',
    ],
    [
      'Lines that differ from Proxmox VE',
      'A line with an error stops the whole file; Proxmox VE skips the line. Some lines that it skips work here: -i in a rule of a group, FORWARD with REJECT, ranges in sets, and lists with aliases, both families or more than 15 ports. A set "+sdn/NAME" is empty. Port 0 is not "any port". An "enable" above 1 does not expire.',
    ],
    [
      'Upgrades',
      'An upgrade closes no port. If the new agent reads a line in a way that could close one, or finds an error in it, the node keeps its rules, and "pvecm firewall status" names the line. The new meaning holds once somebody changes or applies a file. The local network gets into the set "management" at once.',
    ],
    [
      'A node that leaves',
      'It loses its firewall, and all of its ports are open. So does a node whose agent is uninstalled.',
    ],
    [
      'Changes',
      '"pvecm firewall apply" gives files to all nodes on trial. A file that is written into /etc/pve is loaded when it has no error; when the nodes lose each other by it, they go back. "pvecm firewall status" says why a node does not follow a file.',
    ],
    [
      'Not used here',
      'The option ebtables, and the options for connection tracking and floods. "pvecm firewall check" names them.',
    ],
  ],
  'The firewall of guests': [
    '/etc/pve/firewall/VMID.fw holds on the network cards that have firewall=1, while it and cluster.fw have "enable: 1". It has options, aliases, sets and rules, and may use the groups, aliases and sets of cluster.fw. The rules of cluster.fw and host.fw do not hold for guests. A change needs no restart of the guest. A backup contains the file.',
    [
      'In this order',
      'A guest sends only from the MAC address of its card (macfilter), and with ipfilter or a set "ipfilter-netN" only from its own addresses, also when it answers, which Proxmox VE does not check. Other answers are let through. The set "blacklist" of cluster.fw is refused. ARP, DHCP (dhcp) and IPv6 neighbours (ndp) are let through. The rules follow, then the policies.',
    ],
    [
      'No guest without its rules',
      'A node loads the rules before the guest starts or arrives. When it cannot, the guest does not start, also under high availability, and a move is refused. A running guest keeps the rules that it has, and "pvecm firewall status" says why. It also keeps them while its node has no quorum, even those on trial. Proxmox VE skips a wrong line instead.',
    ],
    [
      'On the node',
      'The rules are in the tables "bridge ringmaster-guests" and "inet ringmaster-guests", and use the bits 0x0f000000 of the packet mark. The node switches br_netfilter on, as Proxmox VE does. The forward chains of other programs, such as Docker, then see bridged packets too.',
    ],
    [
      'Limits',
      'REJECT drops without an answer what the node itself sends or routes to a guest. Frames with two VLAN tags are dropped. After a live move, a connection that the guest opened goes on when the guest sends its next packet. "ips" does nothing. A node with an older agent starts a guest without its rules. Bridges with VLANs are untried.',
    ],
  ],
  'Newer and older versions': [
    'What this version or an earlier one has stored, from the first release on, opens whole in every later one. Commands, options, exit codes and the fields of --json stay; new ones may come.',
    'An older version that finds a newer format names both numbers and the way out, and overwrites nothing. Members of different generations write nothing together until all have the newer agent.',
    [
      'Formats',
      `Database of the tree ${DATABASE_FORMAT}, generation of replicas ${GENERATION.newest}, packets of the ring ${PACKET_FORMAT}, protocol between app and agent ${AGENT_PROTOCOL}, record of a change ${ROLLOUT_FORMAT}, log of tasks ${TASK_FORMAT}.`,
    ],
  ],
  Files: [
    ['/etc/pve/corosync.conf', 'The configuration of the cluster, the same on all nodes.'],
    ['/etc/corosync/corosync.conf', 'The copy with which the engine of this node starts.'],
    ['/etc/corosync/authkey', 'The key of the cluster.'],
    ['/var/lib/ringmaster', 'The agent, its database and its settings.'],
    ['/var/log/ringmaster', 'The events of this node.'],
  ],
  Environment: [
    [
      'RINGMASTER_ROOT',
      'A folder that takes the place of / for all files of the node; for nodes of a lab without root.',
    ],
    ['RINGMASTER_HOSTNAME', 'Takes the place of the host name.'],
    ['RINGMASTER_TRACE', 'When set, an unexpected error is printed with its stack trace.'],
  ],
  'See also': ['pmxcfs(8), corosync.conf(5), votequorum(5)'],
} as const;
