/**
 * The words of each cause: what happened, the remedy, and what would decide a doubt. Each takes the lines that show it, and one that
 * says that a thing did not happen also takes the silence that shows that.
 */
import type { Entry } from '../log-file.ts';
import { DAMAGED_DATABASE } from '../signs/ringmaster.ts';
import type { Silence } from '../timeline/coverage.ts';
import { listed } from '../../conf/named-node.ts';
import { duration, type Lines, type Reason } from './episode.ts';
import type { Failover } from './failover.ts';

const seconds = (ms: number): string => (ms < 119_500 ? `${(ms / 1000).toFixed(1)} s` : duration(ms));

const PAUSE_REMEDY =
  'Find out what stalled the node: heavy I/O, swapping, or a snapshot, backup or migration if the node is a virtual machine. Limit that load.';

export const stalled = (daemon: string, ms: number, tokenMs: number | undefined, evidence: Lines): Reason => ({
  causes: ['stall'],
  text: `its ${daemon} was not scheduled for ${seconds(ms)}`,
  plural: 'they all stalled',
  atMs: evidence[0].timeMs - ms,
  remedy:
    tokenMs === undefined || ms < tokenMs
      ? PAUSE_REMEDY
      : `${PAUSE_REMEDY} The token timeout is ${seconds(tokenMs)}${ms < 30_000 ? '; a longer timeout tolerates such a pause, but delays every failover by the same amount' : ''}.`,
  evidence,
});

export const sleptThrough = (daemon: string, evidence: Lines, silence: Silence): Reason => ({
  ...stalled(daemon, 0, undefined, evidence),
  text: `its ${daemon} process responded too late, so it must have stalled`,
  silences: [silence],
});

export const stopped = (daemon: string, isBack: boolean, evidence: Lines): Reason => ({
  causes: ['restart'],
  text: `its ${daemon} was ${isBack ? 'restarted' : 'stopped'} cleanly`,
  plural: `they were ${isBack ? 'restarted' : 'stopped'} cleanly`,
  remedy: isBack ? null : 'Start the service again, unless it is already running or was stopped on purpose.',
  evidence,
});

/** The other nodes cannot tell a stop of the engine from a shutdown. `shown`: their line on it, or that they lack one on a failure. */
export const saidGoodbye = (evidence: Lines, shown: Entry<'left'> | Silence): Reason => ({
  causes: ['restart'],
  text: 'it left the cluster cleanly',
  plural: 'they left the cluster cleanly',
  remedy: null,
  ...('sign' in shown ? { evidence: [shown, ...evidence] } : { evidence, silences: [shown] }),
});

export const shutDown = (isBack: boolean, evidence: Lines): Reason => ({
  causes: ['restart'],
  text: `it was ${isBack ? 'rebooted' : 'shut down'} cleanly`,
  plural: `they were ${isBack ? 'rebooted' : 'shut down'} cleanly`,
  tellsBoot: isBack,
  remedy: null,
  isReset: true,
  evidence,
});

export const crashed = (daemon: string, how: string, evidence: Lines): Reason => ({
  causes: ['crash'],
  text: `its ${daemon} ${how}`,
  remedy: /assert|segm|SEGV|ABRT|core/.test(how)
    ? 'This is a software bug. Install the latest version, and report the core dump (coredumpctl) if it recurs.'
    : how.startsWith('ended with status')
      ? 'The process exited on its own, so its last log lines show why.'
      : 'Look for a core dump with coredumpctl, and for a person or script that killed the process.',
  evidence,
});

/** The kernel ends a process with this signal when memory runs out. */
export const killedSomehow = (daemon: string, how: string, evidence: Lines): Reason => ({
  ...crashed(daemon, how, evidence),
  causes: ['crash', 'out-of-memory'],
  decide: 'The kernel log would show whether memory had run out.',
});

export const endedWithoutStop = (daemon: string, evidence: Lines, silence: Silence): Reason => ({
  ...crashed(daemon, 'exited unexpectedly while the node kept running', evidence),
  silences: [silence],
});

const OF_DATABASE = /memdb|config\.db/;

export const DOWNGRADE =
  'Install the previous Corosync package on that node, and restart its cluster services. Then move the cluster to encrypted knet with the quick fix under Configuration, and upgrade again.';

/** The messages of a build without udpu, or without unencrypted traffic (exec/totemconfig.c, exec/util.c). Older lists begin with "none" or "udpu". */
const OF_NEW_BUILD =
  /Invalid transport type\. Should be knet|compiled to require|Invalid (?:cipher|hash) type\. Should be (?:aes|md5|sha)/;

function startRemedy(daemon: string, toolError: string): string {
  if (toolError.includes('not assigned to this host'))
    return 'Give the node its former address back, or use the repair in the Health panel of the app to put the new address into corosync.conf on all nodes.';
  if (toolError === DAMAGED_DATABASE)
    return 'Check the disk. Then run "pmxcfs restore --from-cluster" on that node. If no node has a good database, choose a backup with "pmxcfs restore --list".';
  if (/IP address|node name/.test(toolError))
    return 'Map the node’s name to its network address in /etc/hosts, not to a loopback address.';
  if (/No interfaces defined|failed to parse node address|expected_votes must be configured/.test(toolError))
    return 'Check that every ringX_addr name in corosync.conf resolves on that node ("getent hosts NAME") to an address that is not a loopback address, and correct /etc/hosts. Repair in the app proposes the line.';
  if (toolError.includes('fuse_mount'))
    return 'Move the files out of /etc/pve while pmxcfs is stopped, and check that nothing is mounted there.';
  if (OF_DATABASE.test(toolError))
    return 'Check the disk and its free space, and keep a copy of /var/lib/pve-cluster before you repair config.db.';
  if (/authkey|Could (?:only read|not open|not read)|key is too/.test(toolError))
    return 'Copy the key file (/etc/corosync/authkey, unless corosync.conf specifies another) from a working node, and start Corosync.';
  if (toolError.includes('logfile'))
    return 'Create the directory of that log file, or correct logfile in corosync.conf.';
  if (daemon === 'engine')
    return 'Run "pvecm conf check /etc/corosync/corosync.conf" on that node. Repair in the app can correct corosync.conf on all nodes.';
  return 'Run corosync -t on that node to check corosync.conf and the authkey. Repair in the app can correct corosync.conf on all nodes. On Proxmox VE, the copy in /etc/pve must also be corrected, with a higher config_version.';
}

export const badConfig = (daemon: string, evidence: Lines<'bad-config'>): Reason => ({
  causes: [OF_DATABASE.test(evidence[0].sign.why) ? 'disk' : 'bad-config'],
  text: `its ${daemon} refused to start (${evidence[0].sign.why})${OF_NEW_BUILD.test(evidence[0].sign.why) ? ', because Corosync 3.2 requires encrypted knet' : ''}`,
  remedy: OF_NEW_BUILD.test(evidence[0].sign.why) ? DOWNGRADE : startRemedy(daemon, evidence[0].sign.why),
  evidence,
});

export const panicked = (evidence: Lines): Reason => ({
  causes: ['crash'],
  text: 'its kernel crashed',
  remedy: 'Check the kernel stack trace at the end of the log for that boot. Test the memory, and try another kernel.',
  isReset: true,
  evidence,
});

export const starved = (daemon: string, evidence: Lines): Reason => ({
  causes: ['out-of-memory'],
  text: `memory ran out, and its ${daemon} was killed`,
  remedy:
    'The kernel’s report lists what used the memory. Give the guests less memory than the node has, limit the ZFS cache, and check the memory limit of the service.',
  evidence,
});

export const outOfMemory = (evidence: Lines): Reason => ({ ...starved('', evidence), text: 'its memory ran out' });

const BMC = 'the event log of its BMC (ipmitool sel list)';

export const lostPower = (evidence: Lines, silence: Silence): Reason => ({
  causes: ['power-loss'],
  text: 'it must have lost power or been reset, because it booted without a preceding shutdown',
  plural: 'they must have lost power or been reset, because they booted without a preceding shutdown',
  tellsBoot: true,
  remedy: `Check the power supply, and ${BMC}. A kernel crash may leave nothing in the log; kdump or netconsole would catch the next one.`,
  isReset: true,
  evidence,
  silences: [silence],
});

export const lostPowerOrFenced = (evidence: Lines, silence: Silence, needs: readonly string[]): Reason => ({
  ...lostPower(evidence, silence),
  causes: ['power-loss', 'fenced'],
  text: 'it booted without a preceding shutdown, so it was fenced, reset or lost power',
  plural: 'they booted without a preceding shutdown, so they were fenced, reset or lost power',
  remedy: null,
  decide: `Look for a fencing in the logs of the other nodes. If there is none, check ${BMC}.`,
  needs,
});

/** The node's log lacks the time before the boot, in which it may have been cut off and fenced. */
export const mayHaveLostPower = (what: string, evidence: Lines): Reason => ({
  ...unknown(
    `it stopped responding and later ${what} again, so it may have lost power or been reset`,
    evidence,
    `they stopped responding and later ${what} again, so they may have lost power or been reset`,
  ),
  causes: ['power-loss', 'unknown'],
  tellsBoot: true,
  decide: `Check the node’s last log lines before the outage, and ${BMC}.`,
});

/** sbd's watchdog fires within seconds, and the journal loses the lines that it had not written to the disk by then. */
export const cutOrDead = (evidence: Lines): Reason => ({
  causes: ['link-down', 'power-loss'],
  text: 'it stopped responding and was reset. The last log lines are lost in a reset, so the cause is uncertain: either it was isolated and sbd’s watchdog reset it, or it lost power or froze',
  plural:
    'they stopped responding and were reset. The last log lines are lost in a reset, so the cause is uncertain: either they were isolated and sbd’s watchdogs reset them, or they lost power',
  remedy: 'Check the node’s network first.',
  advice: 'links',
  decide: `Check the log of its switch port, or ${BMC}.`,
  isReset: true,
  evidence,
});

export const crashedOrLostPower = (daemon: string, evidence: Lines, silence: Silence): Reason => ({
  causes: ['power-loss', 'crash'],
  text: `its ${daemon} started again without a clean stop beforehand, so either the node lost power or the process crashed`,
  tellsBoot: true,
  remedy: null,
  decide: 'Check when the node booted: journalctl --list-boots.',
  evidence,
  silences: [silence],
});

export const wentSilent = (evidence: Lines, silence: Silence): Reason => ({
  causes: ['power-loss', 'stall'],
  text: 'its log has no further entries until the next start, so it lost power or froze',
  plural: 'their logs have no further entries until the next start, so they lost power or froze',
  remedy: null,
  decide: `Check ${BMC}.`,
  evidence,
  silences: [silence],
});

/** `watcher`: the silence of a program that would have logged the end of the engine. */
export const engineSilent = (daemon: string, evidence: Lines, silence: Silence, watcher: Silence | null): Reason => ({
  causes: watcher === null ? ['stall', 'crash'] : ['stall'],
  text: `its ${daemon} ${watcher === null ? 'stalled or crashed' : 'stalled'} while other programs kept running`,
  plural: `their engines ${watcher === null ? 'stalled or crashed' : 'stalled'} while other programs kept running`,
  remedy: 'Check the state of the cluster engine process with ps, and restart the engine.',
  ...(watcher === null && { decide: 'Check whether the process was still running at that time.' }),
  evidence,
  silences: watcher === null ? [silence] : [silence, watcher],
});

/** A rule knows only its own limit. The cause may be in a line that looks like routine. */
export const NO_CAUSE = 'no known cause found';

/** `text` says what the lines show, and no more. */
export const unknown = (text: string, evidence: Lines, plural = text): Reason => ({
  causes: ['unknown'],
  text,
  plural,
  remedy: null,
  decide: 'More logs are needed to determine the cause.',
  evidence,
});

/** The lines show this much, and no rule knows why. */
export const unexplained = (text: string, evidence: Lines, plural = text): Reason =>
  unknown(`${text}, and no known cause was found`, evidence, `${plural}, and no known cause was found`);

/** Only the other nodes have logged that the node left. `isMissing`: none of the logs is its own. */
export function noLog(node: string, evidence: Lines, isMissing = false): Reason {
  const hasFailed = evidence.some(({ sign }) => sign.kind === 'left' && sign.how === 'failed');
  const why = (them: string): string =>
    isMissing ? `there is no log from ${them} that would show why` : hasFailed ? 'no known cause was found' : NO_CAUSE;
  const text = (it: string, them: string): string => `${hasFailed ? `${it} stopped responding, and ` : ''}${why(them)}`;
  return {
    ...unknown(text('it', 'it'), evidence, text('they', 'them')),
    decide: `Check the log of ${node}: to the other nodes, a failed link, a pause, a crash and a power loss look the same.`,
  };
}

/** The members of pmxcfs are the nodes on which it runs. Only Corosync's lines would show that the node has left the cluster too. */
export const leftFiles = (node: string, evidence: Lines): Reason => ({
  ...unexplained('either pmxcfs had stopped there, or the node had dropped out', evidence),
  decide: `Check the log of ${node}.`,
});

export const diskFault = (fault: 'full' | 'failing', evidence: Lines): Reason => ({
  causes: ['disk'],
  text: fault === 'full' ? 'its disk was full' : 'its disk failed or did not respond',
  remedy:
    fault === 'full'
      ? 'Free up space on its root file system, and store backups and images elsewhere. Then restart pmxcfs unless it recovers on its own.'
      : 'Check the disk with smartctl, and its cable and controller.',
  evidence,
});

export const wrongKey = (evidence: Lines): Reason => ({
  causes: ['wrong-key'],
  text: 'it had a different key or cipher than the others',
  plural: 'they used different cluster keys or ciphers',
  remedy:
    'Copy /etc/corosync/authkey from a working node, compare crypto_cipher and crypto_hash, and restart the cluster engine on the affected node.',
  evidence,
});

export function oldConfig(evidence: Lines<'version'>): Reason {
  const { odd = null, usual = null } = evidence.find(({ sign }) => sign.odd !== null)?.sign ?? {};
  return {
    causes: ['old-config'],
    text:
      odd === null || usual === null
        ? 'it had a different version of corosync.conf than the others'
        : `it had version ${odd} of corosync.conf, while the other nodes had version ${usual}`,
    remedy:
      'If the node has not picked up the cluster’s file automatically, copy /etc/corosync/corosync.conf from a working node and restart the cluster engine on the affected node.',
    evidence,
  };
}

export const cardDown = (card: string, evidence: Lines): Reason => ({
  causes: ['link-down'],
  text: `its NIC ${card} lost its link`,
  plural: 'their NICs lost their links',
  remedy: 'Check the cable, the switch port and the driver of that NIC.',
  pluralRemedy: 'Check the switch that these NICs share: its power, its uptime and its updates.',
  advice: 'links',
  evidence,
});

export const cutBothWays = (evidence: Lines): Reason => ({
  causes: ['link-down'],
  text: 'no packets passed in either direction',
  plural: 'no packets passed in either direction',
  remedy: 'Check the switches and firewalls between the nodes.',
  advice: 'links',
  evidence,
});

export const cutOneWay = (text: string, evidence: Lines): Reason => ({
  causes: ['one-way'],
  text,
  plural: 'network traffic got through in one direction only',
  remedy: 'Check the firewalls for the cluster’s UDP ports, the routes, and whether an address is used twice.',
  evidence,
});

const CARD_DECIDES =
  'Look for "Link is Down" in the kernel or switch log at that time, or check the NIC counters (ip -s -s link).';

/** `evidence` must show that the node ran meanwhile. */
export const cutSomehow = (evidence: Lines, peer?: string): Reason => ({
  causes: ['link-down', 'one-way'],
  text: `it kept running, but the network${peer === undefined ? '' : ` to ${peer}`} dropped its packets in one or both directions`,
  plural: 'they kept running, but the network dropped their packets in one or both directions',
  remedy: 'Check the cable, the switch port and the firewall.',
  pluralRemedy: 'Check the switches and firewalls between them.',
  advice: 'links',
  decide: CARD_DECIDES,
  evidence,
});

/** Only the node's own log is there. */
export const lostTheOthers = (others: readonly string[], evidence: Lines): Reason => ({
  ...cutSomehow(evidence),
  causes: ['link-down', 'one-way', 'unknown'],
  text: `it kept running but suddenly lost contact with ${listed(others.length > 4 ? [`${others.length} nodes`] : others)}, so either the network failed or ${others.length > 1 ? 'they all' : 'that node'} stopped`,
  plural:
    'they kept running but lost contact with all other nodes at the same time, so either the network failed or all of those nodes stopped',
  needs: others.slice(0, 1),
});

export const cutOrPaused = (evidence: Lines): Reason => ({
  ...unknown(
    'it lost contact with the other nodes, and no known cause was found (the network may have failed, or the node may have stalled)',
    evidence,
    'they lost contact with the other nodes, and no known cause was found (the network may have failed, or they stalled)',
  ),
  causes: ['link-down', 'stall', 'unknown'],
});

export const linkSilent = (peers: readonly string[], isBrief: boolean, evidence: Lines): Reason => ({
  ...unknown(`${listed(peers)} did not respond, and no known cause was found in the network or on a node`, evidence),
  causes: isBrief ? ['packet-loss', 'link-down', 'unknown'] : ['link-down', 'unknown'],
  needs: peers.slice(0, 1),
});

export const failedOver = (link: number, { choice, wasActive }: Failover, isBack: boolean, evidence: Lines): Reason => {
  const text = `the network dropped its packets in one or both directions, so link ${choice.sign.link} ${wasActive ? 'stayed active' : 'took over'}${isBack && !wasActive ? ` until link ${link} returned` : ''}`;
  return { ...cutSomehow(evidence), text, plural: text };
};

export const deadSwitch = (link: number, evidence: Lines): Reason => ({
  causes: ['link-down', 'switch'],
  text: 'all of its connections went down at once, which suggests a fault in their shared network, or the same change on all nodes',
  remedy: `Check the switch of link ${link}: its power, its uptime, spanning tree and its VLAN.`,
  decide: 'If the switch has logged nothing at that time, check the firewall rules, addresses and routes on the nodes.',
  evidence,
});

export const lostPackets = (isCertain: boolean, evidence: Lines): Reason => ({
  causes: isCertain ? ['packet-loss'] : ['packet-loss', 'link-down'],
  text: isCertain ? 'the network lost packets' : 'the network lost packets, or the link was flapping',
  remedy:
    'Look for errors and drops on the NIC (ip -s link) and on the switch port. If storage, backups or migrations share the cluster network, move them off it.',
  ...(!isCertain && { decide: 'Check the carrier changes on the NIC (ip -s -s link) or on the switch port.' }),
  evidence,
});

const MTU_REMEDY =
  'Set the same MTU on all NICs, bridges and switch ports of that path. Test it with ping -M do -s 1472.';

export const tooLarge = (bytes: number | null, evidence: Lines): Reason => ({
  causes: ['mtu'],
  text: `large packets were lost while small ones passed${bytes === null ? '' : `, and the MTU fell to ${bytes}`}`,
  remedy: MTU_REMEDY,
  evidence,
});

/** The token goes from node to node, and messages go to all by multicast unless the transport is knet or udpu. */
export const neverArrived = (evidence: Lines): Reason => ({
  causes: ['mtu', 'multicast', 'packet-loss'],
  text: 'the token was still circulating, but the same message was lost repeatedly',
  remedy: `${MTU_REMEDY} If the cluster uses multicast, enable an IGMP querier on the switch, or change to unicast.`,
  decide: 'Run the ping test with large packets. For multicast, run omping for ten minutes.',
  evidence,
});

/** A message that only arrives late has the same effect, because a fast token uses up the attempts within a second. */
export const missedMessages = (evidence: Lines): Reason => ({
  ...neverArrived(evidence),
  causes: ['packet-loss', 'mtu', 'multicast'],
  text: 'it kept receiving the token, but the network lost or delayed its messages and their retransmissions, until Corosync logged "FAILED TO RECEIVE"',
  remedy: `Look for dropped packets on its NIC (ip -s link), its switch port and its firewall. ${neverArrived(evidence).remedy}`,
});

export const tokenLost = (evidence: Lines): Reason => ({
  causes: ['packet-loss', 'stall'],
  text: 'the token was lost on the network, or a node delayed it',
  plural: 'the token was lost on the network, or a node delayed it',
  remedy: null,
  decide: 'Check the dropped packets on the NICs (ip -s link) and the load of the nodes at that time.',
  evidence,
});
