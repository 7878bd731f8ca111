/** The commands for the nodes of a split brain that the app cannot reach. They are short, because they are typed at a console. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { PVE_DATABASE } from '../../tool-output/pve-database.ts';
import { quote } from '../../shell-word.ts';
import type { CommandContext } from '../command-context.ts';
import type { ClusterKind } from '../evidence.ts';
import { isInstalled } from '../host.ts';
import type { RepairCause } from '../plan-types.ts';
import { nodeNames, type ListedNode } from '../roster.ts';
import { formatHoldFile, WRITE_DROP_IN } from './hold-commands.ts';
import { formatCibRaise } from './side-commands.ts';

const DATA: Readonly<Record<ClusterKind, string>> = {
  agent: '/var/lib/ringmaster/tree',
  proxmox: '/var/lib/pve-cluster',
  pacemaker: '/var/lib/pacemaker/cib',
  plain: '/etc/corosync',
};

const formatBackup = ({ backupDirectory, evidence }: CommandContext): string =>
  `mkdir -p ${quote(backupDirectory)} && cp -a ${quote(DATA[evidence.kind])} ${quote(backupDirectory)}`;

const toCause = (nodes: readonly string[], title: string, advice: string, where: string, commands: string[]) => ({
  kind: 'split-brain' as const,
  nodes,
  title,
  details: [],
  advice,
  commands: commands.map((command) => ({ where, command })),
});

/** An orderly shutdown would wait for HA, which may fence the kept side or start more guests meanwhile. */
export function describeManualHold(
  unseen: readonly ListedNode[],
  kept: readonly ListedNode[],
  context: CommandContext,
): RepairCause[] {
  const names = nodeNames(unseen);
  if (names.length === 0) return [];
  const advice = `The app cannot log in there. On each of these nodes that is running, run these commands as root before you fix the network. They save its data, keep it from rejoining, and reset it, which stops all its workloads without a shutdown. Leave a node that is off as it is until the network works. Then start one at a time, and check that it has joined before you start the next.`;
  return [
    toCause(
      names,
      `If ${listed(names)} ${isOrAre(names)} still running, hold ${names.length === 1 ? 'it' : 'them'} by hand`,
      advice,
      listed(names),
      [
        formatBackup(context),
        formatHoldFile('', kept),
        ...(context.evidence.dialect === 'bundled' ? [] : [WRITE_DROP_IN]),
        'sync && systemctl reboot --force',
      ],
    ),
  ];
}

/** `raiseTo`: the write counter, admin_epoch or choice with which the copy wins. */
export function describeManualPreference(
  kept: readonly ListedNode[],
  raiseTo: number,
  context: CommandContext,
): RepairCause[] {
  const { agentProgram, hosts, kind } = context.evidence;
  const names = nodeNames(kept);
  const hasCib = hosts.some((host) => isInstalled(host, 'pacemaker'));
  const raise = {
    agent: [`${quote(agentProgram)} pmxcfs prefer`, ...(hasCib ? [formatCibRaise(raiseTo)] : [])],
    proxmox: [
      `systemctl stop pve-cluster && sqlite3 ${PVE_DATABASE} 'UPDATE tree SET version = version + ${raiseTo} WHERE inode = 0'; systemctl start pve-cluster`,
    ],
    pacemaker: [`cibadmin --modify --xml-text '<cib admin_epoch="${raiseTo}"/>'`],
    plain: [],
  }[kind];
  const advice =
    'The app cannot log in there. Run these commands as root on one of these nodes, before the held nodes rejoin. They save its data, and make it take precedence.';
  const title = `Protect the data of ${listed(names)} by hand`;
  return raise.length === 0 ? [] : [toCause(names, title, advice, names[0] ?? '', [formatBackup(context), ...raise])];
}
